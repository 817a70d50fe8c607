using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Linq;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Tool;

/// <summary>The commands <c>rxraft query</c> and <c>rxraft feed</c>.</summary>
public sealed class ReadCommandTests : IAsyncDisposable
{
    private Shops Cluster { get; set; } = null!;

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    [Fact]
    public async Task Query_takes_a_text_a_number_or_JSON()
    {
        await StartAsync();
        await AddAsync(("ada", 2), ("42", 3));

        Assert.Equal(["2"], (await RunAsync("query", "count", "ada")).Lines);
        Assert.Equal(["2"], (await RunAsync("query", "count", "\"ada\"")).Lines);
        Assert.Equal(["3"], (await RunAsync("query", "count", "42")).Lines);
        Assert.Equal(["42"], (await RunAsync("query", "above", """{"Count":2}""")).ReadJson<string[]>());
        Assert.Equal(["5"], (await RunAsync("query", "total")).Lines);
    }

    [Fact]
    public async Task Wrong_query_gets_one_line_that_says_what_to_do()
    {
        await StartAsync();

        (await RunAsync("query", "cuont")).Fails(ExitCode.Usage, "The queries are: above, count, hour, plus, span, total");
        (await RunAsync("query", "count")).Fails(ExitCode.Usage, "needs an argument");
        (await RunAsync("query", "total", "1")).Fails(ExitCode.Usage, "has no argument");
        (await RunAsync("query", "above", "{")).Fails(ExitCode.Usage, "cannot read the argument");
        (await RunAsync("query", "plus", "7")).Fails(ExitCode.Usage, "has a serializer of its own");     // it would be read as 0x37
        (await RunAsync("query", "count", "nobody")).Fails(ExitCode.Refused, "the query 'count' has failed");
        (await RunAsync("feed", "--state-machine", "locks")).Fails(ExitCode.Refused, "has no state machine 'locks'");
    }

    [Fact]
    public async Task Instant_in_a_query_needs_its_zone()
    {
        const string Time = "2027-03-01T03:00:00";
        await StartAsync();
        await AddAsync((Time, 2));

        (await RunAsync("query", "hour", Time)).Fails(ExitCode.Usage, $"has no zone: write {Time}Z");
        (await RunAsync("query", "hour", "2027-03-01")).Fails(ExitCode.Usage, "write 2027-03-01T00:00:00Z");
        (await RunAsync("query", "span", $$"""{"Item1":"{{Time}}","Item2":"{{Time}}"}""")).Fails(ExitCode.Usage, "has no zone");
        Assert.Equal(["3"], (await RunAsync("query", "hour", $"{Time}Z")).Lines);
        Assert.Equal(["1"], (await RunAsync("query", "hour", $"{Time}+02:00")).Lines);
        Assert.Equal(["1"], (await RunAsync("query", "span", $$"""{"Item1":"{{Time}}","Item2":"{{Time}}-01:00"}""")).Lines);
        Assert.Equal(["2"], (await RunAsync("query", "count", Time)).Lines);
    }

    [Fact]
    public async Task Feed_prints_whole_commands_with_time_and_result()
    {
        var (name, start) = (new string('x', 500) + "+Müller", DateTimeOffset.UtcNow.AddSeconds(-1));
        await StartAsync();
        await AddAsync((name, 2), ("bob", 1), (name, 3));

        var run = await RunAsync("feed", "--search", "+MÜLLER", "--json");

        var lines = run.Lines.Select(line => JsonNode.Parse(line)!).ToList();
        Assert.Equal(
            [("add", name, 2), ("add", name, 5)],
            lines.Select(line => ((string)line["name"]!, (string)line["command"]!["Cart"]!, (int)line["result"]!)));
        Assert.All(lines, line => Assert.InRange((DateTimeOffset)line["time"]!, start, DateTimeOffset.UtcNow));
        Assert.All(lines, line => Assert.Equal((ulong)line["index"]!, FeedPosition.Parse((string)line["position"]!).Index.Value));
        Assert.Contains("is complete", run.Errors, StringComparison.Ordinal);
        Assert.EndsWith($$"""add {"Cart":"{{name}}","Count":3} => 5""", Assert.Single((await RunAsync("feed", "--last", "1")).Lines));
    }

    [Fact]
    public async Task Search_finds_a_text_that_JSON_escapes()
    {
        await StartAsync();
        await AddAsync((@"shop\ada", 1), ("bob", 1));

        Assert.Single((await RunAsync("feed", "--search", @"shop\ada")).Lines);
    }

    [Fact]
    public async Task Feed_says_where_the_retained_history_begins()
    {
        await StartAsync("Limits:MaxFeedCommands=2");
        await AddAsync(("a", 1), ("b", 1), ("c", 1));

        var run = await RunAsync("feed");

        Assert.Equal(2, run.Lines.Length);
        Assert.Contains($"begins after entry {ulong.Parse(run.Lines[0].Split(' ')[0], null) - 1}.", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_in_another_format_can_be_searched_too()
    {
        await StartAsync();
        await Cluster.GetService<IRaftClient<Carts>>(S1).ProposeAsync(new Clear(7));

        Assert.EndsWith(
            """clear {"text":"Clear { Reason = 7 }","base64":"/wc="} => true""",
            Assert.Single((await RunAsync("feed", "--search", "reason = 7")).Lines));
    }

    [Fact]
    public async Task Reading_is_written_to_the_audit_log_without_its_argument()
    {
        await StartAsync();

        await RunAsync("query", "count", "secret");
        await RunAsync("feed");

        Assert.Collection(
            Cluster.GetLogRecords().Where(record => record.Category == "RxRaft.Audit").Select(record => record.Message),
            line => Assert.EndsWith("GET /raft/query count: download started", line),
            line => Assert.EndsWith("GET /raft/feed: download started", line));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Followers_continue_at_another_node_without_a_gap_or_a_repetition()
    {
        await (Cluster = new(count: 3)).StartAll();
        await AddAsync(("ada", 1));
        using var interrupt = new CancellationTokenSource();
        using Screen feed = new(), query = new(), errors = new();
        Task<int>[] runs = [Follow(feed, "feed"), Follow(query, "query", "count", "ada")];

        // Each node is stopped once, so also the one that they read from.
        foreach (var (number, id) in Cluster.Ids.Index())
        {
            await WaitUntil(() => feed.Lines.Count > number && query.Lines.Count > number);
            await Cluster.Stop(id);
            await Cluster.GetService<IRaftClient<Carts>>(Cluster.Ids.First(other => other != id)).ProposeAsync(new Add("ada", 1));
            await Cluster.Start(id);
        }

        await WaitUntil(() => feed.Lines.Count > 3 && query.Lines.Count > 3);
        await interrupt.CancelAsync();

        Assert.All(await Task.WhenAll(runs), code => Assert.Equal((int)ExitCode.Interrupted, code));
        Assert.Equal(["1", "2", "3", "4"], feed.Lines.Select(line => line.Split("=> ")[1]));
        Assert.Equal(["1", "2", "3", "4"], query.Lines);
        Assert.Contains(errors.Lines, line => line.StartsWith("Continuing at", StringComparison.Ordinal));

        Task<int> Follow(Screen output, params string[] args) =>
            Program.RunAsync([.. args, "--follow", "--url", Cluster.Urls], output, errors, interrupt.Token);
    }

    private Task StartAsync(params string[] options) => (Cluster = new(count: 1)).StartAll(options);

    private Task<ToolRun> RunAsync(params string[] args) => ToolRun.Run([.. args, "--url", Cluster.Urls]);

    private async Task AddAsync(params (string Cart, int Count)[] items)
    {
        foreach (var (cart, count) in items) await Cluster.GetService<IRaftClient<Carts>>(S1).ProposeAsync(new Add(cart, count));
    }

    private sealed record Carts(ImmutableSortedDictionary<string, int> Counts);

    private sealed record Threshold(int Count);

    [RaftCommand("add")]
    private sealed record Add(string Cart, int Count) : ICommand<Carts, int>
    {
        public (Carts, int) Apply(Carts carts, ApplyContext context)
        {
            var count = carts.Counts.GetValueOrDefault(Cart) + Count;
            return (new(carts.Counts.SetItem(Cart, count)), count);
        }
    }

    [RaftCommand("clear")]
    private sealed record Clear(byte Reason) : ICommand<Carts, bool>
    {
        public (Carts, bool) Apply(Carts carts, ApplyContext context) => (new(carts.Counts.Clear()), true);
    }

    private sealed class Shop : RaftStateMachine<Carts>, ISerializer<Clear>, ISerializer<byte>
    {
        public static readonly RaftQuery<Carts, string, int> Count = new("count", (carts, cart) => carts.Counts[cart]);

        public static readonly RaftQuery<Carts, int> Total = new("total", carts => carts.Counts.Values.Sum());

        public static readonly RaftQuery<Carts, byte, int> Plus = new("plus", (carts, more) => carts.Counts.Count + more);

        public static readonly RaftQuery<Carts, Threshold, string[]> Above =
            new("above", (carts, limit) => [.. carts.Counts.Keys.Where(cart => carts.Counts[cart] > limit.Count)]);

        public static readonly RaftQuery<Carts, DateTimeOffset, int> Hour = new("hour", (_, time) => time.UtcDateTime.Hour);

        public static readonly RaftQuery<Carts, (DateTime Local, DateTimeOffset? End), int> Span =
            new("span", (_, span) => span.End!.Value.UtcDateTime.Hour - span.Local.Hour);

        public override Carts InitialState => new(ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal));

        public void Serialize(Clear value, IBufferWriter<byte> writer) => writer.Write([(byte)0xFF, value.Reason]);

        public Clear Deserialize(ReadOnlyMemory<byte> bytes) => new(bytes.Span[1]);

        public void Serialize(byte value, IBufferWriter<byte> writer) => writer.Write([value]);

        byte ISerializer<byte>.Deserialize(ReadOnlyMemory<byte> bytes) => bytes.Span[0];

        protected override ISerializer<T>? CreateSerializer<T>() => this as ISerializer<T>;
    }

    private sealed class Shops : HostCluster
    {
        private readonly Seq<int> webPorts = FreePorts.GetPorts(3);

        public Shops(int count) : base(count) => (IsDurable, Options["MinElectionTimeout"]) = (true, "00:00:00.3");

        public string Urls => string.Join(',', Ids.Select(GetUrl));

        public override string[] GetNodeArguments(NodeId id, params string[] options) =>
            [$"Urls={GetUrl(id)}", "hostBuilder:reloadConfigOnChange=false", .. base.GetNodeArguments(id, options)];

        protected override IHost CreateHost(string[] arguments)
        {
            var builder = WebApplication.CreateSlimBuilder(arguments);
            builder.Logging.ClearProviders().AddFakeLogging().AddFilter("RxRaft.Audit", LogLevel.Information);
            builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Shop());
            builder.Services.AddAuthorizationBuilder().AddPolicy("all", policy => policy.RequireAssertion(_ => true));
            var app = builder.Build();
            app.MapRaft(new() { OperatorPolicy = "all" });
            return app;
        }

        private string GetUrl(NodeId id) => $"http://127.0.0.1:{webPorts[(int)id.Value - 1]}";
    }

    private sealed class Screen : TextWriter
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public override Encoding Encoding => Encoding.UTF8;

        public override void WriteLine(string? value) => Lines.Enqueue(value ?? "");
    }
}
