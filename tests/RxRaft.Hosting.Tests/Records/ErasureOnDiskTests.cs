using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO;
using System.IO.Compression;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting.Records;

/// <summary>Decodes every byte of every data directory and journal, without the readers of the library.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class ErasureOnDiskTests : IAsyncDisposable
{
    private const string Ada = "ada@example.org";

    private readonly DurableHosts hosts = new()
    {
        AddNode = (services, section) => services.AddRaft(section).AddStateMachine(new CustomerBook()),
    };

    /// <summary>A recycled file has content that was masked with the salt of an earlier segment.</summary>
    private readonly System.Collections.Generic.HashSet<ulong> salts = [];

    private IRaftClient<Customers> Client => hosts.GetService<IRaftClient<Customers>>(S1);

    public ValueTask DisposeAsync() => hosts.DisposeAsync();

    [Fact]
    public async Task No_file_has_a_removed_record_after_the_erasure()
    {
        foreach (var id in hosts.Ids) await Start(id);
        for (var round = 0; round < 3; round++) await FillSegments(round);
        await Assert.ThrowsAsync<CommandFailedException>(() => Client.ProposeAsync(new Register(Ada, Register.Refused), "refused"));
        await Client.ProposeAsync(new Forget(Ada));
        await TakeSnapshots();
        await hosts.Stop(S3);
        Assert.Equal(["journal", "log", "recycled", "snapshot"], FindAda(S1).Order());
        Assert.Contains("log", FindAda(S3));

        var report = await hosts.GetService<RaftOperations>(S2).EraseAsync();

        Assert.Equal([3UL], report.Pending);
        Assert.Empty(FindAda(S1).Concat(FindAda(S2)));
        await Start(S3);
        await WaitUntil(async () => (await hosts.GetService<RaftOperations>(S3).GetStatusAsync()).Node.ErasedIndex == report.Index);
        Assert.Empty(FindAda(S3));
        await AssertRestartKeepsAll(report);
    }

    [Fact]
    public async Task Journal_forgets_an_erasure_whose_snapshot_a_crash_has_undone()
    {
        var marker = Path.Combine(Directory.CreateDirectory(GetJournal(S1)).FullName, "erased-0000000100000000-9");
        await File.WriteAllTextAsync(marker, "");

        await Start(S1);
        await hosts.Stop(S1);

        Assert.False(File.Exists(marker));
    }

    private async Task AssertRestartKeepsAll(ErasureReport report)
    {
        await Client.ProposeAsync(new Register("cy@example.org"));
        await hosts.Stop(hosts.Ids);
        var journals = Directory.GetFiles(GetJournal(S1));
        foreach (var id in hosts.Ids) await Start(id);

        Assert.Equal(["bob@example.org", "cy@example.org"], (await Client.ReadStateAsync()).ByAddress.Keys);
        await WaitUntil(async () => (await hosts.GetService<RaftOperations>(S1).GetStatusAsync()).Members
            .All(member => member.Node?.ErasedIndex == report.Index));
        Assert.All(journals, path => Assert.True(File.Exists(path), path));
    }

    private string GetJournal(NodeId id) => hosts.GetPath($"journal-{id}");

    private Task<IHost> Start(NodeId id) => hosts.Start(id, $"Journal:Directory={GetJournal(id)}");

    private async Task FillSegments(int round)
    {
        for (var i = 0; i < 20; i++)
        {
            await Client.ProposeAsync(new Register(i % 2 == 0 ? Ada : "bob@example.org", new('x', 700)), $"{round}-{i}");
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => Client.ProposeAsync(new Register(Ada, new('y', 700)))));
            foreach (var id in hosts.Ids) CollectSalts(id);
        }

        await TakeSnapshots();
    }

    private async Task TakeSnapshots()
    {
        foreach (var id in hosts.Ids)
        {
            await hosts.GetService<IRaftClient<Customers>>(id).ReadStateAsync();
            await hosts.GetService<RaftOperations>(id).TakeSnapshotAsync();
        }
    }

    private void CollectSalts(NodeId id)
    {
        foreach (var (_, bytes) in ReadFiles(hosts.GetPath(id), "log-*"))
            if (bytes.Length >= 48) salts.Add(BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(40)));
    }

    /// <summary>Returns the kinds of files that have the address in any form.</summary>
    private List<string> FindAda(NodeId id)
    {
        CollectSalts(id);
        var files = ReadFiles(hosts.GetPath(id), "*").Concat(ReadFiles(GetJournal(id), "*"));
        return
        [
            .. files.Where(file => Decode(file.Name, file.Bytes).Any(HasAda))
                .Select(file => file.Name.EndsWith(".tmp", StringComparison.Ordinal) ? "recycled" : file.Name.Split('-')[0]).Distinct(),
        ];
    }

    private IEnumerable<byte[]> Decode(string name, byte[] bytes)
    {
        yield return bytes;

        foreach (var salt in name.StartsWith("log-", StringComparison.Ordinal) ? salts : [])
        {
            var unmasked = bytes.ToArray();
            Whitening.Apply(unmasked, salt, offset: 0);
            yield return unmasked;
        }

        // The results of keys are compressed.
        var plain = new byte[1 << 17];
        for (var offset = 0; name.StartsWith("snapshot-", StringComparison.Ordinal) && offset < bytes.Length; offset++)
            if (Decompress(bytes.AsSpan(offset), plain) is > 0 and var length) yield return plain[..length];
    }

    private static int Decompress(ReadOnlySpan<byte> bytes, byte[] destination)
    {
        using var decoder = default(BrotliDecoder);
        return decoder.Decompress(bytes, destination, out _, out var length) == OperationStatus.Done ? length : 0;
    }

    private static bool HasAda(byte[] bytes) => GetSpellings().Any(text => bytes.AsSpan().IndexOf(text) >= 0);

    /// <summary>UTF-8, UTF-16 in either byte order, and Base64 at each of its three alignments.</summary>
    private static IEnumerable<byte[]> GetSpellings() => Enumerable.Range(0, 3)
        .Select(skipped => Encoding.ASCII.GetBytes(Convert.ToBase64String(Encoding.UTF8.GetBytes(Ada), skipped, 12)))
        .Append(Encoding.UTF8.GetBytes(Ada))
        .Append(Encoding.Unicode.GetBytes(Ada)[..^1]);

    private static List<(string Name, byte[] Bytes)> ReadFiles(string directory, string pattern)
    {
        var files = new List<(string, byte[])>();
        foreach (var path in Directory.GetFiles(directory, pattern).Where(path => Path.GetFileName(path) != "lock"))
            try
            {
                using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                files.Add((Path.GetFileName(path), file.ReadRange(0, (int)file.Length)));
            }
            catch (FileNotFoundException)
            {
                return ReadFiles(directory, pattern);       // the node has renamed it meanwhile
            }

        return files;
    }
}
