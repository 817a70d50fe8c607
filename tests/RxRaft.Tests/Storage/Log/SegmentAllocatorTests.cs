using System.Collections.Generic;
using System.IO;
using System.Linq;
using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>Segments are created before they are needed, and recycle the files of obsolete ones.</summary>
public class SegmentAllocatorTests
{
    /// <summary>The first obsolete segment, which is kept for reuse.</summary>
    private const string SpareFile = "log-0000000000000001" + StorageFileNames.UnfinishedSuffix;

    private readonly SimulatedFileSystem files = new();
    private readonly List<string> calls = [];
    private ulong entryCount;

    public SegmentAllocatorTests() => (files.BeforeChange, files.Capacity) = (calls.Add, 100 << 20);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void New_segment_is_filled_in_blocks_and_each_block_is_synced()
    {
        _ = new StorageEngineDriver(files, new() { SegmentBytes = 1 << 20 });

        string[] segmentCalls = [.. calls.Where(call => call.EndsWith("log-0000000000000002.tmp", StringComparison.Ordinal))];
        string[] block  = ["write log-0000000000000002.tmp", "sync log-0000000000000002.tmp"];
        string[] header = block;
        Assert.Equal(["create log-0000000000000002.tmp", .. block, .. block, .. block, .. block, .. header], segmentCalls);
    }

    [Fact]
    public void Obsolete_segment_is_recycled_after_its_old_name_is_durably_removed()
    {
        var driver = new StorageEngineDriver(files);
        FillSegments(driver, count: 3);
        MakeSegmentsObsolete(driver);
        Assert.Contains(SpareFile, files.GetFileNames());
        calls.Clear();
        FillSegments(driver, count: 1);

        var rename = calls.FindIndex(call => call.StartsWith($"rename {SpareFile} ", StringComparison.Ordinal));
        Assert.True(rename >= 0, string.Join(", ", calls));
        Assert.Equal("sync names", calls[rename + 1]);
        Assert.DoesNotContain(calls, call => call.StartsWith("create log", StringComparison.Ordinal));
        Assert.DoesNotContain(SpareFile, files.GetFileNames());
        AssertAllAcknowledged(driver);
        AssertRecoversAllEntries(files.SimulateKill());
    }

    [Fact]
    public void Old_content_of_a_recycled_segment_stays_in_the_file_but_is_ignored()
    {
        var (name, restarted) = CreateRecycledSegment();

        var oldContent = restarted[name].AsSpan(^512..).ToArray();

        Assert.Contains(oldContent, one => one != 0);
        AssertRecoversAllEntries(restarted);
        Assert.Equal(oldContent, restarted[name].AsSpan(^512..).ToArray());
    }

    [Fact]
    public void Recycled_segment_with_a_damaged_table_of_old_fingerprints_is_rejected()
    {
        var (name, restarted) = CreateRecycledSegment();
        restarted[name][520] ^= 1;

        var exception = Assert.Throws<StorageCorruptionException>(() => new StorageEngineDriver(restarted));

        Assert.StartsWith(
            $"/disk/{name} is damaged at byte 512: the checksum of the table of old fingerprints is", exception.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Changed_old_content_of_a_recycled_segment_looks_like_a_torn_tail()
    {
        var (name, restarted) = CreateRecycledSegment();
        restarted[name][^1] ^= 1;

        var driver = new StorageEngineDriver(restarted);

        Assert.Equal(entryCount, driver.RecoveredState.Log.LastIndex.Value);
        Assert.True(driver.Engine.RecoveryReport.TornTail.IsSome);
    }

    [Fact]
    public void Obsolete_segment_that_cannot_be_read_is_replaced_by_a_new_file()
    {
        var driver = new StorageEngineDriver(files);
        FillSegments(driver, count: 3);
        MakeSegmentsObsolete(driver);
        files.BeforeRead = name => throw new IOException(name);
        FillSegments(driver, count: 2);

        AssertAllAcknowledged(driver);
        Assert.Contains("create log-0000000000000005.tmp", calls);
        AssertRecoversAllEntries(files.SimulateKill());
    }

    /// <summary>That process may have failed to write what can be read.</summary>
    [Fact]
    public void Obsolete_segment_of_an_earlier_process_is_deleted()
    {
        FillSegments(new StorageEngineDriver(files), count: 3);
        var restarted = files.SimulateKill();
        restarted.BeforeChange = calls.Add;
        var driver = new StorageEngineDriver(restarted);
        calls.Clear();
        MakeSegmentsObsolete(driver);

        Assert.Contains("delete log-0000000000000001", calls);
        Assert.DoesNotContain(restarted.GetFileNames(), StorageFileNames.IsUnfinished);
    }

    [Fact]
    public void Four_obsolete_segments_are_reused_on_a_large_disk()
    {
        files.Capacity = 2L << 30;
        var driver = new StorageEngineDriver(files);
        FillSegments(driver, count: 6);
        MakeSegmentsObsolete(driver);
        calls.Clear();

        FillSegments(driver, count: 5);

        Assert.Single(calls, call => call.StartsWith("create log", StringComparison.Ordinal));
        AssertRecoversAllEntries(files.SimulateKill());
    }

    [Fact]
    public void Spare_files_are_deleted_when_the_disk_fills()
    {
        files.Capacity = 2L << 30;
        var driver = new StorageEngineDriver(files);
        FillSegments(driver, count: 3);
        MakeSegmentsObsolete(driver);

        files.Capacity = 100 << 20;
        driver.Engine.PollDiskSpace();

        Assert.Single(files.GetFileNames().Filter(StorageFileNames.IsUnfinished));
    }

    [Fact]
    public void Only_one_obsolete_segment_is_kept_on_a_small_disk()
    {
        var driver = new StorageEngineDriver(files);
        FillSegments(driver, count: 3);
        MakeSegmentsObsolete(driver);

        Assert.Equal(Seq1(SpareFile), files.GetFileNames().Filter(StorageFileNames.IsUnfinished).Strict());
        Assert.Contains("delete log-0000000000000002", calls);
    }

    [Fact]
    public void Obsolete_segment_of_another_size_is_deleted()
    {
        FillSegments(new StorageEngineDriver(files), count: 3);
        var (restarted, restartedCalls) = (files.SimulateKill(), new List<string>());
        restarted.BeforeChange = restartedCalls.Add;
        var options = new FileStorageOptions { SegmentBytes = 2 * FileStorageOptions.MinSegmentBytes };
        var driver  = new StorageEngineDriver(restarted, options);
        PersistLargeChange(driver);                                     // creates segment 5, larger than the standard size
        MakeSegmentsObsolete(driver);                                   // the earlier ones, smaller than the new standard size
        PersistLargeChange(driver);
        MakeSegmentsObsolete(driver);

        Assert.Contains("delete log-0000000000000001", restartedCalls);
        Assert.Contains("delete log-0000000000000005", restartedCalls);
        Assert.DoesNotContain(restarted.GetFileNames(), StorageFileNames.IsUnfinished);
        PersistLargeChange(driver);
        AssertAllAcknowledged(driver);
        AssertRecoversAllEntries(restarted.SimulateKill(), options);
    }

    /// <summary>Otherwise the old name could come back after a crash.</summary>
    [Fact]
    public void Obsolete_segments_are_deleted_if_names_cannot_be_made_durable()
    {
        var windowsFiles = new SimulatedFileSystem { CanSyncDirectory = false, BeforeChange = calls.Add };
        var driver = new StorageEngineDriver(windowsFiles);
        FillSegments(driver, count: 3);
        MakeSegmentsObsolete(driver);

        Assert.DoesNotContain(windowsFiles.GetFileNames(), StorageFileNames.IsUnfinished);
        Assert.Contains("delete log-0000000000000001", calls);
    }

    [Fact]
    public void Disposed_storage_leaves_no_files_for_the_next_start_to_delete()
    {
        var driver = new StorageEngineDriver(files);
        FillSegments(driver, count: 3);
        MakeSegmentsObsolete(driver);
        driver.Engine.Dispose();

        Assert.Empty(new StorageEngineDriver(files).Engine.RecoveryReport.RemovedFiles);
    }

    /// <summary>Returns storage whose last segment is recycled and has a few frames.</summary>
    private (string Name, SimulatedFileSystem Files) CreateRecycledSegment()
    {
        var driver = new StorageEngineDriver(files);
        FillSegments(driver, count: 3);
        MakeSegmentsObsolete(driver);
        FillSegments(driver, count: 2);
        var restarted = files.SimulateKill();
        var recycled  = restarted.GetFileNames()
            .Filter(name => StorageFileNames.ParseSegmentNumber(name).IsSome && restarted[name][8] == 2);
        return (recycled.Last(), restarted);
    }

    /// <summary>Persists entries until a number of new segments was created.</summary>
    private void FillSegments(StorageEngineDriver driver, int count)
    {
        for (var end = CreatedSegmentCount + count; CreatedSegmentCount < end; entryCount += 20)
            driver.Execute(Entries(entryCount + 1, 20));
    }

    /// <summary>Persists a change that is larger than a segment of the standard size.</summary>
    private void PersistLargeChange(StorageEngineDriver driver)
    {
        driver.Execute(Entries(entryCount + 1, 5000));
        entryCount += 5000;
    }

    private int CreatedSegmentCount => calls.Count(call => call.StartsWith("rename log", StringComparison.Ordinal)
        && !call.EndsWith(StorageFileNames.UnfinishedSuffix, StringComparison.Ordinal));

    /// <summary>Replaces all entries by a snapshot.</summary>
    private void MakeSegmentsObsolete(StorageEngineDriver driver) =>
        driver.Execute(CreateSnapshotChange(driver.Engine.SaveSnapshot(PositionOf(entryCount), ThreeVoters, _ => { })));

    private static void AssertAllAcknowledged(StorageEngineDriver driver) =>
        Assert.Equal((driver.SubmittedCount, null), (driver.AcknowledgedCount, driver.Failure));

    private void AssertRecoversAllEntries(SimulatedFileSystem restarted, FileStorageOptions? options = null) =>
        Assert.Equal(entryCount, new StorageEngineDriver(restarted, options).RecoveredState.Log.LastIndex.Value);

    /// <summary>The same tests under the rules of Windows for sharing files.</summary>
    public sealed class WithScanner : SegmentAllocatorTests
    {
        public WithScanner() => files.HasScanner = true;
    }
}
