using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;
using Item = RxRaft.FeedItem<RxRaft.Hosting.Simulation.SharedFeedTests.Ledger>;

namespace RxRaft.Hosting.Simulation;

/// <summary>The pages of a web server that is a client of three nodes. Each page checks the promises of the feed for each item.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class SharedFeedTests : IDisposable
{
    private readonly Counter machine = new();
    private readonly CancellationTokenSource end = new();
    private SimulatedCluster cluster = null!;
    private SimulatedClient server = null!;
    private SharedFeed<Ledger> feed = null!;
    private int count;

    private PlainNode<Ledger, int, int> Leader => cluster.GetPlainNode<Ledger, int, int>(cluster.Leader!.Value);

    private NodeFeed<Ledger> LeaderFeed => Leader.Node.Machines.Get<Ledger>().Feed;

    private int Subscriptions => cluster.RunningNodes.Sum(node => cluster[node].Machines.Get<Ledger>().Feed.Confirmations.SubscriberCount);

    public void Dispose()
    {
        cluster.Dispose();
        end.Dispose();
    }

    [Fact]
    public void Pages_share_one_download_and_one_subscription()
    {
        Start();
        List<Page> pages = [Open(), Open(), Open()];

        for (var i = 0; i < 10; i++)
        {
            Increment(3);
            pages.Add(Open());
        }

        AssertCurrent([.. pages]);
        Assert.Equal((1, 1), (machine.Downloads, Subscriptions));
    }

    [Fact]
    public void Pages_from_another_history_cause_one_download_a_second()
    {
        Start();
        AssertCurrent(Open());
        var foreign = new FeedPosition(new(LeaderFeed.History.Value + 1), LeaderFeed.Window.Latest.Entry);

        for (var i = 0; i < 30; i++)
        {
            Open(foreign);
            Advance(0.1);
        }

        Assert.InRange(machine.Downloads, 2, 5);
    }

    [Fact]
    public void Next_page_shares_the_state_of_one_that_has_just_left()
    {
        Start();
        using var first = new CancellationTokenSource();
        AssertCurrent(Open(token: first.Token));
        cluster.Invoke(server, _ => first.Cancel());
        Increment(1);

        AssertCurrent(Open());

        Assert.Equal(1, machine.Downloads);
    }

    [Fact]
    public void Subscription_ends_a_minute_after_the_last_page()
    {
        Start();
        AssertCurrent(Open());

        cluster.Invoke(server, _ => end.Cancel());
        Advance(65);

        Assert.Equal(0, Subscriptions);
    }

    [Theory]
    [InlineData(0, 65, 1)]
    [InlineData(1, 65, 2)]
    [InlineData(300, 1, 2)]
    public void State_is_downloaded_again_if_it_is_old_or_smaller_than_the_commands_since(int commands, int seconds, int downloads)
    {
        Start();
        var first = Open();
        AssertCurrent(first);
        Increment(commands);
        Advance(seconds);

        AssertCurrent(first, Open());

        Assert.Equal((downloads, 1, 1), (machine.Downloads, Subscriptions, first.Resets));
    }

    [Fact]
    public void Page_that_is_behind_the_window_misses_nothing_and_delays_no_other()
    {
        Start(windowBytes: 2_000);
        var (slow, quick) = (Open(), Open());
        AssertCurrent(slow, quick);
        slow.Pause = new();

        Increment(100);
        AssertCurrent(quick);
        Assert.InRange(slow.Count, 0, 1);
        cluster.Invoke(server, _ => slow.Pause.SetResult());

        AssertCurrent(slow);
        Assert.Equal((1, 1, 1), (slow.Resets, machine.Downloads, Subscriptions));
    }

    [Fact]
    public void Pages_continue_after_their_positions_without_a_download()
    {
        Start();
        Increment(2);
        var position = GetPosition();
        Increment(5);

        var (first, second) = (Open(position, seenCount: 2), Open(position, seenCount: 2));

        AssertCurrent(first, second);
        Assert.Equal((0, 0, 1), (first.Resets + second.Resets, machine.Downloads, Subscriptions));
    }

    [Fact]
    public void Pages_with_positions_that_are_too_old_share_their_reset()
    {
        Start(nodeWindow: 5);
        var position = GetPosition();
        Increment(20);

        Page[] pages = [Open(position), Open(position), Open(position)];

        AssertCurrent(pages);
        Assert.Equal((3, 1), (pages.Sum(page => page.Resets), machine.Downloads));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 1)]
    public void Position_of_another_history_gets_a_reset_although_the_window_has_its_index(ulong otherIdentity, ulong otherTerm)
    {
        Start();
        AssertCurrent(Open());
        Increment(2);
        var position = GetPosition();
        Increment(2);

        var history = new ClusterIdentity(position.History.Value + otherIdentity);
        var page = Open(new(history, new(position.Term.Value + otherTerm), position.Index), seenCount: -7);

        AssertCurrent(page);
        Assert.Equal(1, page.Resets);
    }

    [Fact]
    public void Reset_that_skips_a_command_is_later_than_the_page()
    {
        Start();
        AssertCurrent(Open());
        Increment(2);
        var position = GetPosition();
        Increment(1);

        var page = Open(position, seenCount: 2, skips: true);

        AssertCurrent(page);
        Assert.Equal((1, 0), (page.Resets, page.Commands));
    }

    [Fact]
    public void Reset_of_the_shared_subscription_reaches_all_pages_with_one_download()
    {
        Start(nodeWindow: 5);
        Page[] pages = [Open(), Open(), Open()];
        AssertCurrent(pages);

        cluster.Isolate(server);
        Advance(10);
        Increment(20);
        cluster.Reconnect(server);
        Advance(10);
        Increment(2);

        AssertCurrent(pages);
        Assert.Equal((6, 2), (pages.Sum(page => page.Resets), machine.Downloads));
    }

    [Fact]
    public void Pages_keep_all_promises_while_they_join_and_leaders_crash()
    {
        Start(windowBytes: 3_000);
        var (random, pages) = (new SeededRandom(1), new List<Page>());
        for (var i = 1; i <= 40; i++)
        {
            Increment(random.NextInt(8));
            pages.Add(Open());
            Advance(random.NextBetween(0, 0.3));
            if (i % 10 != 0) continue;

            var leader = cluster.Leader!.Value;
            cluster.PowerOff(leader);
            Advance(3);
            cluster.Restart(leader);
        }

        AssertCurrent([.. pages]);
        Assert.Equal((40, 1), (pages.Sum(page => page.Resets), Subscriptions));
    }

    [Fact]
    public void Page_gets_no_mark_while_the_server_is_cut_off()
    {
        Start();
        AssertCurrent(Open());
        cluster.Isolate(server);
        Increment(1);

        var page = Open();
        Advance(5);

        Assert.Equal((1, 0), (page.Resets, page.Marks));
    }

    [Fact]
    public void Command_that_cannot_be_read_fails_each_page()
    {
        Start();
        Page[] pages = [Open(), Open()];
        AssertCurrent(pages);

        machine.CanReadCommands = false;
        Increment(1);
        Advance(1);

        Assert.All(pages, page => Assert.IsType<RaftRequestException>(page.Reading.Exception?.InnerException));
    }

    private void Start(long windowBytes = 1 << 20, int nodeWindow = 10_000)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) => services
            .AddRaft(node => node.Protocol = node.Protocol with { Limits = new() { MaxFeedCommands = nodeWindow } })
            .AddStateMachine(new Counter()).ServeClients());
        cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        server = cluster.AddClient("web", services => services.AddRaftClient(_ => { }).AddStateMachine(machine));
        var sender = cluster.Invoke(server, services => services.GetRequiredService<IRaftClient<Ledger>>().GetOwner().Sender);
        feed = new(new(sender, machine), sender) { MaxBytes = windowBytes };
        Advance(5);
    }

    private void Advance(double seconds) => cluster.RunFor(TimeSpan.FromSeconds(seconds));

    private void Increment(int times)
    {
        for (var i = 0; i < times; i++) count = cluster.Await(Leader.ProposeAsync(1));
    }

    private FeedPosition GetPosition() => new(LeaderFeed.History, LeaderFeed.Window.Latest.Entry);

    private Page Open(FeedPosition? after = null, int seenCount = 0, bool skips = false, CancellationToken? token = null)
    {
        var page = new Page(seenCount, countAtStart: count);
        page.Reading = cluster.Invoke(server, _ => page.ReadAsync(feed.ReadAsync(after, skips, token ?? end.Token)));
        return page;
    }

    private void AssertCurrent(params Page[] pages)
    {
        Advance(3);
        var marks = pages.Select(page => page.Marks).ToList();
        Advance(1.5);
        Assert.All(pages, page => Assert.Null(page.Reading.Exception));
        Assert.All(pages, page => Assert.Equal(count, page.Count));
        Assert.All(pages, (page, number) => Assert.InRange(page.Marks - marks[number], 1, 5));
    }

    /// <param name="Padding">Makes the state as large as about a hundred commands.</param>
    public sealed record Ledger(int Count, string Padding);

    private sealed class Page(int seenCount, int countAtStart)
    {
        private LogIndex index;

        public Task Reading { get; set; } = Task.CompletedTask;

        public TaskCompletionSource? Pause { get; set; }

        public int Count { get; private set; } = seenCount;

        public int Resets { get; private set; }

        public int Commands { get; private set; }

        public int Marks { get; private set; }

        public async Task ReadAsync(IAsyncEnumerable<Item> items)
        {
            await foreach (var item in items)
            {
                Check(item);
                if (Pause is { } pause) await pause.Task;
            }
        }

        private void Check(Item item)
        {
            Assert.True(item.Position.Index >= index, "Positions never go back");
            index = item.Position.Index;
            switch (item)
            {
                case Item.Reset reset:
                    Assert.True(reset.State.Count >= Count, "A reset never goes back in time");
                    (Count, Resets) = (reset.State.Count, Resets + 1);
                    break;
                case Item.Applied applied:
                    Assert.Equal(++Count, applied.Result);
                    Commands++;
                    break;
                default:
                    Assert.True(Count >= countAtStart, "A mark follows all commands that had completed before the page was opened");
                    Marks++;
                    break;
            }
        }
    }

    private sealed class Counter : PlainStateMachine<Ledger, int, int>
    {
        public int Downloads { get; private set; }

        public bool CanReadCommands { get; set; } = true;

        public override Ledger InitialState => new(0, new string('x', 5_000));

        public override ISerializer<Ledger> StateFormat => new Watched<Ledger>(() => Downloads++);

        public override ISerializer<int> CommandFormat => new Watched<int>(() => Assert.True(CanReadCommands));

        public override ISerializer<int> ResultFormat => new Watched<int>(() => { });

        public override (Ledger State, int Result) Apply(Ledger state, int command, ApplyContext context) =>
            (state with { Count = state.Count + command }, state.Count + command);
    }

    private sealed class Watched<T>(Action onRead) : ISerializer<T>
    {
        private static readonly SystemTextJsonSerializer<T> Json = new();

        public void Serialize(T value, IBufferWriter<byte> output) => Json.Serialize(value, output);

        public T Deserialize(ReadOnlyMemory<byte> bytes)
        {
            onRead();
            return Json.Deserialize(bytes);
        }
    }
}
