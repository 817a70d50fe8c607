using System.Buffers;
using System.Linq;
using System.Text;
using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>Snapshots that the node takes itself. Several can be written at the same time.</summary>
public class SnapshotStoreTests
{
    private static readonly LogPosition Entry5 = PositionOf(5);

    private readonly SimulatedFileSystem files = new();
    private readonly StorageEngineDriver driver;

    public SnapshotStoreTests()
    {
        driver = new StorageEngineDriver(files);
        driver.Execute(Entries(from: 1, 5));
    }

    [Fact]
    public void Snapshot_that_completes_after_a_later_started_one_is_deleted()
    {
        var later = default(Snapshot);
        driver.Engine.SaveSnapshot(Entry2, ThreeVoters, _ => later = Save(Entry5, "later"));

        Assert.Equal(Seq1(StorageFileNames.ForSnapshot(2)), SnapshotNames);
        driver.Execute(CreateSnapshotChange(later!));
        Assert.Equal((2, null), (driver.AcknowledgedCount, driver.Failure));
        Assert.Equal("later", Read(driver.Engine, later!, 0, 5));
    }

    /// <summary>A node that restarts can take a snapshot again while one of its earlier run is still kept.</summary>
    [Fact]
    public void Last_started_snapshot_is_kept_even_if_it_is_of_an_earlier_entry()
    {
        Save(Entry5, "of the earlier run");
        var last = Save(Entry2, "last");

        Assert.Equal(Seq1(StorageFileNames.ForSnapshot(2)), SnapshotNames);
        driver.Execute(CreateSnapshotChange(last));
        Assert.Equal((2, null), (driver.AcknowledgedCount, driver.Failure));
    }

    /// <summary>Otherwise the leader would send the damage to a follower, which cannot detect it.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Damaged_block_of_a_snapshot_cannot_be_read(bool isReopened)
    {
        var text     = string.Concat(Enumerable.Range(0, 40_000).Select(number => $"{number};"));      // several blocks
        var snapshot = Save(Entry5, text);
        driver.Execute(CreateSnapshotChange(snapshot));
        var storedFiles = isReopened ? files.SimulateKill() : files;
        var engine      = isReopened ? new StorageEngineDriver(storedFiles).Engine : driver.Engine;
        Assert.Equal(text[100_000..200_000], Read(engine, snapshot, 100_000, 100_000));

        storedFiles[StorageFileNames.ForSnapshot(1)][150_000] ^= 4;                     // in place, because the file is open

        Assert.Equal(text[..SnapshotChecksums.BlockSize], Read(engine, snapshot, 0, SnapshotChecksums.BlockSize));
        Assert.Equal(text[^1..], Read(engine, snapshot, text.Length - 1, 1));
        var failure = Assert.Throws<StorageCorruptionException>(() => Read(engine, snapshot, 140_000, 1));
        Assert.Contains(
            $"/disk/{StorageFileNames.ForSnapshot(1)} is damaged at byte {2 * SnapshotChecksums.BlockSize}: "
            + "its bytes have changed since they were written",
            failure.Message, StringComparison.Ordinal);
    }

    private Seq<string> SnapshotNames =>
        files.GetFileNames().Filter(name => StorageFileNames.ParseSnapshotNumber(name).IsSome).Strict();

    private Snapshot Save(LogPosition last, string text) =>
        driver.Engine.SaveSnapshot(last, ThreeVoters, writer => writer.Write(Encoding.UTF8.GetBytes(text)));

    private static string Read(StorageEngine engine, Snapshot snapshot, long offset, int length) => Encoding.UTF8.GetString(
        engine.ReadSnapshot(snapshot, offset, length));

    /// <summary>The same tests under the rules of Windows for sharing files.</summary>
    public sealed class WithScanner : SnapshotStoreTests
    {
        public WithScanner() => files.HasScanner = true;
    }
}
