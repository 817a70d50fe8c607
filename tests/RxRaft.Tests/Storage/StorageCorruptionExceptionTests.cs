using System.Buffers;
using System.Buffers.Binary;
using System.Linq;
using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>The message of the exception names the file, the offset, what was found and what was expected.</summary>
public class StorageCorruptionExceptionTests
{
    private const string Segment = "log-0000000000000001", SnapshotName = "snapshot-0000000000000001", Identity = "identity";

    private readonly SimulatedFileSystem files = new();

    public StorageCorruptionExceptionTests()
    {
        var driver = new StorageEngineDriver(files);
        driver.Execute(Entries(from: 1, 2));
        var snapshot = driver.Engine.SaveSnapshot(Entry2, ThreeVoters, writer => writer.Write("state"u8));
        driver.Execute(CreateSnapshotChange(snapshot));
        driver.Engine.Dispose();
    }

    [Fact]
    public void Message_names_both_checksums_of_a_frame()
    {
        var expected = ReadUInt32(Segment, 512 + 20);
        files[Segment][512 + 40] ^= 1;
        var length = (int)ReadUInt32(Segment, 512 + 4);

        AssertProblem(Segment, 512, $"the checksum of the {length} bytes of the frame is {ComputeChecksum(Segment, 512 + 32, length)}, "
            + $"not 0x{expected:x8}, and no part of it is blank");
    }

    [Fact]
    public void Message_names_both_checksums_of_a_frame_header()
    {
        var expected = ReadUInt32(Segment, 512 + 28);
        files[Segment][512 + 9] ^= 1;

        var problem = GetProblem(Segment, 512);
        Assert.Matches($"^the checksum of the frame's header is 0x[0-9a-f]{{8}}, not 0x{expected:x8}$", problem);
        Assert.NotEqual($"the checksum of the frame's header is 0x{expected:x8}, not 0x{expected:x8}", problem);
    }

    [Fact]
    public void Message_names_the_wrong_first_bytes_of_a_frame()
    {
        files[Segment][512] = (byte)'G';

        AssertProblem(Segment, 512, "a frame begins with 0x314d5246, but here is 0x314d5247");
    }

    [Fact]
    public void Message_names_both_checksums_of_a_segment_header()
    {
        var expected = ReadUInt32(Segment, 60);
        files[Segment][40] ^= 1;

        AssertProblem(Segment, 0, $"the checksum of the header is {ComputeChecksum(Segment, 0, 60)}, not 0x{expected:x8}");
    }

    [Fact]
    public void Message_names_the_owner_and_number_of_a_foreign_segment()
    {
        BinaryPrimitives.WriteUInt64LittleEndian(files[Segment].AsSpan(16), 7);
        BinaryPrimitives.WriteUInt64LittleEndian(files[Segment].AsSpan(24), 4);
        BinaryPrimitives.WriteUInt32LittleEndian(files[Segment].AsSpan(60), Checksum.Compute(files[Segment].AsSpan(0, 60)));

        var cluster = $"in the cluster with checksum 0x{Checksum.Compute("orders"u8):x8}";
        AssertProblem(Segment, 0, $"it is segment 4 of S7 {cluster}, not segment 1 of S1 {cluster}");
    }

    [Fact]
    public void Message_names_both_checksums_of_a_snapshot()
    {
        var expected = Checksum.Compute("state"u8);
        files[SnapshotName][0] = (byte)'S';

        AssertProblem(SnapshotName, 0, $"the checksum of its 5 bytes is 0x{Checksum.Compute("State"u8):x8}, not 0x{expected:x8}");
    }

    [Fact]
    public void Message_names_both_lengths_of_a_snapshot()
    {
        files[SnapshotName] = [.. "sta"u8];

        AssertProblem(SnapshotName, 3, "it has 3 bytes, not 5");
    }

    [Fact]
    public void Message_names_both_checksums_of_an_identity_file()
    {
        var end = files[Identity].Length - 4;
        var expected = ReadUInt32(Identity, end);
        files[Identity][end - 1] ^= 1;

        AssertProblem(Identity, 0, $"the checksum of the bytes before it is {ComputeChecksum(Identity, 0, end)}, not 0x{expected:x8}");
    }

    [Theory]
    [InlineData(6, 0, "2 of 8 bytes are missing")]
    [InlineData(22, 16, "2 of 8 bytes are missing")]
    public void Message_names_the_number_of_missing_bytes(int length, long offset, string problem)
    {
        files[Identity] = [.. files[Identity].Take(length)];

        AssertProblem(Identity, offset, problem);
    }

    [Theory]
    [InlineData(new byte[] { 9 }, "a record of kind 9, not 1 to 4")]
    [InlineData(new byte[] { 2, 1, 0, 0, 0, 1, 2, (byte)EntryKind.ClockTick, 0, 1, 99 }, "an entry of kind 99, which is unknown here")]
    [InlineData(new byte[] { 2, 1, 3 }, "3 where 0 or 1 should be")]
    public void Message_names_the_valid_kinds(byte[] record, string problem)
    {
        var exception = Assert.Throws<StorageCorruptionException>(() => new StorageByteReader(record, "a file", 100).ReadRecord());

        Assert.Equal($"a file is damaged at byte {100 + record.Length}: {problem}", exception.Message);
    }

    private void AssertProblem(string file, long offset, string problem) => Assert.Equal(problem, GetProblem(file, offset));

    /// <summary>Reads the storage, and returns the message after the file and the offset.</summary>
    private string GetProblem(string file, long offset)
    {
        var reader    = new StorageReader(files, StorageEngineDriver.Cluster, StorageEngineDriver.Self);
        var exception = Assert.Throws<StorageCorruptionException>(reader.Read);
        var start     = $"/disk/{file} is damaged at byte {offset}: ";
        Assert.StartsWith(start, exception.Message, StringComparison.Ordinal);
        Assert.Equal(($"/disk/{file}", offset), (exception.File, exception.Offset));
        return exception.Message[start.Length..];
    }

    private uint ReadUInt32(string file, int offset) => BinaryPrimitives.ReadUInt32LittleEndian(files[file].AsSpan(offset));

    private string ComputeChecksum(string file, int offset, int count) =>
        $"0x{Checksum.Compute(files[file].AsSpan(offset, count)):x8}";

    /// <summary>The same tests under the rules of Windows for sharing files.</summary>
    public sealed class WithScanner : StorageCorruptionExceptionTests
    {
        public WithScanner() => files.HasScanner = true;
    }
}
