using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class BackupFileTests
{
    [Fact]
    public async Task Backup_is_read_back_with_the_announced_information_and_length()
    {
        var backup = StoppedStorage.CreateBackup(OldCluster.Create(commandBytes: 30_000));

        Assert.Equal(backup.Info, Verify(await backup.ToBytes()));
        Assert.Equal(
            ("orders", 12UL, 4UL, 2), (backup.Info.Cluster, backup.Info.LastIndex, backup.Info.LastTerm, backup.Info.FeatureLevel));
    }

    [Fact]
    public async Task Every_truncation_is_reported()
    {
        var bytes = await CreateBytes();

        for (var length = 0; length < bytes.Length; length++)
            Assert.StartsWith($"b is cut off after {length} ", Reject(bytes[..length]));
    }

    [Fact]
    public async Task Appended_byte_is_reported() => Assert.StartsWith("b is too long", Reject([.. await CreateBytes(), 0]));

    [Fact]
    public async Task Every_flipped_bit_is_reported()
    {
        var bytes = await CreateBytes();
        for (var bit = 0; bit < bytes.Length * 8; bit++)
        {
            var damaged = bytes.ToArray();
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.StartsWith(bit < 64 ? "b is not a backup" : "b is damaged", Reject(damaged));
        }
    }

    [Fact]
    public async Task Newer_format_is_reported_with_both_releases()
    {
        var body = (await CreateBytes())[..^SHA256.HashSizeInBytes];
        BackupFile.CreateHeader(body.Length + SHA256.HashSizeInBytes, ClusterMetadata.MaxLibraryLevel + 1).CopyTo(body, 0);
        "9.1.0"u8.CopyTo(body.AsSpan(BackupFile.HeaderLength + sizeof(int)));

        var failure = Assert.Throws<InvalidBackupException>(() => Verify([.. body, .. SHA256.HashData(body)]));

        Assert.True(failure.IsIntact);
        Assert.StartsWith(
            $"b needs RxRaft 9.1.0 or later: it has format 7, but this program has RxRaft {LibraryRelease.Own}, which reads up to format 6",
            failure.Message);
    }

    [Fact]
    public async Task Wrong_content_with_a_valid_checksum_causes_no_other_exception()
    {
        var bytes = await CreateBytes();
        for (var bit = BackupFile.HeaderLength * 8; bit < (bytes.Length - SHA256.HashSizeInBytes) * 8; bit++)
        {
            var body = bytes[..^SHA256.HashSizeInBytes];
            body[bit / 8] ^= (byte)(1 << (bit % 8));
            var failure = Xunit.Record.Exception(() => Verify([.. body, .. SHA256.HashData(body)]));
            Assert.True(failure is null or InvalidBackupException, $"bit {bit}: {failure?.Message}");
        }
    }

    private static Task<byte[]> CreateBytes() => StoppedStorage.CreateBackup(OldCluster.Create()).ToBytes();

    private static BackupInfo Verify(byte[] bytes) => BackupFile.Read(new MemoryStream(bytes), "b", _ => { }).Describe(bytes.Length);

    private static string Reject(byte[] bytes) => Assert.Throws<InvalidBackupException>(() => Verify(bytes)).Message;
}
