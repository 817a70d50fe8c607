using System.Buffers;
using System.Buffers.Binary;
using System.Linq;
using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>A snapshot with an erasure leaves no earlier entry in any file, whenever the node crashes.</summary>
public sealed class StorageErasureTests
{
    private const ulong LastSecret = 60, Last = 63;

    private static readonly byte[] Secret = "ada@example.org"u8.ToArray();

    private readonly SimulatedFileSystem files = new();
    private readonly System.Collections.Generic.HashSet<ulong> salts = [];
    private readonly StorageEngineDriver driver;

    public StorageErasureTests()
    {
        driver = new(files);
        for (var index = 1UL; index <= Last; index++)
        {
            driver.Execute(Entries(index, 1) with { Entries = Seq1(CreateEntry(index)) });
            if (index % 20 == 0) driver.Execute(TakeSnapshot(index, erasure: 0, last: index) with { Entries = [] });
            CollectSalts(files);
        }
    }

    [Fact]
    public void Erasure_removes_recycled_files_and_keeps_the_later_entries()
    {
        Assert.True(HasSecret(files));
        Assert.Contains(files.GetFileNames(), StorageFileNames.IsUnfinished);

        driver.Execute(CreateErasure());

        Assert.False(HasSecret(files));
        Assert.Equal(LastSecret + 1, driver.Engine.Erasure.ErasedIndex.Value);
        Assert.Equal([CreateEntry(Last - 1), CreateEntry(Last)], driver.Recover().Log.EntriesAfter(new(LastSecret + 1)));
    }

    [Fact]
    public void Start_after_a_crash_has_the_old_log_or_finishes_the_erasure()
    {
        var (random, erasedCount) = (new Random(1), 0);
        var erasure = CreateErasure();
        files.BeforeChange = call =>
        {
            foreach (var remaining in OldCluster.Crash(files, random))
            {
                using var engine = new StorageEngineDriver(remaining).Engine;
                var log = engine.RecoveredState.Log;
                Assert.Equal(CreateEntry(Last), log[new(Last)]);
                Assert.Equal(log.Snapshot.ErasureIndex, engine.Erasure.ErasedIndex);
                if (log.Snapshot.ErasureIndex == LogIndex.Zero) continue;

                erasedCount++;
                Assert.False(HasSecret(remaining), call);
            }
        };

        driver.Execute(erasure);

        Assert.Null(driver.Failure);
        Assert.True(erasedCount > 10, $"{erasedCount}");
    }

    [Fact]
    public void Snapshot_from_a_leader_that_is_far_ahead_finishes_the_erasure()
    {
        driver.Execute(TakeSnapshot(500, erasure: 400, last: 500));

        Assert.False(HasSecret(files));
        Assert.Equal(400UL, driver.Engine.Erasure.ErasedIndex.Value);
        Assert.Equal(400UL, new StorageEngineDriver(files.SimulateKill()).Engine.Erasure.ErasedIndex.Value);
    }

    [Fact]
    public void Full_disk_delays_the_erasure_but_does_not_fail_the_storage()
    {
        var erasure = CreateErasure();
        files.Capacity = 0;

        driver.Execute(erasure);

        Assert.Null(driver.Failure);
        Assert.Equal(HasSecret(files), driver.Engine.Erasure.ErasedIndex == LogIndex.Zero);
    }

    private static LogEntry CreateEntry(ulong index) => new(PositionOf(index), new Payload.Command(
        new(SessionId.None, index), 0, index <= LastSecret ? (byte[])[.. Secret, .. new byte[400]] : new byte[8]));

    private Effect.Persist CreateErasure() => TakeSnapshot(LastSecret + 1, erasure: LastSecret + 1, Last);

    /// <summary>Saves a snapshot, and returns the change that names it, and writes the later entries again.</summary>
    private Effect.Persist TakeSnapshot(ulong index, ulong erasure, ulong last)
    {
        var configuration = ThreeVoters with { Metadata = OldCluster.Metadata with { ErasureIndex = new(erasure) } };
        var snapshot = driver.Engine.SaveSnapshot(PositionOf(index), configuration, writer => writer.Write(erasure == 0 ? Secret : [1]));
        LogEntry[] later = [.. Enumerable.Range(1, (int)(last - index)).Select(offset => CreateEntry(index + (ulong)offset))];
        return CreateSnapshotChange(snapshot) with { Entries = LogEntries.Create(later), LastLog = PositionOf(last) };
    }

    private void CollectSalts(SimulatedFileSystem disk) => salts.UnionWith(disk.GetFileNames()
        .Where(name => StorageFileNames.ParseSegmentNumber(name).IsSome)
        .Select(name => BinaryPrimitives.ReadUInt64LittleEndian(disk[name].AsSpan(40))));

    private bool HasSecret(SimulatedFileSystem disk)
    {
        CollectSalts(disk);
        return disk.GetFileNames().Any(name => disk[name].AsSpan().IndexOf(Secret) >= 0 || salts.Any(salt =>
        {
            var bytes = disk[name].ToArray();
            Whitening.Apply(bytes, salt, offset: 0);
            return bytes.AsSpan().IndexOf(Secret) >= 0;
        }));
    }
}
