using System.Linq;
using System.Net;
using System.Net.Http;
using System.Net.Sockets;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using FeatureFlags;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.DistributedLock;
using RxRaft.Transport;

namespace RxRaft.Tool;

/// <summary>One node with real certificates: ada is an operator, shop has some permissions, and guest is not listed.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class AccessTests : IAsyncLifetime
{
    private readonly HostCluster hosts = new(count: 1) { Options = { ["Cluster"] = "flags" } };
    private readonly IPEndPoint operatorAddress = FreePorts.GetEndPoint();

    private string Log => string.Join('\n', hosts.GetLogRecords().Select(record => record.Message));

    private string[] Secured =>
        [.. GetTls("nodes"), "Clients:ada:IsOperator=true", "Clients:shop:Write:0=settings", "Clients:shop:Read:0=main"];

    private string[] WithReader => [.. Secured, "Clients:guest:Read:0=settings"];

    public async ValueTask InitializeAsync() => (await ToolRun.Run(
        "certs", "--cluster", "flags", "--node-ids", "2,1", "--shared", "--clients", "ada,shop,guest", "--out", GetPath(""))).Succeeds();

    public ValueTask DisposeAsync() => hosts.DisposeAsync();

    [Fact]
    public async Task Client_can_do_only_what_its_permissions_allow()
    {
        await StartNodeAsync(Secured);
        await using var shop = RaftClient.Connect(GetOptions("shop"), new FlagStore());
        await using var ada = RaftClient.Connect(GetOptions("ada"), new FlagStore());
        await ada.GetClient<Flags>().ProposeAsync(new SetFlag("a", true));

        await AssertRefusedAsync("'shop' may not change 'main': add that to Clients:shop:Write",
            shop.GetClient<Flags>().ProposeAsync(new SetFlag("b", true)));
        await AssertRefusedAsync("may not change 'main'", shop.GetClient<Flags>().ProposeAsync(new SetFlag("b", true), "key"));
        Assert.Single((await shop.GetClient<Flags>().ReadStateAsync()).ByName);
        await WaitForLogAsync("was refused: the client 'shop' may not change 'main'");
    }

    [Fact]
    public async Task Named_state_machine_has_its_own_permissions()
    {
        await StartNodeAsync([.. Secured, "Clients:shop:Read:1=visits", "Clients:guest:Write:0=visits"]);
        await using var shop = RaftClient.Connect(GetOptions("shop"), new VisitCounter());
        await using var guest = RaftClient.Connect(GetOptions("guest"), new VisitCounter());

        await AssertRefusedAsync("'shop' may not change 'visits'", shop.GetClient<Visits>().ProposeAsync(new Visit()));
        Assert.Equal(1, await guest.GetClient<Visits>().ProposeAsync(new Visit()));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task Client_that_is_not_listed_can_do_nothing(bool areOthersListed)
    {
        await StartNodeAsync(areOthersListed ? Secured : GetTls("nodes"));
        await using var guest = RaftClient.Connect(GetOptions("guest"), new FlagStore());
        var locks = (await StartClientAsync("guest", raft => raft.AddLocks())).GetRequiredService<RaftLockProvider>();
        var flags = guest.GetClient<Flags>();
        var view = new RaftQuery<Flags, int, int>("any", (_, number) => number).ForEach(1, 2);

        await AssertRefusedAsync("'guest' may not read 'main'", flags.ReadStateAsync());
        await AssertRefusedAsync("may not read", Task.Run(async () => await flags.States.FirstAsync()));
        await AssertRefusedAsync("may not read", Task.Run(async () => await flags.Observe(view).FirstAsync()));
        await AssertRefusedAsync("may not read", Task.Run(async () => await flags.ObserveFeed().FirstAsync()));
        await AssertRefusedAsync("may not change 'locks'", locks.CreateLock("a").AcquireAsync().AsTask());
    }

    [Fact]
    public async Task Client_that_may_only_read_the_settings_cannot_make_a_node_try_its_values()
    {
        await StartNodeAsync(WithReader);
        var settings = (await StartClientAsync("guest", raft => raft.AddSettings())).GetRequiredService<RaftSettings>();

        await AssertRefusedAsync("may not change 'settings'", settings.SetAsync("Node:Count", "many"));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Change_is_undone_if_a_client_rejects_it_which_may_only_read()
    {
        await StartNodeAsync(WithReader);
        await StartClientAsync("guest", raft => raft.AddSettings().Services.AddOptions<Counts>().BindConfiguration("Client"));
        (await RunAsAsync("ada", "settings", "set", "Client:Count=1")).Succeeds();

        (await RunAsAsync("ada", "settings", "set", "Client:Count=many", "Colour=green"))
            .Fails(ExitCode.Refused, "'Client:Count' is invalid for Counts at guest (");

        Assert.Equal(["Client:Count=1"], (await RunAsAsync("ada", "settings", "get")).Lines);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Forced_change_stays_and_its_rejection_undoes_no_later_change()
    {
        await StartNodeAsync(WithReader);
        await StartClientAsync("guest", raft => raft.AddSettings().Services.AddOptions<Counts>().BindConfiguration("Client"));
        (await RunAsAsync("ada", "settings", "set", "Client:Count=many", "--force")).Succeeds();

        (await RunAsAsync("ada", "settings", "set", "Colour=green")).Fails(ExitCode.Degraded, "'Client:Count' is invalid");
        (await RunAsAsync("ada", "settings", "undo", "1")).Succeeds("Undid revision 1");

        Assert.Equal(["Colour=green"], (await RunAsAsync("ada", "settings", "get")).Lines);
    }

    [Theory]
    [InlineData("guest", false), InlineData("shop", true)]
    public async Task Client_that_leaks_connections_does_not_shut_out_another_name(string name, bool fillsNode)
    {
        var node = (await StartNodeAsync([.. Secured, "Transport:MaxClients=10"])).GetNode();
        var leaked = Enumerable.Range(0, 11).Select(_ => RaftClient.Connect(GetOptions(name), new FlagStore())).ToList();
        await WaitForLogAsync(fillsNode ? "largest share belongs to the client 'shop'" : "'guest' has no permissions");

        await using var ada = RaftClient.Connect(GetOptions("ada"), new FlagStore());
        await ada.GetClient<Flags>().ProposeAsync(new SetFlag("a", true));

        Assert.Equal(fillsNode, node.Status.Alarms.Any(alarm => alarm.Kind == AlarmKind.ClientLimitReached));
        foreach (var client in leaked) await client.DisposeAsync();
    }

    [Theory]
    [InlineData("MaxObservers"), InlineData("MaxFeedSubscribers")]
    public async Task Client_that_leaks_subscriptions_shuts_out_neither_another_name_nor_the_node(string limit)
    {
        var node = await StartNodeAsync([.. Secured, $"Limits:{limit}=10"]);
        await using var shop = RaftClient.Connect(GetOptions("shop"), new FlagStore());
        await using var ada = RaftClient.Connect(GetOptions("ada"), new FlagStore());
        await ada.GetClient<Flags>().ProposeAsync(new SetFlag("a", true));

        using var leaked = new CompositeDisposable(
            Enumerable.Range(0, 11).Select(_ => Watch(shop.GetClient<Flags>()).Subscribe(_ => { }, _ => { })));

        await WaitForLogAsync("ClientLimitReached");
        Assert.Contains("largest share belongs to the client 'shop'", Log);
        await Watch(ada.GetClient<Flags>()).FirstAsync().Timeout(MaxWait);
        await Watch(node.GetRequiredService<IRaftClient<Flags>>()).FirstAsync().Timeout(MaxWait);

        IObservable<bool> Watch(IRaftClient<Flags> client) =>
            limit == "MaxObservers" ? client.States.Select(_ => true) : client.ObserveFeed().Select(_ => true);
    }

    [Fact]
    public async Task Changes_are_logged_with_the_name_from_the_certificate_and_without_values()
    {
        await StartNodeAsync(Secured);
        var settings = (await StartClientAsync("shop", raft => raft.AddSettings())).GetRequiredService<RaftSettings>();

        await settings.ChangeAsync(new SettingsChange().Set("Mail:Host", "private-1").By("ada"));
        (await RunAsAsync("ada", "settings", "set", "Mail:Port=private-2", "--force")).Succeeds();
        (await RunAsAsync("ada", "jobs", "pause", "none")).Fails(ExitCode.Refused, "There is no job 'none'");

        await WaitForLogAsync("shop (ada) has changed these settings, in revision 1: Mail:Host");
        await WaitForLogAsync("ada at 127.0.0.1 has requested PATCH /raft/settings Mail:Port: done");
        await WaitForLogAsync("ada at 127.0.0.1 has requested PUT /raft/jobs/none/pause: refused");
        Assert.DoesNotContain("private-", Log);
    }

    [Fact]
    public async Task Download_is_logged_when_it_starts()
    {
        await StartNodeAsync(Secured);

        (await RunAsAsync("ada", "backup", GetPath("b"))).Succeeds();

        await WaitForLogAsync("ada at 127.0.0.1 has requested GET /raft/backup: download started");
    }

    [Fact]
    public async Task Only_an_operator_of_this_cluster_is_admitted()
    {
        await StartNodeAsync(Secured);
        await ToolRun.Run("certs", "--cluster", "flags", "--clients", "ada", "--out", GetPath("client-foreign"));

        (await RunAsAsync("ada", "status")).Succeeds("S1 leads");
        (await RunAsAsync("shop", "status")).Fails(ExitCode.NotAllowed, "'shop' is not an operator");
        (await RunAsAsync("shop", "backup", GetPath("b"))).Fails(ExitCode.NotAllowed, "'shop' is not an operator");
        (await RunAsAsync("foreign/client-ada", "status")).Fails(ExitCode.NotAllowed, "is not accepted");
        await WaitForLogAsync("shop at 127.0.0.1 was refused, because it is not an operator");
    }

    [Fact]
    public async Task Old_connections_make_room_for_new_ones()
    {
        await StartNodeAsync([]);
        using var idle = new CompositeDisposable();
        var clients = Enumerable.Range(0, 65).Select(_ => new TcpClient("127.0.0.1", operatorAddress.Port)).ToList();
        clients.ForEach(idle.Add);

        // Kestrel itself would close one only after 130 s.
        await Task.WhenAny(clients.Select(client => client.Client.ReceiveAsync(new byte[1]))).WaitAsync(TimeSpan.FromMinutes(1));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal("", await http.GetStringAsync($"http://{operatorAddress}/live"));
    }

    [Theory]
    [InlineData("https"), InlineData("http")]
    public async Task By_default_only_the_probes_are_open(string scheme)
    {
        await StartNodeAsync(scheme == "https" ? GetTls("nodes") : []);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null;
        using var http = new HttpClient(handler) { BaseAddress = new($"{scheme}://{operatorAddress}") };

        foreach (var path in new[] { "live", "ready" }) Assert.Equal("", await http.GetStringAsync(path));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("can-stop")).StatusCode);      // it is the only voter
        foreach (var path in new[] { "", "/can-stop", "/backup", "/tables", "/settings", "/dashboard", "/dashboard/dashboard.js" })
            Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync($"raft{path}")).StatusCode);
        if (scheme == "https") (await RunAsAsync("ada", "status")).Fails(ExitCode.NotAllowed, "'ada' is not an operator");
    }

    [Fact]
    public async Task Series_of_backups_keeps_the_newest_and_all_other_files()
    {
        await StartNodeAsync(Secured);
        string[] names = ["2020-01-01T030000Z.backup", "2020-01-02T030000Z.backup", "2019.backup"];
        foreach (var name in names) (await RunAsAsync("ada", "backup", GetPath(name))).Succeeds("Saved");

        (await RunAsAsync("ada", "backup", GetPath(""), "--keep", "2")).Succeeds("Saved");

        Assert.Equal([false, true, true], names.Select(name => File.Exists(GetPath(name))));
        Assert.Equal(3, Directory.GetFiles(GetPath(""), "*.backup").Length);
    }

    [Fact]
    public async Task Rollout_must_not_leave_a_voter_out()
    {
        await StartNodeAsync(Secured);

        (await RunAsAsync("ada", "can-roll-out", "--node-ids", "2,3")).Fails(ExitCode.Refused, "first run rxraft remove 1");
    }

    [Theory]
    [InlineData("Clients:shop:Write:1=worker", "names the state machine 'worker'")]
    [InlineData("Clients:shop:Wirte:0=locks", "Clients:shop:Wirte is not a known option")]
    [InlineData("Clients:bob:Write=locks", "it must be a list")]
    [InlineData("Clients:Bob:IsOperator=true", "has the name 'Bob'")]
    [InlineData("Clients:bob=operator", "must be a section")]
    [InlineData("OperatorListen=8000", "write an IP address and a port")]
    public async Task Mistake_in_the_permissions_stops_the_start(string setting, string error) =>
        Assert.Contains(error, (await Assert.ThrowsAnyAsync<Exception>(() => StartNodeAsync([.. Secured, setting]))).Message);

    [Fact]
    public async Task Permissions_need_TLS() => Assert.Contains(
        "Clients needs Tls", (await Assert.ThrowsAnyAsync<Exception>(() => StartNodeAsync(["Clients:ada:IsOperator=true"]))).Message);

    [Theory]
    [InlineData("rxraft://a.b/client/shop", "a.b shop"), InlineData("Client-My-Shop.a.b.rxraft", "a.b my-shop")]
    [InlineData("node-2.a.rxraft", "a node 2"), InlineData("rxraft://a/2", "a node 2"), InlineData("client-2.a.rxraft", "a 2")]
    [InlineData("rxraft://a/client", " "), InlineData("rxraft://a/client/x/y", " "), InlineData("node-x.a.rxraft", " ")]
    public void Certificate_names_its_owner(string name, string owner) =>
        Assert.Equal(owner, $"{CertificateOwner.Parse(name)?.Cluster} {CertificateOwner.Parse(name)?.Name}");

    private static async Task AssertRefusedAsync(string reason, Task request)
    {
        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => request.WaitAsync(MaxWait));
        Assert.Equal((RejectionCause.NotAllowed, true), (failure.Cause, failure.IsRetrySafe));
        Assert.Contains(reason, failure.Message);
    }

    private Task WaitForLogAsync(string text) => WaitUntil(() => Log.Contains(text, StringComparison.Ordinal), description: text);

    private async Task<IServiceProvider> StartNodeAsync(string[] settings)
    {
        hosts.Register = (builder, section) => builder.Services.AddRaft(section)
            .AddStateMachine(new FlagStore()).AddStateMachine(new VisitCounter()).ServeClients()
            .AddLocks().AddWorkers().AddSettings().AddOperatorServer().Services.AddOptions<Counts>().BindConfiguration("Node");
        var start = hosts.Start(S1, [$"OperatorListen={operatorAddress}", "Health:ReadTimeout=00:01:00", .. settings]);
        return (await start.WaitAsync(MaxWait)).Services;
    }

    private async Task<IServiceProvider> StartClientAsync(string name, Action<RaftBuilder> add)
    {
        hosts.Register = (builder, section) => add(builder.Services.AddRaftClient(section));
        return (await hosts.StartClient(GetTls($"client-{name}")).WaitAsync(MaxWait)).Services;
    }

    private Task<ToolRun> RunAsAsync(string name, params string[] arguments) => ToolRun.Run(
    [
        .. arguments, "--url", $"{operatorAddress}", "--ca", GetPath("ca.pem"),
        "--cert", GetPath($"client-{name}.pem"), "--key", GetPath($"client-{name}.key"),
    ]);

    private RaftClientOptions GetOptions(string name) => new()
    {
        Cluster = "flags",
        Addresses = [hosts.GetAddress(S1)],
        Tls = TlsOptions.LoadPemFiles(GetPath($"client-{name}.pem"), GetPath($"client-{name}.key"), GetPath("ca.pem")),
    };

    private string[] GetTls(string file) =>
    [
        $"Tls:CertificatePath={GetPath(file)}.pem", $"Tls:PrivateKeyPath={GetPath(file)}.key",
        $"Tls:CertificateAuthorityPath={GetPath("ca.pem")}",
    ];

    private string GetPath(string name) => hosts.GetPath(name);

    private sealed record Visits(int Count);

    [RaftCommand("visit")]
    private sealed record Visit : ICommand<Visits, int>
    {
        public (Visits, int) Apply(Visits state, ApplyContext context) => (new(state.Count + 1), state.Count + 1);
    }

    private sealed class VisitCounter : RaftStateMachine<Visits>
    {
        public override string Name => "visits";

        public override Visits InitialState => new(0);
    }

    private sealed class Counts
    {
        public int Count { get; set; }
    }
}
