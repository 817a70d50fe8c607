using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Each test begins with a base up to entry 5, and later entries up to 10.</summary>
public sealed class BackupDirectoryTests : IAsyncLifetime
{
    private const ulong Restored = (1UL << 32) + 1, Recreated = 2UL << 32;

    private static readonly BackupPoint Latest = new BackupPoint.Latest();

    private readonly RecordedCluster cluster = new(retentionDays: 2);

    public async ValueTask InitializeAsync()
    {
        cluster.Propose(5);
        await cluster.TakeBase();
        cluster.Propose(5);
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public void Each_index_gives_the_log_up_to_it()
    {
        for (var index = 1UL; index <= 10; index++) Assert.Equal(cluster.Log.TruncateAfter(new(index)), cluster.Restore(index));
    }

    [Theory]
    [InlineData(60_000, 1)]
    [InlineData(119_999, 1)]
    [InlineData(120_000, 2)]
    [InlineData(330_000, 5)]
    [InlineData(601_000, 10)]
    public void Time_gives_all_commands_up_to_it(int milliseconds, ulong index) =>
        Assert.Equal(index, cluster.Restore(At(RecordedCluster.Start.AddMilliseconds(milliseconds))).LastIndex.Value);

    [Fact]
    public void Time_without_commands_can_be_restored_once_a_node_has_confirmed_it()
    {
        var idle = At(cluster.Now.AddHours(1));
        AssertRefused(idle, "has the entries 1 to 10 of shop, from 2030-01-01T00:01:00.000Z to 2030-01-01T00:10:01.000Z");

        cluster.Now += TimeSpan.FromHours(1);
        cluster.Confirm();

        Assert.Equal(cluster.Log, cluster.Restore(idle));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(11)]
    public void Index_outside_the_history_is_refused_with_the_points_that_exist(ulong index) =>
        AssertRefused(new BackupPoint.AtIndex(new(index)), $"does not have entry {index}.*has the entries 1 to 10");

    [Fact]
    public async Task Torn_block_loses_nothing_before_it_and_is_fetched_again()
    {
        var path = cluster.LastChain.EntryFiles[^1].Path;
        var bytes = await File.ReadAllBytesAsync(path);
        var lastBlock = bytes.AsSpan().LastIndexOf(EntryBlock.Magic);
        for (var length = lastBlock; length < bytes.Length; length++)
        {
            await File.WriteAllBytesAsync(path, bytes[..length]);
            Assert.Equal(9UL, cluster.Restore(Latest).LastIndex.Value);
        }

        await cluster.Restart();

        Assert.Equal(cluster.Log, cluster.Restore(Latest));
        Assert.Empty(cluster.Survey.Problems);
    }

    [Fact]
    public void Damage_before_the_last_block_is_never_taken_for_the_end()
    {
        var path = cluster.LastChain.EntryFiles[^1].Path;
        var bytes = File.ReadAllBytes(path);
        for (var offset = 0; offset < bytes.AsSpan().LastIndexOf(EntryBlock.Magic); offset++)
        {
            bytes[offset] ^= 4;
            File.WriteAllBytes(path, bytes);
            bytes[offset] ^= 4;

            Assert.Throws<InvalidBackupException>(() => cluster.Restore(Latest));
            Assert.Single(cluster.Survey.Problems);
            Assert.Equal(5UL, cluster.Restore(5).LastIndex.Value);
        }
    }

    [Fact]
    public async Task Damaged_base_is_replaced_by_the_one_before()
    {
        await PassDay();
        await File.WriteAllTextAsync(cluster.LastChain.Bases[^1].Path, "gone");

        Assert.Equal(cluster.Log.Last, cluster.Restore(Latest).Last);
        Assert.Contains("not a backup", Assert.Single(cluster.Survey.Problems).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_file_costs_only_the_points_before_the_next_base()
    {
        await PassDay();
        await PassDay();
        File.Delete(cluster.LastChain.EntryFiles.First(file => file.After.Value == 5).Path);

        Assert.Equal([(1UL, 5UL), (15UL, 20UL)], GetRanges());
        Assert.Matches("lacks the entries 6 to 15", Assert.Throws<InvalidBackupException>(() => cluster.Restore(7)).Message);
        Assert.Equal(16UL, cluster.Restore(16).LastIndex.Value);
    }

    [Fact]
    public async Task Gap_begins_another_chain_and_its_points_are_refused()
    {
        cluster.Propose(5, isSaved: false);
        var inGap = At(cluster.Now.AddMinutes(-2));
        cluster.TakeSnapshot();
        await cluster.TakeBase();

        Assert.Equal([(1UL, 10UL), (15UL, 15UL)], GetRanges());
        Assert.Contains(cluster.Messages, message => message.Contains("has a gap", StringComparison.Ordinal));
        AssertRefused(inGap, "chain-0001 has the entries 1 to 10.*chain-0002 has the entries 15 to 15");
    }

    [Fact]
    public async Task After_a_restore_an_index_is_refused_only_where_the_histories_differ()
    {
        var (old, beforeRestore) = (cluster.Log, At(cluster.Now.AddMinutes(-1)));
        cluster.Replace(Restored, keptIndex: 7);
        await cluster.TakeBase();
        cluster.Propose(2);

        Assert.Equal(old.TruncateAfter(new(7)), cluster.Restore(7));
        AssertRefused(new BackupPoint.AtIndex(new(8)), "in several histories: name the directory of one chain");
        Assert.Equal(old.TruncateAfter(new(9)), cluster.Restore(beforeRestore));
        Assert.Equal(old, cluster.Restore(Latest, Path.Combine(cluster.Path, "chain-0001")));
        Assert.Equal(cluster.Log, cluster.Restore(Latest));
    }

    [Fact]
    public async Task History_from_an_entry_that_two_clusters_continue_is_refused()
    {
        cluster.Replace(Restored, keptIndex: 7);
        await cluster.TakeBase();

        var refusal = Assert.Throws<RecoveryRefusedException>(
            () => BackupDirectory.Open(cluster.Path).OpenAt(new BackupPoint.AtIndex(new(7)), onProgress: _ => { }, readsOn: true));

        Assert.Contains("in several histories", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recreated_cluster_does_not_hide_the_old_one()
    {
        cluster.Replace(Recreated, keptIndex: 0);
        cluster.Propose(1);
        await cluster.TakeBase();

        AssertRefused(Latest, "created separately");
    }

    [Fact]
    public async Task Points_stay_for_the_retention_and_at_most_a_day_longer()
    {
        for (var day = 1; day <= 6; day++)
        {
            await PassDay();

            var range = Assert.Single(cluster.Survey.Ranges);
            Assert.InRange(cluster.Now - range.From, TimeSpan.FromDays(Math.Min(day, 2)), TimeSpan.FromDays(3.1));
            Assert.InRange(cluster.LastChain.EntryFiles.Length, 1, 4);
        }
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData(Restored, 2)]
    public async Task Earlier_chain_expires_only_if_it_is_of_the_same_cluster(ulong? replacement, int chains)
    {
        if (replacement is { } identity) cluster.Replace(identity, keptIndex: 7);
        else cluster.Propose(1, isSaved: false);
        await cluster.TakeBase();

        for (var day = 0; day < 3; day++) await PassDay();

        Assert.Equal(chains, BackupChain.ListAll(cluster.Path).Length);
    }

    [Fact]
    public async Task Failed_bases_leave_no_file_and_let_nothing_expire()
    {
        cluster.BaseFailure = new IOException("No space left on device");

        for (var day = 0; day < 4; day++) await PassDay();

        Assert.Equal([(1UL, 30UL)], GetRanges());
        Assert.Empty(Directory.GetFiles(cluster.LastChain.Path, "*.part"));
    }

    [Fact]
    public async Task Clock_that_jumps_ahead_lets_nothing_expire()
    {
        await PassDay();
        cluster.Now += TimeSpan.FromDays(365);

        await cluster.TakeBase();

        Assert.Equal([(1UL, 15UL)], GetRanges());
    }

    [Fact]
    public async Task Shorter_retention_frees_space_before_the_first_write()
    {
        await PassDay();
        await PassDay();
        cluster.Propose(1, isSaved: false);
        cluster.Retention = TimeSpan.FromDays(1);

        await cluster.Restart();

        Assert.Equal([(15UL, 21UL)], GetRanges());
    }

    [Fact]
    public void Time_includes_a_command_that_was_committed_after_a_later_confirmation()
    {
        var stamp = cluster.Now.AddMinutes(1);
        cluster.Now = stamp;
        cluster.Confirm();
        cluster.Now = stamp.AddMinutes(-1);

        cluster.Propose(1);

        Assert.Equal(11UL, cluster.Restore(At(stamp)).LastIndex.Value);
    }

    [Fact]
    public async Task Latest_point_is_refused_while_its_chain_has_no_base()
    {
        cluster.Replace(Restored, keptIndex: 7);
        cluster.BaseFailure = new IOException("No space left on device");

        await cluster.TakeBase();

        AssertRefused(Latest, "lacks the base of its latest entries in .*chain-0002");
        Assert.Contains("has no base", Assert.Single(cluster.Survey.Problems).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Time_between_the_end_of_a_chain_and_a_restore_is_refused()
    {
        cluster.Now += TimeSpan.FromHours(1);
        var unknown = At(cluster.Now.AddMinutes(-30));
        cluster.Replace(Restored, keptIndex: 7);
        cluster.MarkRestore();

        await cluster.TakeBase();

        AssertRefused(unknown, "chain-0002 has the entries 1 to 8 of shop, from 2030-01-01T01:10");
    }

    [Fact]
    public async Task Restarted_backup_replaces_a_damaged_base()
    {
        await File.WriteAllTextAsync(cluster.LastChain.Bases[^1].Path, "gone");
        cluster.Propose(1, isSaved: false);

        await cluster.Restart();

        await Waits.WaitUntil(() =>
        {
            cluster.Confirm();
            return cluster.LastChain.Bases.Length == 2;
        });
        Assert.Equal(cluster.Log, cluster.Restore(Latest));
    }

    private static BackupPoint.AtTime At(DateTimeOffset time) => new(time);

    private (ulong, ulong)[] GetRanges() => [.. cluster.Survey.Ranges.Select(range => (range.FirstIndex, range.LastIndex))];

    private async Task PassDay()
    {
        cluster.Propose(5);
        cluster.Now += TimeSpan.FromDays(1);
        cluster.TakeSnapshot();
        await cluster.TakeBase();
    }

    private void AssertRefused(BackupPoint point, string pattern) =>
        Assert.Matches(pattern, Assert.Throws<RecoveryRefusedException>(() => cluster.Restore(point)).Message);
}
