using System.Collections.Concurrent;
using System.Linq;
using System.Net;
using System.Text.RegularExpressions;
using RxRaft.Transport;

namespace RxRaft.Tool;

[Collection(MetricsCollection.Name)]
public sealed class CertsCommandTests : IAsyncDisposable
{
    private readonly Replicas replicas = new();

    public ValueTask DisposeAsync() => replicas.DisposeAsync();

    [Fact]
    [Trait(Category.Name, Category.Integration)]
    public async Task Cluster_runs_with_the_printed_settings_and_is_renewed_without_an_election()
    {
        foreach (var id in replicas.Ids)
            await replicas.Start(id, [.. Regex.Matches((await Run(nodes: $"{id.Value}", days: "1")).Output, @"Raft__Tls__([^\r\n]*)")
                .Select(setting => $"Tls:{setting.Groups[1]}")]);
        await replicas.WaitUntilHealthy(3);
        var term = replicas.GetNode(S1).Status.Term;
        var moved = new ConcurrentDictionary<(NodeId, NodeId), bool>();
        foreach (var id in replicas.Ids)
            replicas.GetTransport(id).Events.Subscribe(raised =>
            {
                if (raised is TransportEvent.Disconnected(var peer, _, "A connection with the current certificates replaces this one"))
                    moved[(id, peer)] = true;
            });

        (await Run(days: "30")).Succeeds("Used the existing authority");

        await WaitUntil(() => moved.Count == 6);
        foreach (var id in replicas.Ids) await replicas.SetFlag(id, "after");
        Assert.All(replicas.Ids, id => Assert.Equal(term, replicas.GetNode(id).Status.Term));
        Assert.Matches(@"rxraft_certificate_time_left_seconds\S* 259\d{4}\b",                   // 30 days are 2,592,000 s
            await replicas.Http.GetStringAsync($"{replicas.GetUrl(S1)}/metrics"));
    }

    [Fact]
    public async Task Only_the_owner_can_read_the_keys_also_after_a_renewal()
    {
        if (OperatingSystem.IsWindows()) return;

        await Run();
        File.SetUnixFileMode(GetPath("node-1.key"), UnixFileMode.OtherRead);
        await Run(nodes: "1");

        foreach (var name in new[] { "ca.key", "node-1.key", "node-2.key" })
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(GetPath(name)));
    }

    [Theory]
    [InlineData("My_Cluster")]
    [InlineData("7")]
    [InlineData("a..b")]
    public async Task Certificate_with_the_longest_lifetime_is_accepted_for_any_cluster_name(string cluster)
    {
        await Run(cluster);
        (await Run(cluster, days: "3650")).Succeeds();

        var tls = TlsOptions.LoadPemFiles(GetPath("node-2.pem"), GetPath("node-2.key"), GetPath("ca.pem"));
        await using var transport = TcpTransport.Start(new(new(cluster), new(2), new(IPAddress.Loopback, 0)) { Tls = tls });
        Assert.Equal(tls.CertificateAuthorities[0].NotAfter, transport.CertificateExpiry!.Value);
    }

    [Theory]
    [InlineData("ca.key", null, "flags", "ca.key is missing")]
    [InlineData("ca.pem", null, "flags", "ca.pem is missing")]
    [InlineData("ca.key", "garbage", "flags", "is not the unencrypted key")]
    [InlineData("node-3.pem", null, "other", "is for the cluster flags")]
    public async Task Directory_with_an_unusable_authority_is_left_unchanged(string file, string? text, string cluster, string error)
    {
        await Run();
        if (text is null) File.Delete(GetPath(file));
        else await File.WriteAllTextAsync(GetPath(file), text);
        var before = ReadAll();

        (await Run(cluster)).Fails(text is null ? ExitCode.Refused : ExitCode.Damaged, error);

        Assert.Equal(before, ReadAll());

        string[] ReadAll() => [.. Directory.GetFiles(GetPath("")).Order().Select(File.ReadAllText)];
    }

    [Theory]
    [InlineData("a b", "1", "1", "--cluster: A cluster name may contain only")]
    [InlineData("a", "1,0", "1", "'0' is not the id of a node")]
    [InlineData("a", ",", "1", "--node-ids is empty")]
    [InlineData("a", "1", "0", "--days is 0")]
    [InlineData("a", "1", "99999999999", "must be 1 to 3650")]
    public async Task Bad_arguments_create_nothing(string cluster, string nodes, string days, string error)
    {
        (await Run(cluster, nodes, days)).Fails(ExitCode.Usage, error);

        Assert.False(Directory.Exists(GetPath("")));
    }

    private string GetPath(string name) => replicas.GetPath($"tls/{name}");

    [Fact]
    public async Task Certificate_for_clients_names_no_node()
    {
        Assert.Equal(ExitCode.Success, (await ToolRun.Run("certs", "--cluster", "flags", "--clients", "a", "--out", GetPath(""))).Code);

        var tls = Transport.TlsOptions.LoadPemFiles(GetPath("client-a.pem"), GetPath("client-a.key"), GetPath("ca.pem"));
        await using var client = RaftClient.Connect(
            new() { Cluster = "flags", Addresses = ["localhost:1"], Tls = tls }, new FeatureFlags.FlagStore());
        Assert.Throws<ArgumentException>(
            () => Transport.TcpTransport.Start(new(new("flags"), new(1), FreePorts.GetEndPoint()) { Tls = tls }));
    }

    private Task<ToolRun> Run(string cluster = "flags", string nodes = "1,2,3", string days = "9") =>
        ToolRun.Run("certs", "--cluster", cluster, "--node-ids", nodes, "--out", GetPath(""), "--days", days);
}
