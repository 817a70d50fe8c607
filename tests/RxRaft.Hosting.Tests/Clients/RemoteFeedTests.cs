using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using Item = RxRaft.FeedItem<System.Collections.Immutable.ImmutableList<string>>;

namespace RxRaft.Client;

[Trait(Category.Name, Category.Integration)]
public sealed class RemoteFeedTests
{
    private static readonly NodeId S1 = new(1);

    private static readonly FeedFilter<ImmutableList<string>, string> StartingWith = new(
        "starting with", (lines, prefix) => lines.FindAll(line => line.StartsWith(prefix, StringComparison.Ordinal)),
        (command, _, prefix) => GetLine(command).StartsWith(prefix, StringComparison.Ordinal));

    [Fact]
    public async Task Subscription_moves_between_nodes_without_losing_or_repeating_a_command()
    {
        await using var cluster = Start(new(3));
        var client = cluster.Connect(new Lines());
        var items = await SubscribeAsync(client.ObserveFeed());
        using var stop = new CancellationTokenSource();
        var callers = Task.WhenAll(Enumerable.Range(0, 8).Select(caller => Task.Run(async () =>
        {
            for (var i = 0; !stop.IsCancellationRequested; i++) await client.ProposeAsync($"{caller}.{i}");
        })));

        for (var round = 0; round < 2; round++)
        {
            var count = items.Count;
            await WaitUntil(() => items.Count > count + 100);
            var leader = await cluster.WaitForLeader();
            await cluster.Stop(leader);
            cluster.Start(leader, new Lines());
        }

        await stop.CancelAsync();
        await callers;
        await client.ProposeAsync("last");
        await WaitUntil(() => GetCommands(items).LastOrDefault() == "last");
        Assert.Equal(await client.ReadStateAsync(), GetCommands(items));
        Assert.Single(items.OfType<Item.Reset>());
    }

    [Fact]
    public async Task Client_tries_the_other_nodes_before_it_accepts_a_reset()
    {
        // Only the last node to start keeps enough commands. The client knows only the leader, which is another one.
        var started = 0;
        await using var cluster = Start(new(3) { ConfigureNode = settings => ++started == 3 ? settings : KeepTwo(settings) });
        var leader = await cluster.WaitForLeader();
        while (leader != S1)
        {
            await cluster[leader].Operators.TryTransferLeadership(S1);
            leader = await cluster.WaitForLeader();
        }

        var writer = cluster.Connect(new Lines());
        var start = (await writer.ObserveFeed().FirstAsync()).Position;
        foreach (var line in "abcd") await writer.ProposeAsync($"{line}");

        var client = cluster.Connect(new Lines(), options => options with { Addresses = [$"{cluster.Addresses[S1]}"] });

        Assert.Equal(["a", "b", "c", "d"], GetCommands(await ReadUntilCaughtUpAsync(client.ObserveFeed(start, allowReset: false))));
    }

    [Fact]
    public async Task Position_that_no_node_has_gets_a_reset_or_an_error()
    {
        await using var cluster = Start(new(1) { ConfigureNode = KeepTwo });
        var client = cluster.Connect(new Lines());
        var start = (await client.ObserveFeed().FirstAsync()).Position;
        foreach (var line in "abc") await client.ProposeAsync($"{line}");

        var reset = Assert.IsType<Item.Reset>(await client.ObserveFeed(start).FirstAsync());

        Assert.Equal((ResetCause.TooOld, 3), (reset.Cause, reset.State.Count));
        await AssertRejectedAsync(RejectionCause.ResetRequired, client.ObserveFeed(start, allowReset: false));
    }

    [Fact]
    public async Task Subscriber_is_reset_when_the_cluster_has_lost_its_data()
    {
        await using var cluster = Start(new(1));
        var client = cluster.Connect(new Lines());
        await client.ProposeAsync("old");
        var items = await SubscribeAsync(client.ObserveFeed());

        await cluster.StopAndRestoreEmptyBackup(S1);
        cluster.Start(S1, new Lines());

        await WaitUntil(() => items.OfType<Item.Reset>().Count() == 2);
        var resets = items.OfType<Item.Reset>().Select(reset => (reset.Cause, reset.State.Count));
        Assert.Equal([(ResetCause.Start, 1), (ResetCause.OtherHistory, 0)], resets);
    }

    [Fact]
    public async Task State_larger_than_a_frame_arrives_as_one_item()
    {
        await using var cluster = Start(new(1));
        var client = cluster.Connect(new Lines());
        var lines = Enumerable.Range(0, 6).Select(i => new string((char)('a' + i), 900_000)).ToList();
        foreach (var line in lines) await client.ProposeAsync(line);

        // Together they exceed what a connection serializes ahead.
        var resets = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => client.ObserveFeed().FirstAsync().ToTask()))
            .WaitAsync(MaxWait);

        Assert.All(resets, reset => Assert.True(lines.SequenceEqual(Assert.IsType<Item.Reset>(reset).State)));
    }

    [Fact]
    public async Task Message_that_is_cut_between_two_fragments_is_sent_again_as_a_whole()
    {
        using var mayContinue = new ManualResetEventSlim();
        var calls = 0;
        var blocking = new FeedFilter<ImmutableList<string>, int>(
            "blocking", (lines, _) => Interlocked.Increment(ref calls) > 1 || mayContinue.Wait(MaxWait) ? lines : [], (_, _, _) => true);
        await using var cluster = new ServingCluster(1);
        cluster.Start(S1, new Lines { GivenQueries = [blocking] });
        var client = cluster.Connect(new Lines());
        await client.ProposeAsync("a");
        var items = ReadUntilCaughtUpAsync(client.Client.ObserveFeed(blocking.For(0)));
        await WaitUntil(() => Volatile.Read(ref calls) == 1);       // the first fragment has been sent

        await cluster.Stop(S1);
        cluster.Start(S1, new Lines { GivenQueries = [blocking] });

        var replayed = await items;
        mayContinue.Set();
        Assert.Equal(["a"], Assert.Single(replayed.OfType<Item.Reset>()).State.Concat(GetCommands(replayed)));
    }

    [Fact]
    public async Task Result_that_cannot_be_serialized_is_marked_as_missing()
    {
        await using var cluster = Start(new(1));
        var client = cluster.Connect(new Lines());
        var start = (await client.ObserveFeed().FirstAsync()).Position;
        await Assert.ThrowsAsync<ResultLostException>(() => client.ProposeAsync(""));
        await client.ProposeAsync("a");

        var applied = (await ReadUntilCaughtUpAsync(client.ObserveFeed(start))).OfType<Item.Applied>().ToList();

        Assert.Equal([("", false), ("a", true)], applied.Select(item => (GetLine(item.Command), item.HasResult)));
        Assert.Throws<ResultLostException>(() => applied[0].Result);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Filter_that_skips_commands_for_longer_than_the_silence_timeout_catches_up()
    {
        using var never = new ManualResetEventSlim();
        var slow = new FeedFilter<ImmutableList<string>, int>(
            "slow", (lines, _) => lines, (command, _, _) => never.Wait(TimeSpan.FromMilliseconds(50)) || GetLine(command) == "last");
        await using var cluster = new ServingCluster(1);
        cluster.Start(S1, new Lines { GivenQueries = [slow] });
        var client = cluster.Connect(new Lines(), options => options with { SilenceTimeout = TimeSpan.FromMilliseconds(500) });
        var start = (await client.ObserveFeed().FirstAsync()).Position;
        for (var i = 0; i < 40; i++) await client.ProposeAsync("skipped");
        await client.ProposeAsync("last");

        Assert.Equal(["last"], GetCommands(await ReadUntilCaughtUpAsync(client.Client.ObserveFeed(slow.For(0), start))));
    }

    [Fact]
    public async Task Observers_that_block_hold_no_thread_of_the_pool_and_delay_no_other_observer()
    {
        using var mayContinue = new ManualResetEventSlim();
        await using var cluster = Start(new(1));
        var client = cluster.Connect(new Lines());
        var isOnPool = new ConcurrentQueue<bool>();
        for (var i = 0; i < 10; i++)
            client.ObserveFeed().Take(1).Subscribe(_ =>
            {
                isOnPool.Enqueue(Thread.CurrentThread.IsThreadPoolThread);
                mayContinue.Wait(MaxWait);
            });

        await WaitUntil(() => isOnPool.Count == 10).WaitAsync(MaxWait / 2);

        mayContinue.Set();
        Assert.DoesNotContain(true, isOnPool);
    }

    [Fact]
    public async Task Commands_of_any_size_arrive_with_their_results_and_positions()
    {
        await using var cluster = Start(new(1));
        var client = cluster.Connect(new Lines());
        var start = (await client.ObserveFeed().FirstAsync()).Position;
        var lines = new[] { 1, 30_000, 30_000, 30_000, 900_000, 2 }.Select((length, i) => new string((char)('a' + i), length)).ToList();
        foreach (var line in lines) await client.ProposeAsync(line);

        var applied = (await ReadUntilCaughtUpAsync(client.ObserveFeed(start))).OfType<Item.Applied>().ToList();

        Assert.True(lines.SequenceEqual(GetCommands(applied)));
        Assert.Equal([1, 2, 3, 4, 5, 6], applied.Select(item => (double)item.Result!));
        Assert.True(lines[2..].SequenceEqual(GetCommands(await ReadUntilCaughtUpAsync(client.ObserveFeed(applied[1].Position)))));
    }

    [Fact]
    public async Task Command_and_result_that_together_exceed_a_frame_arrive_while_another_subscription_is_served()
    {
        await using var cluster = new ServingCluster(1);
        cluster.Start(S1, new Echo());
        var client = cluster.Connect(new Echo());
        var start = (await client.ObserveFeed().FirstAsync()).Position;
        await client.ProposeAsync(new('a', 900_000));
        var middle = (await client.ObserveFeed().FirstAsync()).Position;
        foreach (var letter in "bcd") await client.ProposeAsync(new(letter, 900_000));

        var letters = await Task.WhenAll(ReadAsync(start, count: 3), ReadAsync(middle, count: 3)).WaitAsync(MaxWait);

        Assert.Equal(["abc", "bcd"], letters);

        Task<string> ReadAsync(FeedPosition after, int count) =>
            client.ObserveFeed(after).OfType<FeedItem<int>.Applied>()
            .Take(count).Aggregate("", (read, item) => read + GetLetter(GetLine(item.Command), item.Result)).ToTask();

        static char GetLetter(string line, object? result) => Echo.Repeat(line).Equals(result) ? line[0] : '?';
    }

    [Fact]
    public async Task Filter_that_is_unknown_or_throws_fails_its_subscription()
    {
        await using var cluster = Start(new(1));
        var client = cluster.Connect(new Lines());
        var start = (await client.ObserveFeed().FirstAsync()).Position;
        await client.ProposeAsync("a");
        var unknown = new FeedFilter<ImmutableList<string>, int>("unknown", (lines, _) => lines, (_, _, _) => true);

        await AssertRejectedAsync(RejectionCause.InvalidRequest, client.Client.ObserveFeed(unknown.For(0)));
        await AssertRejectedAsync(RejectionCause.QueryFailed, client.Client.ObserveFeed(StartingWith.For(null!)));
        await AssertRejectedAsync(RejectionCause.QueryFailed, client.Client.ObserveFeed(StartingWith.For(null!), start));
    }

    [Fact]
    public async Task Subscriber_that_does_not_read_gets_a_few_messages_and_delays_nobody()
    {
        var filtered = 0;
        var counting = new FeedFilter<ImmutableList<string>, int>(
            "counting", (lines, _) => lines, (_, _, _) => Interlocked.Increment(ref filtered) > 0);
        await using var cluster = new ServingCluster(1);
        cluster.Start(S1, new Lines { GivenQueries = [counting] });
        var client = cluster.Connect(new Lines());
        await using var slow = client.Client.ReadFeedAsync(counting.For(0)).GetAsyncEnumerator();
        await slow.MoveNextAsync();
        var fast = await SubscribeAsync(client.ObserveFeed());

        for (var i = 0; i < 30; i++) await client.ProposeAsync(new('x', 40_000));       // one message each
        await WaitUntil(() => GetCommands(fast).Count() == 30);

        Assert.InRange(Volatile.Read(ref filtered), 0, 8);
        var results = new List<double>();
        while (results.Count < 30 && await slow.MoveNextAsync())
            if (slow.Current is Item.Applied applied) results.Add((double)applied.Result!);
        Assert.Equal(Enumerable.Range(1, 30).Select(count => (double)count), results);
    }

    [Fact]
    public async Task Observation_and_filter_that_block_delay_neither_commands_nor_reads()
    {
        using var mayContinue = new ManualResetEventSlim();
        using var blocked = new CountdownEvent(2);
        var query = new RaftQuery<ImmutableList<string>, bool, int>("count", (lines, blocks) => !blocks || Block() ? lines.Count : 0);
        var filter = new FeedFilter<ImmutableList<string>, int>("all", (lines, _) => lines, (_, _, _) => Block());
        await using var cluster = new ServingCluster(1);
        cluster.Start(S1, new Lines { GivenQueries = [query, filter] });
        var client = cluster.Connect(new Lines(), options => options with { RequestTimeout = MaxWait / 4 });
        await client.ProposeAsync("a");
        using var observation = client.Observe(query.For(true)).Subscribe(_ => { });
        await SubscribeAsync(client.Client.ObserveFeed(filter.For(0)));
        await client.ProposeAsync("b");
        await WaitUntil(() => blocked.IsSet);

        Assert.Equal(3, await client.ProposeAsync("c"));
        Assert.Equal(3, await client.ReadAsync(query.For(false)));

        await client.Client.GetOwner().DisposeAsync();
        mayContinue.Set();

        bool Block()
        {
            if (!blocked.IsSet) blocked.Signal();
            return mayContinue.Wait(MaxWait);
        }
    }

    [Fact]
    public async Task Old_client_skips_new_members_and_marks_a_result_but_fails_at_a_state_that_it_cannot_read()
    {
        await using var cluster = new ServingCluster(1);
        cluster.Start(S1, new NewShop());
        var (writer, client) = (cluster.Connect(new NewShop()), cluster.Connect(new OldShop()));
        await writer.ProposeAsync(new());
        await WaitUntil(() => cluster[S1].State.CommittedMetadata.FeatureLevel == 2);
        await writer.ProposeAsync(new());
        var start = await client.ObserveFeed().FirstAsync();

        await writer.ProposeAsync(new(Note: "new"));
        await writer.ProposeAsync(new(Note: "cellar"));

        var applied = await client.ObserveFeed(start.Position)
            .OfType<FeedItem<OldShop.Stock>.Applied>().Take(2).ToList();
        Assert.Equal((3, false), (((OldShop.Stock)applied[0].Result!).Count, applied[1].HasResult));
        await AssertRejectedAsync(RejectionCause.QueryFailed, client.ObserveFeed());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rare_large_results_stay_in_memory_only_as_far_as_they_fit_into_the_window(bool hasStoppedSubscriber)
    {
        await using var cluster = new ServingCluster(1) { ConfigureNode = all => all with { Limits = new() { MaxFeedBytes = 4 << 20 } } };
        cluster.Start(S1, new Reports());
        var node = new PlainNode<int, int, string>(cluster[S1]);
        var reports = new List<WeakReference>();
        await using var subscriber = node.Client.ReadFeedAsync().GetAsyncEnumerator();
        if (hasStoppedSubscriber) await subscriber.MoveNextAsync();

        for (var i = 1; i < 310; i++)
        {
            var result = await node.ProposeAsync(i % 10 == 0 ? 500_000 : 0);
            if (result != "") reports.Add(new(result));
            if (hasStoppedSubscriber && i == 40)
                do await subscriber.MoveNextAsync(); while (subscriber.Current is not FeedItem<int>.Applied);
        }

        GC.Collect();
        Assert.InRange(reports.Count(report => report.IsAlive), 4, 6);      // the stack of a thread may still refer to an old one
    }

    [Fact]
    public async Task Large_command_is_decoded_once_at_the_node_and_once_at_a_client()
    {
        var filtered = new ConcurrentQueue<string>();
        var spy = new FeedFilter<ImmutableList<string>, int>("spy", (lines, _) => lines, (command, _, _) =>
        {
            filtered.Enqueue(GetLine(command));
            return true;
        });
        await using var cluster = new ServingCluster(1);
        cluster.Start(S1, new Lines { GivenQueries = [spy] });
        var node = new PlainNode<ImmutableList<string>, string, double>(cluster[S1]);
        var client = cluster.Connect(new Lines());
        var start = (await client.ObserveFeed().FirstAsync()).Position;
        await client.ProposeAsync(new('x', 20_000));
        await SubscribeAsync(client.ObserveFeed());     // nothing is kept for a single subscriber

        var local = await ReadCommandAsync(node.ObserveFeed(start));

        Assert.Same(local, await ReadCommandAsync(node.ObserveFeed(start)));
        var remote = await ReadCommandAsync(client.Client.ObserveFeed(spy.For(0), start));
        Assert.Same(remote, await ReadCommandAsync(client.ObserveFeed(start)));
        Assert.Same(local, filtered.First());

        static async Task<string> ReadCommandAsync(IObservable<Item> feed) => GetCommands(await ReadUntilCaughtUpAsync(feed)).Single();
    }

    [Fact]
    public async Task New_subscription_is_refused_only_when_all_nodes_are_full()
    {
        await using var cluster = Start(new(3) { ConfigureNode = all => all with { Limits = new() { MaxFeedSubscribers = 1 } } });
        var client = cluster.Connect(new Lines());
        await client.ProposeAsync("a");
        var leader = await cluster.WaitForLeader();
        var spare = cluster.Addresses.Keys.First(id => id != leader);
        foreach (var id in cluster.Addresses.Keys.Where(id => id != spare)) await SubscribeAsync(GetClient(id).ObserveFeed());

        await ReadUntilCaughtUpAsync(client.ObserveFeed());
        await WaitUntil(() => cluster[spare].Machines.Get<ImmutableList<string>>().Feed.Confirmations.SubscriberCount == 0);
        await SubscribeAsync(GetClient(spare).ObserveFeed());

        await AssertRejectedAsync(RejectionCause.TooManySubscribers, client.ObserveFeed());

        IRaftClient<ImmutableList<string>> GetClient(NodeId id) => cluster[id].GetClient<ImmutableList<string>>();
    }

    private static ProtocolOptions KeepTwo(ProtocolOptions settings) => settings with { Limits = new() { MaxFeedCommands = 2 } };

    private static ServingCluster Start(ServingCluster cluster)
    {
        foreach (var id in cluster.Addresses.Keys.Order()) cluster.Start(id, new Lines { GivenQueries = [StartingWith] });
        return cluster;
    }

    private static IEnumerable<string> GetCommands(IEnumerable<Item> items) =>
        items.OfType<Item.Applied>().Select(item => GetLine(item.Command));

    private static string GetLine(object command) => ((Plain<string>)command).Value;

    /// <summary>Returns when the first item has arrived. The subscription ends with its client.</summary>
    private static async Task<ConcurrentQueue<Item>> SubscribeAsync(IObservable<Item> feed)
    {
        var items = new ConcurrentQueue<Item>();
        feed.Subscribe(items.Enqueue);
        await WaitUntil(() => !items.IsEmpty);
        return items;
    }

    private static Task<IList<Item>> ReadUntilCaughtUpAsync(IObservable<Item> feed) =>
        feed.TakeUntil(item => item is Item.CaughtUp).ToList().ToTask().WaitAsync(MaxWait);

    private static async Task AssertRejectedAsync<T>(RejectionCause cause, IObservable<T> feed)
    {
        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => feed.ToTask().WaitAsync(MaxWait));
        Assert.Equal(cause, failure.Cause);
    }

    private sealed class Reports : PlainStateMachine<int, int, string>
    {
        public override int InitialState => 0;

        public override (int State, string Result) Apply(int count, int length, ApplyContext context) => (count + 1, new('x', length));
    }

    private sealed class Echo : PlainStateMachine<int, string, string>
    {
        public override int InitialState => 0;

        public static string Repeat(string text) => string.Concat(text, text, text, text);

        public override (int State, string Result) Apply(int count, string text, ApplyContext context) => (count + 1, Repeat(text));
    }

    /// <summary>Collects lines, and returns their number. For an empty line the result is not a number, which JSON cannot write.</summary>
    private sealed class Lines : PlainStateMachine<ImmutableList<string>, string, double>
    {
        public override ImmutableList<string> InitialState => [];

        public override (ImmutableList<string> State, double Result) Apply(
            ImmutableList<string> lines, string line, ApplyContext context) =>
            (lines.Add(line), line == "" ? double.NaN : lines.Count + 1);
    }
}
