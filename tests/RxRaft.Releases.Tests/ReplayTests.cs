using RxRaft.Testing;

namespace RxRaft.Releases;

/// <summary>Today's code repeats what an earlier release has recorded.</summary>
public sealed class ReplayTests
{
    [Theory]
    [MemberData(nameof(Stored.Versions), MemberType = typeof(Stored))]
    public void Journal_replays_to_its_end_without_a_divergence(string version)
    {
        var events = JournalReplay.Run(ClusterCopy.GetFolder(version).Journal).ToList();

        var diverged = events.OfType<ReplayEvent.Diverged>().FirstOrDefault();
        Assert.True(diverged is null, $"{diverged?.File}, step {diverged?.Number}: {diverged?.Description}");
        Assert.DoesNotContain(events, replayed => replayed is ReplayEvent.Halted or ReplayEvent.Torn);
        Assert.Contains(events, replayed => replayed is ReplayEvent.Stepped);
        Assert.IsType<ReplayEvent.Stopped>(events[^1]);
    }

    [Theory]
    [MemberData(nameof(Stored.Versions), MemberType = typeof(Stored))]
    public void Recordings_of_both_feature_levels_pass(string version)
    {
        var result = StoredReleases.UseRecordings(version, folder => UpgradeTest.Run(ShopWorkload.ForShop, folder));

        Assert.Empty(result.UntestedCommands);
    }

    [Theory]
    [MemberData(nameof(Stored.Versions), MemberType = typeof(Stored))]
    public void Recording_with_serializers_of_the_user_passes(string version)
    {
        var result = StoredReleases.UseRecordings(version, folder => UpgradeTest.Run(ShopWorkload.ForTickets, folder));

        Assert.Empty(result.UntestedCommands);
    }
}
