using System.Collections.Immutable;
using System.Reactive.Linq;
using Examples.Composing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Coordination;
using RxRaft.DistributedLock;
using RxRaft.Testing;

namespace Examples;

public sealed class NamedStateMachineExamples
{
    private readonly HostApplicationBuilder builder = CreateBuilder($"{FreeAddresses.Take(1)[0]}");

    [Fact]
    public async Task Change_of_the_settings_reaches_the_options()
    {
        // begin-snippet: settings-example
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddSettings();       // or AddRaftClient
        builder.Services.AddOptions<OrderLimits>().BindConfiguration("Limits");
        // end-snippet
        using var host = builder.Build();
        await host.StartAsync();
        var settings = host.Services.GetRequiredService<RaftSettings>();
        var changed = new TaskCompletionSource<OrderLimits>(TaskCreationOptions.RunContinuationsAsynchronously);
        host.Services.GetRequiredService<IOptionsMonitor<OrderLimits>>().OnChange(limits =>
        {
            if (limits.MaxItems == 20) changed.TrySetResult(limits);
        });

        // begin-snippet: settings-example-2
        await settings.SetAsync("Limits:MaxItems", "10");

        bool isApplied = await settings.TryChangeAsync(new SettingsChange()
            .If("Limits:MaxItems", "10")        // compare-and-set; null means that the key must not exist
            .Set("Limits:MaxItems", "20")
            .Set("Limits:MaxPrice", "500"));    // both or neither
        // end-snippet

        // Options get only the latest values, so a further change could hide this one.
        Assert.Equal(500, (await changed.Task.WaitAsync(TimeSpan.FromMinutes(1))).MaxPrice);

        // begin-snippet: settings-example-3
        await settings.ChangeAsync(new SettingsChange().SetList("Limits:Partners", "acme", "initech").By("ada"));
        // end-snippet

        // begin-snippet: settings-invalid-values
        var rejection = await settings.ChangeAndWaitAsync(new SettingsChange().Set("Limits:MaxItems", "30"));
        if (rejection is { IsCausedByChange: true } caused) await settings.UndoAsync(caused.Revision);
        // end-snippet

        Assert.True(isApplied);
        Assert.Equal("initech", (await settings.ReadAsync())["Limits:Partners:1"]);
    }

    [Fact]
    public async Task Locks_workers_and_settings_work_on_one_node_in_memory()
    {
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddLocks().AddWorkers().AddSettings();
        builder.Services.UseInMemoryRaft();
        using var host = builder.Build();
        await host.StartAsync();
        var group = host.Services.GetRequiredService<RaftWorkers>().Join("indexers", partitions: 1);

        await using var handle = await host.Services.GetRequiredService<RaftLockProvider>().CreateLock("report").AcquireAsync();

        Assert.Equal(0, await group.WhileOwner(partition => Observable.Return(partition.Number)).FirstAsync()
            .Timeout(TimeSpan.FromMinutes(1)).ObserveOn(System.Reactive.Concurrency.TaskPoolScheduler.Default));
    }

    [Fact]
    public async Task Node_has_two_state_machines()
    {
        // begin-snippet: named-state-machines-example-2
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"))
            .AddStateMachine(new Ledger())
            .AddStateMachine(new Exchange());
        // end-snippet
        using var host = builder.Build();
        await host.StartAsync();
        var exchange = host.Services.GetRequiredService<IRaftClient<Rates>>();

        await exchange.ProposeAsync(new SetRate("CHF", 1.07m));

        Assert.Equal(1.07m, (await exchange.ReadStateAsync()).ByCurrency["CHF"]);
        Assert.Equal(70, await host.Services.GetRequiredService<IRaftClient<Accounts>>().ProposeAsync(new Transfer("ada", "bob", 30)));
    }

    [Fact]
    public void Outbox_of_a_named_state_machine_is_sent()
    {
        var (server, section) = (new MailServer(), builder.Configuration.GetSection("None"));
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) => services
            .AddSingleton(server).AddRaft(section)
            .AddStateMachine(new NamedClub(), club => club.AddOutbox<Mail, MailSender>(all => all.Unsent, key => new MarkSent(key))));
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        var client = cluster.GetClient<Members>(cluster.Nodes[0]);

        cluster.Await(client.ProposeAsync(new SignUp("ada@example.org")));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        Assert.Empty(cluster.Await(client.ReadStateAsync()).Unsent.Items);
    }

    [Fact]
    public void State_machine_raises_an_alarm_of_its_own()
    {
        var section = builder.Configuration.GetSection("None");
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithServices((_, services) =>
        {
            // begin-snippet: named-state-machines-alarm
            services.AddRaft(section).AddStateMachine(new Exchange(), exchange => exchange.AddAlarm(
                new("TooManyRates"), states => states.Select(rates => rates.ByCurrency.Count > 100 ? "Remove unused currencies" : null)));
            // end-snippet
        });
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        var client = cluster.GetClient<Rates>(cluster.Nodes[0]);

        for (var i = 0; i <= 100; i++) cluster.Await(client.ProposeAsync(new SetRate($"currency {i}", 1)));
        cluster.RunFor(TimeSpan.FromSeconds(3));

        Assert.Contains(cluster[cluster.Nodes[0]].Status.Alarms, alarm => alarm.Kind.Name == "TooManyRates");
    }

    private static HostApplicationBuilder CreateBuilder(string address)
    {
        string[] settings =
        [
            "Cluster=shop", "Id=1", $"Listen={address}", $"Peers:1={address}", "AllowInMemoryStorage=true",
            "MinElectionTimeout=00:00:00.100", "RequestTimeout=00:01:00",
        ];
        return Host.CreateEmptyApplicationBuilder(new() { Args = [.. settings.Select(setting => $"--Raft:{setting}")] });
    }

    // begin-snippet: named-state-machines-example
    public sealed record Rates(ImmutableDictionary<string, decimal> ByCurrency);

    [RaftCommand("set-rate")]
    public sealed record SetRate(string Currency, decimal Rate) : ICommand<Rates, bool>
    {
        public (Rates, bool) Apply(Rates rates, ApplyContext context) => (new(rates.ByCurrency.SetItem(Currency, Rate)), true);
    }

    public sealed class Exchange : RaftStateMachine<Rates>
    {
        public override string Name => "exchange";

        public override Rates InitialState => new(ImmutableDictionary<string, decimal>.Empty);

        // Optional: the tables that operators see.
        public override IEnumerable<StateTable> Describe(Rates rates, DateTimeOffset now) =>
            [new("rates", ["currency", "rate"], rates.ByCurrency.Select(pair => new[] { pair.Key, $"{pair.Value}" }))];
    }
    // end-snippet

    private sealed class NamedClub : RaftStateMachine<Members>
    {
        public override string Name => "club";

        public override Members InitialState => new Club().InitialState;
    }

    private sealed class OrderLimits
    {
        public int MaxItems { get; set; }

        public int MaxPrice { get; set; }
    }
}
