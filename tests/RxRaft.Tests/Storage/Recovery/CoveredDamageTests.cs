using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Damage in entries that the snapshot covers blocks neither a backup of the directory nor a recovery.</summary>
public sealed class CoveredDamageTests
{
    private const string FirstSegment = "log-0000000000000001";

    [Theory]
    [InlineData(8)]
    [InlineData(1200)]          // several segments
    public void Flipped_bit_is_either_refused_or_costs_nothing_after_the_snapshot(int commandBytes)
    {
        var files = OldCluster.Create(commandBytes: commandBytes);
        var intact = StoppedStorage.Read(files).State;
        var tolerated = new List<int>();

        foreach (var name in files.GetFileNames().Where(name => name.StartsWith("log-", StringComparison.Ordinal)))
            for (var offset = 0; offset < files[name].Length; offset += 13)
            {
                files.FlipBit(name, offset);
                if (TryRead(files) is { Contents.Damage: not null } read)
                {
                    Assert.Equal((intact.CurrentTerm, intact.Log.Snapshot), (read.State.CurrentTerm, read.Log.Snapshot));
                    Assert.Equal(GetUncovered(intact.Log), GetUncovered(read.Log));
                    tolerated.Add(offset);
                }

                files.FlipBit(name, offset);
            }

        Assert.True(tolerated.Count > 2 * commandBytes / 13 + 10, $"{tolerated.Count} tolerated");
    }

    [Fact]
    public void Damage_in_the_first_entry_after_the_snapshot_is_refused()
    {
        var files = OldCluster.Create();

        files.FlipBit(FirstSegment, FindFrame(files, entry: 4) + 40);

        Assert.Throws<StorageCorruptionException>(() => StoppedStorage.Read(files));
    }

    [Fact]
    public async Task Backup_has_the_same_entries_as_without_the_damage()
    {
        var files = OldCluster.Create();
        using var intact = StoppedStorage.CreateBackup(files);

        files.FlipBit(FirstSegment, FindFrame(files, entry: 3) + 40);

        Assert.Equal(intact.Info.FileBytes, (await StoppedStorage.CreateBackup(files).ToBytes()).Length);
    }

    [Theory]
    [InlineData(8)]
    [InlineData(900)]
    public async Task Recovery_leaves_a_storage_without_the_damage(int commandBytes)
    {
        var files = OldCluster.Create(commandBytes: commandBytes);
        var old = StoppedStorage.Read(files).Log;
        files.FlipBit(FirstSegment, FindFrame(files, entry: 3) + 40);

        var report = await QuorumRecovery.RecoverAsync(files, [], new() { Lost = [2, 3] }, default);

        Assert.EndsWith("so nothing is lost", report.Warnings[^1]);
        OldCluster.AssertIsNewCluster(files.SimulateCrash(() => false), old.WithSnapshot(old.Snapshot, old.Snapshot.LastIncluded));
    }

    [Theory]
    [InlineData(8)]
    [InlineData(900)]
    public async Task Interrupted_recovery_leaves_a_directory_that_gives_a_backup_with_all_entries(int commandBytes)
    {
        var (files, crashes) = (OldCluster.Create(commandBytes: commandBytes), new List<SimulatedFileSystem>());
        files.FlipBit(FirstSegment, FindFrame(files, entry: 3) + 40);
        var random = new Random(1);
        files.BeforeChange = _ => crashes.AddRange(OldCluster.Crash(files, random));

        await QuorumRecovery.RecoverAsync(files, [], new() { Lost = [2, 3] }, default);

        Assert.NotEmpty(crashes);
        foreach (var crashed in crashes)
        {
            using var file = new MemoryStream(await StoppedStorage.CreateBackup(crashed).ToBytes());
            Assert.InRange(BackupFile.Read(file, "backup", _ => { }).Log.LastIndex.Value, 12UL, 13UL);      // 13 begins the new cluster
        }
    }

    [Fact]
    public async Task Only_voter_is_recovered_because_it_cannot_start()
    {
        var files = OldCluster.Create(members: ClusterConfiguration.Of(1));
        files.FlipBit(FirstSegment, FindFrame(files, entry: 3) + 40);
        Assert.Throws<StorageCorruptionException>(() => new StorageEngineDriver(files));

        await QuorumRecovery.RecoverAsync(files, [], new(), default);

        new StorageEngineDriver(files).Engine.Dispose();
    }

    private static LogEntry[] GetUncovered(RaftLog log) => [.. log.EntriesAfter(log.Snapshot.LastIncluded.Index)];

    /// <summary>Returns the offset of the frame with an entry. Each has its own.</summary>
    private static int FindFrame(SimulatedFileSystem files, int entry) =>
        Enumerable.Range(0, files[FirstSegment].Length).Where(offset => files[FirstSegment].AsSpan(offset).StartsWith("FRM1"u8))
            .ElementAt(entry - 1);

    private static StoppedStorage? TryRead(SimulatedFileSystem files)
    {
        try
        {
            return StoppedStorage.Read(files);
        }
        catch (StorageCorruptionException)
        {
            return null;
        }
    }
}
