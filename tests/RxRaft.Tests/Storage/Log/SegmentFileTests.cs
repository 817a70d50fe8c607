using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>Segments that are larger than the buffer through which they are read.</summary>
public sealed class SegmentFileTests
{
    private static readonly FileStorageOptions Options = new() { SegmentBytes = 512 << 10 };

    private readonly SimulatedFileSystem files = new();
    private readonly StorageEngineDriver driver;
    private ulong entryCount;

    public SegmentFileTests() => driver = new(files, Options);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Frames_of_any_length_are_read_from_a_recycled_file()
    {
        AppendUntilPrepared(segment: 3);
        driver.Execute(CreateSnapshotChange(driver.Engine.SaveSnapshot(PositionOf(entryCount), ThreeVoters, _ => { })));
        AppendUntilPrepared(segment: 5);

        var restarted = new StorageEngineDriver(files.SimulateKill(), Options);

        Assert.Equal(2, files[StorageFileNames.ForSegment(4)][8]);      // the version of a recycled file
        Assert.Equal(entryCount, restarted.RecoveredState.Log.LastIndex.Value);
    }

    [Fact]
    public void Check_of_the_files_needs_less_memory_than_a_segment()
    {
        Append(20);
        driver.Engine.DamageMonitor.CheckFiles();
        var before = GC.GetAllocatedBytesForCurrentThread();

        driver.Engine.DamageMonitor.CheckFiles();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Options.SegmentBytes / 4);
    }

    [Fact]
    public void Cache_of_a_segment_is_dropped_once_and_only_for_small_writes()
    {
        Append(20_000);
        Assert.Equal(0, files.CacheDrops);

        Append(1);
        Append(1);
        Assert.Equal(1, files.CacheDrops);
    }

    private void AppendUntilPrepared(ulong segment)
    {
        for (var i = 0; !files.GetFileNames().Contains(StorageFileNames.ForSegment(segment)); i++) Append(i % 8 == 0 ? 20_000 : 700);
    }

    private void Append(int count)
    {
        driver.Execute(Entries(entryCount + 1, count));
        entryCount += (ulong)count;
    }
}
