using System.Collections.Concurrent;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Hosting;
using Item = RxRaft.FeedItem<LanguageExt.Arr<string>>;
using ListClient = RxRaft.TestSupport.PlainClient<LanguageExt.Arr<string>, string, int>;

namespace RxRaft.Client;

/// <summary>The rules of IRaftClient, as a service gets it after AddRaft and after AddRaftClient.</summary>
public abstract class ClientContract : IDisposable
{
    private static readonly RaftQuery<Arr<string>, int> Count = new("count", lines => lines.Count);
    private static readonly RaftQuery<Arr<string>, double> Unserializable = new("ratio", _ => double.NaN);
    private static readonly RaftQuery<Arr<string>, int> Faulty = new("faulty", _ => throw new FormatException("out of paper"));
    private static readonly RaftQuery<Arr<string>, char, string[]> Find =
        new("find", (lines, first) => [.. lines.Filter(line => line[0] == first)]);
    private static readonly FeedFilter<Arr<string>, char> Part =
        new("part", (lines, first) => lines.Filter(line => line[0] == first), (command, _, first) => GetLine(command)[0] == first);

    private readonly IHost node;
    private readonly IHost application;
    private readonly ListClient client;

    protected ClientContract(bool isRemote)
    {
        var address = $"{FreePorts.GetEndPoint()}";
        (string, string?)[] both = [("Cluster", "test"), ("RequestTimeout", $"{MaxWait}")];
        var nodeSection = TestOptions.CreateSection(
            [.. both, ("Id", "1"), ("Listen", address), ("Peers:1", address), ("AllowInMemoryStorage", "true")]);
        var clientSection = TestOptions.CreateSection([.. both, ("Addresses:0", address)]);
        var machine = new ListStateMachine { GivenQueries = [Count, Unserializable, Faulty, Find, Part] };
        node = CreateHost(services => services.AddRaft(nodeSection).AddStateMachine(machine).ServeClients());
        application = isRemote ? CreateHost(services => services.AddRaftClient(clientSection).AddStateMachine(machine)) : node;
        client = application.Services.Resolve<ListClient>();
    }

    public void Dispose()
    {
        application.Dispose();
        node.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Reads_contain_the_completed_commands()
    {
        await Start("a1", "b1");

        Assert.Equal(Array("a1", "b1"), await client.ReadStateAsync());
        Assert.Equal(2, await client.ReadAsync(Count, CancellationToken.None));
        Assert.Equal(2, (await client.Client.ReadStaleAsync(Count)).Result);
        Assert.Equal(Array("a1", "b1"), (await client.Client.ReadStaleStateAsync()).State);
        Assert.Equal(["b1"], await client.ReadAsync(Find.For('b')));
    }

    [Fact]
    public async Task Command_with_a_known_key_is_not_applied_again()
    {
        await Start();

        Assert.Equal((1, 1), (await client.ProposeAsync("a", "key"), await client.ProposeAsync("a", "key")));
    }

    [Fact]
    public async Task Calls_before_the_start_of_the_node_wait_for_it()
    {
        using var hot = new Subject<string>();
        Task[] calls =
        [
            client.ProposeAsync("a"), client.ProposeInOrder(hot).ToTask(), client.Client.ReadStaleAsync(Count),
            client.Client.ForgetStreamAsync("file"), client.Observe(Count).FirstAsync(count => count == 2).ToTask(),
            client.Client.ReadFeedAsync().FirstAsync().AsTask(),
        ];
        hot.OnNext("b");
        hot.OnCompleted();

        await Start();

        await Task.WhenAll(calls).WaitAsync(MaxWait);
        Assert.Equal(["a", "b"], (await client.ReadStateAsync()).Order());
    }

    [Fact]
    public async Task Observables_from_before_the_start_apply_one_command_and_can_be_waited_for()
    {
        var (command, counts, shown) = (client.Propose("a"), client.Observe(Count), -1);
        using var subscription = counts.Subscribe(count => shown = count);
        var early = command.ToTask();

        await Start();
        await Task.WhenAll(early, command.ToTask()).WaitAsync(MaxWait);
        await counts.WaitUntilCurrentAsync();

        Assert.Equal(1, shown);
    }

    [Fact]
    public async Task Named_stream_continues_in_order_until_it_is_forgotten()
    {
        await Start();

        await client.ProposeResumable("file", count => Observable.Range((int)count, 2).Select(n => $"{n}")).Timeout(MaxWait).ToTask();
        await client.ProposeResumable("file", count => AsyncEnumerable.Range(0, 3).Skip((int)count).Select(n => $"{n}")).ToListAsync();
        await client.Client.ForgetStreamAsync("file");
        await client.ProposeResumable("file", count => AsyncEnumerable.Repeat($"{count}", 1)).ToListAsync();

        Assert.Equal(Array("0", "1", "2", "0"), await client.ReadStateAsync());
    }

    [Fact]
    public async Task Latest_state_begins_with_the_current_one_and_never_goes_back()
    {
        await Start("a", "b");
        var counts = await Record(client.States.Select(latest => latest.Count));

        await client.ProposeInOrder(AsyncEnumerable.Repeat("c", 48)).ToListAsync();
        await WaitUntil(() => counts.Contains(50));

        Assert.Equal(2, counts.First());
        Assert.Equal(counts.Order(), counts);
    }

    [Fact]
    public async Task Result_that_has_not_changed_is_not_repeated()
    {
        await Start("a1");
        var results = await Record(client.Observe(Find.For('a')).Select(latest => string.Concat(latest)));
        var counts = await Record(client.Observe(Count));

        await client.ProposeAsync("b1");
        await WaitUntil(() => counts.Contains(2));
        await client.ProposeAsync("a2");
        await WaitUntil(() => results.Contains("a1a2"));

        Assert.Equal(["a1", "a1a2"], results);
    }

    [Fact]
    public async Task Feed_has_the_state_and_then_every_command_that_its_filter_includes()
    {
        await Start("a1", "b1");
        var all = await Record(client.ObserveFeed().Where(item => item is not Item.CaughtUp));
        var part = await Record(client.Client.ObserveFeed(Part.For('a')).Where(item => item is not Item.CaughtUp));

        await client.ProposeAsync("b2");
        await client.ProposeAsync("a2");
        await WaitUntil(() => all.Count >= 3 && part.Count >= 2);

        Assert.Equal(["a1b1", "b2", "a2"], all.Select(Describe));
        Assert.Equal(["a1", "a2"], part.Select(Describe));
        Assert.Equal("a2", Describe(await client.Client.ReadFeedAsync(Part.For('a'), after: all.First().Position).FirstAsync()));

        static string Describe(Item item) =>
            item is Item.Reset reset ? string.Concat(reset.State.ToArray()) : GetLine(((Item.Applied)item).Command);
    }

    [Fact]
    public async Task Query_or_filter_that_the_node_does_not_offer_is_rejected()
    {
        await Start();
        var query = new RaftQuery<Arr<string>, int>("other", _ => 0);
        var filter = new FeedFilter<Arr<string>, int>("other", (lines, _) => lines, (_, _, _) => true);

        await AssertRejected(
            RejectionCause.InvalidRequest, "has no query 'other': make it a public static member of the state machine",
            client.ReadAsync(query), client.Client.ReadStaleAsync(query), client.Observe(query).ToTask(),
            client.Client.ObserveFeed(filter.For(0)).ToTask(), client.Client.ReadFeedAsync(filter.For(0)).FirstAsync().AsTask());
    }

    [Fact]
    public async Task Query_that_throws_or_whose_result_cannot_be_serialized_fails()
    {
        await Start();

        await AssertRejected(RejectionCause.QueryFailed, "out of paper", client.ReadAsync(Faulty), client.Observe(Faulty).ToTask());
        await AssertRejected(RejectionCause.QueryFailed, "the query 'ratio' has failed", client.ReadAsync(Unserializable));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Disposal_completes_observations_and_ends_requests(bool hasStarted)
    {
        Task[] ends =
            [client.States.Count().ToTask(), client.ObserveFeed().Count().ToTask(), client.Client.ReadFeedAsync().CountAsync().AsTask()];
        if (hasStarted) await Start("a");

        await ((IAsyncDisposable)application).DisposeAsync();

        await Task.WhenAll(ends).WaitAsync(MaxWait);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.ProposeAsync("b"));
    }

    internal static IHost CreateHost(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        add(builder.Services);
        return builder.Build();
    }

    private static string GetLine(ICommand<Arr<string>> command) => ((Plain<string>)command).Value;

    /// <summary>Waits for the first value. The result grows with later ones.</summary>
    private static async Task<ConcurrentQueue<T>> Record<T>(IObservable<T> source)
    {
        var values = new ConcurrentQueue<T>();
        source.Subscribe(values.Enqueue);
        await WaitUntil(() => !values.IsEmpty);
        return values;
    }

    private static async Task AssertRejected(RejectionCause cause, string text, params Task[] calls)
    {
        foreach (var call in calls)
        {
            var failure = await Assert.ThrowsAsync<RaftRequestException>(() => call.WaitAsync(MaxWait));
            Assert.Equal(cause, failure.Cause);
            Assert.Contains(text, failure.Message, StringComparison.Ordinal);
        }
    }

    private async Task Start(params string[] commands)
    {
        await node.StartAsync();
        foreach (var command in commands) await client.ProposeAsync(command);
    }
}

public sealed class NodeClientContractTests() : ClientContract(isRemote: false);

[Trait(Category.Name, Category.Integration)]
public sealed class RemoteClientContractTests() : ClientContract(isRemote: true);
