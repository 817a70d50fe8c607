using RxRaft.Testing;

namespace RxRaft.Releases;

/// <summary>The backup of an earlier release stays usable.</summary>
public sealed class BackupTests
{
    [Theory]
    [MemberData(nameof(Stored.Versions), MemberType = typeof(Stored))]
    public async Task Restored_cluster_has_every_value_that_a_restore_keeps(string version)
    {
        using var copy = await ClusterCopy.RestoreAsync(version);
        await using var node = await copy.OpenAsync();

        var values = await StoredValues.ReadAsync(node);

        // A restore creates a new cluster with one member, and without silos.
        copy.Values.Remove("Cluster");
        copy.Values.Remove("Silos");
        JsonAssert.HasAllValues(copy.Values, values);
        Assert.Empty(values["Silos"]!["Rows"]!.AsArray());
        ClusterCopy.AssertNoDataAlarm(node);
    }

    [Theory]
    [MemberData(nameof(Stored.Versions), MemberType = typeof(Stored))]
    public void Upgrade_test_checks_the_main_state_machine(string version)
    {
        var result = UpgradeTest.RunOnBackup(new Shop(), ClusterCopy.GetFolder(version).Backup);

        Assert.NotEqual(0, result.CheckedCommandCount);
        Assert.Equal(result.CommandCount, result.CheckedCommandCount);
        JsonAssert.HasAllValues(ClusterCopy.ReadValues(version, ReleaseFolder.WithSnapshot)["Shop"], StoredValues.Describe(result.State));
    }

    [Theory]
    [MemberData(nameof(Stored.Versions), MemberType = typeof(Stored))]
    public void Upgrade_test_checks_a_state_machine_with_serializers_of_the_user(string version)
    {
        var result = UpgradeTest.RunOnBackup(new Tickets(), ClusterCopy.GetFolder(version).Backup);

        Assert.Empty(result.UntestedCommands);
        JsonAssert.HasAllValues(ClusterCopy.ReadValues(version, ReleaseFolder.WithSnapshot)["Tickets"], StoredValues.ToJson(result.State));
    }
}
