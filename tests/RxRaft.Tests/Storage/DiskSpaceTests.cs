using System.Buffers;
using System.IO;
using System.Reactive;
using System.Reactive.Linq;
using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>The file storage reports its free space, and survives files that do not fit.</summary>
public class DiskSpaceTests
{
    private readonly SimulatedFileSystem files = new() { Capacity = 1 << 20 };
    private readonly StorageEngineDriver storage;

    public DiskSpaceTests() => storage = new(files, TemporaryDirectory.SmallSegments with { ReservedBytes = 8_000 });

    [Theory]
    [InlineData("create")]
    [InlineData("write")]
    [InlineData("sync")]
    public void Own_snapshot_that_does_not_fit_is_deleted_and_can_be_saved_later(string failingCall)
    {
        var names = files.GetFileNames();
        files.BeforeChange = call =>
        {
            if (call.StartsWith(failingCall, StringComparison.Ordinal)) throw new IOException("No space left on device", 28);
        };

        Assert.Throws<DiskFullException>(() => SaveSnapshot(100_000));
        Assert.Equal(names, files.GetFileNames());

        files.BeforeChange = _ => { };
        storage.Execute(CreateSnapshotChange(SaveSnapshot(100_000)));
        Assert.Equal(100_000, storage.Recover().Log.Snapshot.Size);
    }

    [Fact]
    public void Incoming_snapshot_that_does_not_fit_fails_until_it_starts_again()
    {
        var names = files.GetFileNames();
        Assert.Null(WriteChunk(0, "ab"));

        LeaveFree(0);
        Assert.IsType<DiskFullException>(WriteChunk(2, "cd"));
        LeaveFree(100);
        Assert.IsType<DiskFullException>(WriteChunk(4, "e"));
        Assert.Equal(names, files.GetFileNames());

        Assert.Null(WriteChunk(0, "abcde"));
        storage.Execute(CreateSnapshotChange(SnapshotOf5Bytes));
        Assert.Equal(SnapshotOf5Bytes, storage.Recover().Log.Snapshot);
    }

    [Fact]
    public void Incoming_snapshot_larger_than_the_free_space_is_not_started()
    {
        LeaveFree(4);

        Assert.IsType<DiskFullException>(WriteChunk(0, "a"));
    }

    [Fact]
    public void Space_is_low_below_the_reserve_and_a_snapshot_until_an_eighth_more_is_free()
    {
        storage.Execute(CreateSnapshotChange(SaveSnapshot(500)));

        Assert.Equal(
            [DiskSpace.Sufficient, DiskSpace.Low, DiskSpace.Low, DiskSpace.Sufficient],
            [LeaveFree(8_500), LeaveFree(8_499), LeaveFree(9_499), LeaveFree(9_500)]);
    }

    [Fact]
    public void Restart_with_a_smaller_reserve_ends_a_shortage()
    {
        Assert.Equal(DiskSpace.Low, LeaveFree(7_000));
        storage.Engine.Dispose();

        using var restarted = new StorageEngineDriver(files, TemporaryDirectory.SmallSegments with { ReservedBytes = 1_000 }).Engine;

        Assert.Equal(DiskSpace.Sufficient, restarted.SpaceMonitor.Reports.Value);
    }

    [Fact]
    public void Steady_writes_report_low_space_within_one_segment_of_the_reserve_without_a_poll()
    {
        var index = 0UL;
        LeaveFree(50_000);

        while (storage.Engine.SpaceMonitor.Reports.Value == DiskSpace.Sufficient && index < 5_000) storage.Execute(Entries(++index, 1));

        Assert.Equal(DiskSpace.Low, storage.Engine.SpaceMonitor.Reports.Value);
        Assert.InRange(files.GetFreeBytes(), 8_000 - FileStorageOptions.MinSegmentBytes, 7_999);
        Assert.Equal(PositionOf(index), storage.Recover().Log.Last);
    }

    [Fact]
    public void Snapshot_that_uses_the_space_kept_for_it_causes_no_shortage()
    {
        storage.Execute(CreateSnapshotChange(SaveSnapshot(500)));
        SaveSnapshot(500);

        Assert.Equal(DiskSpace.Sufficient, LeaveFree(8_000));
    }

    [Fact]
    public void Segment_that_does_not_fit_exhausts_half_of_the_last_one_and_is_retried()
    {
        var index = 0UL;
        LeaveFree(0);
        var hasTriedSegment = false;
        files.BeforeChange = call => hasTriedSegment |= call.StartsWith("create", StringComparison.Ordinal);
        while (!hasTriedSegment && index < 100) storage.Execute(Entries(++index, 1));
        Assert.Equal(DiskSpace.Critical, storage.Engine.SpaceMonitor.Reports.Value);

        storage.Execute(Entries(++index, 1));
        while (storage.Engine.SpaceMonitor.Reports.Value == DiskSpace.Critical && index < 100) storage.Execute(Entries(++index, 1));
        Assert.Equal(DiskSpace.Exhausted, storage.Engine.SpaceMonitor.Reports.Value);

        Assert.Equal(DiskSpace.Sufficient, LeaveFree(100_000));
        while (index < 200) storage.Execute(Entries(++index, 1));

        Assert.Equal(PositionOf(200), storage.Recover().Log.Last);
    }

    [Theory]
    [InlineData(0, DiskSpace.Sufficient)]
    [InlineData(long.MaxValue, DiskSpace.Low)]
    public void Real_disk_is_measured_when_the_storage_is_opened(long reservedBytes, DiskSpace expected)
    {
        using var directory = new TemporaryDirectory();
        using var real = directory.OpenStorage(TemporaryDirectory.SmallSegments with { ReservedBytes = reservedBytes });

        Assert.Equal(expected, real.DiskSpace.FirstAsync().Wait());
    }

    [Fact]
    public void Received_snapshot_that_stays_in_use_is_dropped_like_one_that_does_not_fit()
    {
        files.Sharing.Hold(StorageFileNames.ForSnapshot(1) + StorageFileNames.UnfinishedSuffix);

        Assert.True(SnapshotStore.DropsTransfer(WriteChunk(0, "abcde")!));

        Assert.Null(WriteChunk(0, "abcde"));
    }

    private DiskSpace LeaveFree(long bytes)
    {
        files.Capacity += bytes - files.GetFreeBytes();
        storage.Engine.PollDiskSpace();
        return storage.Engine.SpaceMonitor.Reports.Value;
    }

    private Snapshot SaveSnapshot(int size) => storage.Engine.SaveSnapshot(Entry2, ThreeVoters, writer => writer.Write(new byte[size]));

    private Exception? WriteChunk(long offset, string content)
    {
        Exception? error = null;
        var observer = Observer.Create<Unit>(_ => { }, failure => error = failure);
        storage.Engine.ProcessBatch([new StorageWorkItem.WriteSnapshotChunk(Chunk(SnapshotOf5Bytes, offset, content), observer)]);
        return error;
    }

    /// <summary>The same tests under the rules of Windows for sharing files.</summary>
    public sealed class WithScanner : DiskSpaceTests
    {
        public WithScanner() => files.HasScanner = true;
    }
}
