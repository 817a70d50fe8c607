using System.Net.ServerSentEvents;
using System.Reactive.Linq;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Microsoft.Reactive.Testing;
using RxRaft.Hosting;
using RxRaft.TestSupport;

namespace RxRaft.Domain.Values;

/// <summary>Takes one value through every place where RxRaft writes, compares or shows it.</summary>
/// <param name="show">Gives all data of a value as text. It decides what is equal, so that RxRaft does not judge itself.</param>
internal sealed class Journey<T>(T value, Func<T, string> show, JsonSerializerOptions? json, bool isMutable)
{
    private readonly Machine machine = new(json, isMutable, show);
    private readonly JsonSerializerOptions given = json ?? JsonSerializerOptions.Default;
    private readonly Courier courier = new();
    private readonly Seq<int> ports = FreePorts.GetPorts(3);

    /// <summary>The simulator compares and hashes the states and results of three nodes, also after snapshots.</summary>
    public void Simulate()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1)
            .WithServices((_, services) => Complete(services.AddRaft(_ => { })));
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(3));
        foreach (var node in cluster.Nodes)
            Expect("simulated", cluster.Await(cluster.GetClient<State>(node).ProposeAsync(new Store(value))));
        Assert.All(cluster.Nodes, node => Assert.Empty(cluster[node].Status.Alarms));
    }

    /// <summary>Uses a real node with a disk, a remote client, a web server at each, and the tool.</summary>
    public async Task RunAsync(string data)
    {
        await using (var node = await StartNodeAsync(data))
        {
            await using var web = await StartAsync(ports[2], services => services
                .AddRaftClient(options => (options.Cluster, options.Addresses) = ("values", [$"127.0.0.1:{ports[0]}"]))
                .AddStateMachine(machine));
            await VisitAsync(node, "local");
            await VisitAsync(web, "remote");
            Expect("outbox", await courier.Received.Task);

            // The first status compiles much code. On a busy machine that takes longer than the tool waits for a node.
            using var http = new HttpClient();
            await http.GetStringAsync(new Uri($"{node.Urls.Single()}/raft"));
            var shown = await RunToolAsync("state", "--url", node.Urls.Single());
            Expect("rxraft state", Read<State>(Encoding.UTF8.GetBytes(shown)).Stored!.Value);
        }

        var log = await RunToolAsync("log", "--json", "--from", "1", "--data", data);
        var rows = log.Trim().Split('\n').Select(row => JsonElement.Parse(row));
        var logged = rows.First(row => row.TryGetProperty("bytes", out _)).GetProperty("bytes").GetBytesFromBase64();
        Expect("rxraft log", ((Store)Read<ICommand<State>>(logged)).Value);

        foreach (var source in new[] { "log", "snapshot" })
        {
            await using var restarted = await StartNodeAsync(data);
            var client = restarted.Services.GetRequiredService<IRaftClient<State>>();
            Expect($"state from the {source}", (await client.ReadStateAsync()).Stored!.Value);
            Expect($"result from the {source}", await client.ProposeAsync(new Store(value), "local"));
            await restarted.Services.GetRequiredService<RaftOperations>().TakeSnapshotAsync();
            Assert.Empty(restarted.Services.GetRequiredService<IRaftNode>().Status.Alarms);
        }
    }

    private async Task VisitAsync(WebApplication app, string side)
    {
        var client = app.Services.GetRequiredService<IRaftClient<State>>();
        await client.ReadStateAsync();
        var start = (await client.ObserveFeed().FirstAsync()).Position;

        Expect($"{side} result", await client.ProposeAsync(new Store(value), side));
        Expect($"{side} state", (await client.ReadStateAsync()).Stored!.Value);
        Expect($"{side} answer", await client.ReadAsync(machine.Answer));
        Expect($"{side} stale answer", (await client.ReadStaleAsync(machine.Answer)).Result);
        Expect($"{side} observed answer", await client.Observe(machine.Answer).FirstAsync());
        ExpectText($"{side} argument", await client.ReadAsync(machine.Argument.For(value)));
        ExpectText($"{side} observed argument", await client.Observe(machine.Argument.For(value)).FirstAsync());
        var reset = await client.ObserveFeed(machine.Filter.For(value)).OfType<FeedItem<State>.Reset>().FirstAsync();
        ExpectText($"{side} filter", reset.State.Note);

        var applied = client.ObserveFeed(start).OfType<FeedItem<State>.Applied>();
        var stored = await applied.FirstAsync(item => item.Command is Store);
        Expect($"{side} command in the feed", ((Store)stored.Command).Value);
        Expect($"{side} result in the feed", (T)stored.Result!);
        Expect($"{side} timer", (await applied.Select(item => item.Command).OfType<Fire>().FirstAsync()).Value);

        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await using var response = await browser.GetStreamAsync($"{app.Urls.Single()}/events");
        await using var events = SseParser.Create(response).EnumerateAsync().GetAsyncEnumerator();
        Expect($"{side} reset in a browser", (await ReadEventAsync<Box>("reset")).Value);
        await client.ProposeAsync(new Store(value));
        Expect($"{side} result in a browser", await ReadEventAsync<T>("applied"));

        async Task<TData> ReadEventAsync<TData>(string name)
        {
            do Assert.True(await events.MoveNextAsync());
            while (events.Current.EventType != name);
            var web = new JsonSerializerOptions(JsonSerializerOptions.Web).AddConvertersOf(machine);
            return JsonSerializer.Deserialize<TData>(events.Current.Data, web)!;
        }
    }

    private TValue Read<TValue>(byte[] bytes) =>
        new SystemTextJsonSerializer<TValue>(new JsonSerializerOptions(given).AddConvertersOf(machine)).Deserialize(bytes);

    private void Expect(string place, T arrived) => ExpectText(place, show(arrived));

    private void ExpectText(string place, string arrived) => Assert.Equal($"{place}: {show(value)}", $"{place}: {arrived}");

    private void Complete(RaftBuilder raft) => raft
        .AddStateMachine(machine, own => own.AddOutbox<T, Handler>(state => state.Unsent, key => new MarkSent(key)))
        .ServeClients()
        .Services.AddSingleton(courier);

    private Task<WebApplication> StartNodeAsync(string data) => StartAsync(ports[1], services => Complete(services.AddRaft(
        options =>
        {
            (options.Cluster, options.Id, options.DataDirectory, options.Listen) = ("values", 1, data, $"127.0.0.1:{ports[0]}");
            options.Peers["1"] = options.Listen;
            options.Protocol = ProtocolOptions.Paper;       // for short elections
        })));

    private static async Task<WebApplication> StartAsync(int port, Action<IServiceCollection> addRaft)
    {
        var builder = WebApplication.CreateSlimBuilder([$"--Urls=http://127.0.0.1:{port}", "--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.ClearProviders();
        builder.Services.AddAuthorizationBuilder().AddPolicy("all", policy => policy.RequireAssertion(_ => true));
        addRaft(builder.Services);

        var app = builder.Build();
        if (app.Services.GetService<RaftOperations>() is not null) app.MapRaft(new() { OperatorPolicy = "all", DataPolicy = "all" });
        app.MapRaftFeed<State>("/events", (state, _) => state.Stored, (item, _) => item.Command is Store ? item.Result : null);
        await app.StartAsync();
        return app;
    }

    private static async Task<string> RunToolAsync(params string[] args)
    {
        using StringWriter output = new(), errors = new();
        Assert.True(await Tool.Program.RunAsync(args, output, errors) == 0, $"{errors}");
        return $"{output}";
    }

    private sealed record Box(T Value);

    private sealed record State(Box? Stored, bool IsDue, Outbox<T> Unsent, string Note);

    [RaftCommand("store")]
    private sealed record Store(T Value) : ICommand<State, T>
    {
        public (State, T) Apply(State state, ApplyContext context) => (state with { Stored = new(Value), IsDue = true }, Value);
    }

    [RaftCommand("fire")]
    private sealed record Fire(T Value) : ICommand<State, bool>
    {
        public (State, bool) Apply(State state, ApplyContext context) =>
            (state with { IsDue = false, Unsent = state.Unsent.Add(Value, context) }, true);
    }

    [RaftCommand("mark-sent")]
    private sealed record MarkSent(string Key) : ICommand<State, bool>
    {
        public (State, bool) Apply(State state, ApplyContext context) => (state with { Unsent = state.Unsent.Remove(Key) }, true);
    }

    [JsonDerivedType(typeof(SoldOut), "sold-out")]
    private sealed class Machine(JsonSerializerOptions? json, bool isMutable, Func<T, string> show)
        : RaftStateMachine<State>(json, [typeof(Store), typeof(Fire), typeof(MarkSent)])
    {
        public RaftQuery<State, T, string> Argument { get; } = new("argument", (_, sent) => show(sent));

        public RaftQuery<State, T> Answer { get; } = new("answer", state => state.Stored!.Value);

        public FeedFilter<State, T> Filter { get; } = new("filter", (state, sent) => state with { Note = show(sent) }, (_, _, _) => true);

        public override IEnumerable<RaftQuery> Queries => [Argument, Answer, Filter];

        public override State InitialState => new(Stored: null, IsDue: false, new("values"), Note: "");

        public override bool AllowsMutableTypes => isMutable;

        public override RaftTimer<State>? GetNextTimer(State state) =>
            state.IsDue ? At(TimeSpan.Zero, new Fire(state.Stored!.Value)) : null;
    }

    private sealed class Courier
    {
        public TaskCompletionSource<T> Received { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Handler(Courier courier) : IOutboxHandler<T>
    {
        public Task HandleAsync(OutboxItem<T> item, WorkContext context, CancellationToken cancellationToken) =>
            Task.FromResult(courier.Received.TrySetResult(item.Value));
    }
}
