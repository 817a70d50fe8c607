using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;
using Item = RxRaft.FeedItem<long>;

namespace RxRaft.Tests;

/// <summary>The feed of three nodes that add numbers, in virtual time.</summary>
public sealed class FeedTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly ProtocolOptions SmallWindow = ProtocolOptions.Paper with { Limits = new() { MaxFeedCommands = 3 } };

    private SimulatedCluster cluster = Start(ProtocolOptions.Paper);

    private NodeId Leader => cluster.Leader!.Value;

    private NodeId Follower => cluster.Nodes.First(node => node != Leader);

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Feed_has_the_state_and_then_each_command_with_its_result()
    {
        Propose(5);
        var items = Subscribe(Leader);

        Propose(1, 2);

        Assert.Equal("Start 5, +1=6, +2=8", Describe(items));
    }

    [Fact]
    public void Subscriber_of_a_new_cluster_gets_the_first_command_as_a_command()
    {
        using var blank = Accounts.Start(new Sum());
        var node = blank.GetPlainNode<long, int, long>(blank.Nodes[0]);
        var items = new List<Item>();
        node.ObserveFeed().Subscribe(items.Add);

        blank.Await(node.ProposeAsync(7));

        Assert.Equal("Start 0, +7=7", Describe(items));
    }

    [Fact]
    public void Duplicates_and_commands_that_throw_emit_nothing()
    {
        var items = Subscribe(Leader);

        cluster.Await(GetNode(Leader).ProposeAsync(1, "key"));
        cluster.Await(GetNode(Follower).ProposeAsync(1, "key"));
        Assert.Throws<CommandFailedException>(() => Propose(0));
        Propose(2);

        Assert.Equal("Start 0, +1=1, +2=3", Describe(items));
    }

    [Fact]
    public void History_turns_into_live_commands_without_a_gap_or_a_repetition()
    {
        var start = Subscribe(Leader)[0].Position;
        var proposals = Enumerable.Range(1, 3_000).Select(amount => GetNode(Leader).ProposeAsync(amount)).ToList();
        cluster.Await(Task.WhenAll(proposals));
        var items = Subscribe(Follower, start);

        Propose(3_001);
        cluster.RunFor(Second);

        Assert.Equal(Enumerable.Range(1, 3_001), items.OfType<Item.Applied>().Select(applied => ((Plain<int>)applied.Command).Value));
        Assert.Empty(items.OfType<Item.Reset>());
    }

    [Fact]
    public void Node_that_is_behind_waits_instead_of_going_back()
    {
        var behind = Follower;
        cluster.Network.IsolateNode(behind);
        var atLeader = Subscribe(Leader);
        Propose(1, 2);

        var items = Subscribe(behind, atLeader[^1].Position);
        cluster.RunFor(5 * Second);
        Assert.Empty(items);
        Propose(3);
        cluster.Network.HealAll();
        cluster.RunFor(2 * Second);

        Assert.Equal("+3=6", Describe(items));
    }

    [Theory]
    [InlineData(0, "TooOld 15")]
    [InlineData(1, "+3=6, +4=10, +5=15")]
    public void Position_at_the_edge_of_the_window_is_served_and_the_one_before_it_is_reset(int seen, string expected)
    {
        Replace(SmallWindow);
        var all = Subscribe(Leader);
        Propose(1, 2, 3, 4, 5);

        Assert.Equal(expected, Describe(Subscribe(Leader, all.OfType<Item.Applied>().ElementAt(seen).Position)));
    }

    [Fact]
    public void Window_is_limited_by_bytes_too()
    {
        Replace(ProtocolOptions.Paper with { Limits = new() { MaxFeedBytes = 9 + 2 * CommandRing.SlotBytes } });
        var all = Subscribe(Leader);
        Propose(1_000, 2_000, 3_000);

        Assert.Equal("TooOld 6000", Describe(Subscribe(Leader, all[0].Position)));
        Assert.Equal("+2000=3000, +3000=6000", Describe(Subscribe(Leader, all.OfType<Item.Applied>().First().Position)));
    }

    [Fact]
    public void Subscriber_that_allows_no_reset_gets_an_error()
    {
        Replace(SmallWindow);
        var start = Subscribe(Leader)[0].Position;
        Propose(1, 2, 3, 4);

        Exception? error = null;
        GetNode(Leader).ObserveFeed(start, allowReset: false).Subscribe(item => Assert.Fail($"{item}"), failure => error = failure);

        var rejected = Assert.IsType<RequestOutcome.Rejected>(Assert.IsType<RaftRequestException>(error).Rejection);
        Assert.Equal(RejectionCause.ResetRequired, rejected.Cause);
    }

    [Fact]
    public void Restarted_node_refills_its_window_from_the_log_after_its_snapshot()
    {
        var all = Subscribe(Leader);
        var follower = Follower;
        Propose(1, 2);
        cluster.RunFor(Second);
        cluster.Await(cluster[follower].Operators.TryTakeSnapshot());
        var atSnapshot = all[^1].Position;
        Propose(3);

        cluster.Redeploy(follower, () => { });
        var (inside, outside, fresh) = (Subscribe(follower, atSnapshot), Subscribe(follower, all[0].Position), Subscribe(follower));
        cluster.RunFor(Second);

        Assert.Equal("+3=6", Describe(inside));
        Assert.Equal("TooOld 3, +3=6", Describe(outside));
        Assert.Equal("Start 3, +3=6", Describe(fresh));
    }

    [Fact]
    public void Installed_snapshot_resets_the_subscribers_of_that_node()
    {
        Replace(Accounts.FrequentSnapshots);
        var items = Subscribe(Follower);
        cluster.Network.IsolateNode(Follower);
        Propose(1, 2, 3, 4, 5, 6);
        cluster.Await(cluster[Leader].Operators.TryTakeSnapshot());

        cluster.Network.HealAll();
        cluster.RunFor(2 * Second);

        Assert.Equal("Start 0, TooOld 21", Describe(items));
    }

    [Theory]
    [InlineData(100, "+1=1, Upgrade 100, +2=102")]
    [InlineData(1, "+1=1, +2=3")]
    public void Upgrade_that_changes_the_state_is_a_reset_between_the_commands(int factor, string expected)
    {
        var start = Subscribe(Leader)[0].Position;
        Propose(1);
        var (leader, observed) = (Leader, Follower);
        foreach (var node in cluster.Nodes.Where(node => node != leader)) cluster.Deploy(new Sum(factor), node);
        cluster.Deploy(new Sum(factor), leader);
        cluster.RunFor(2 * Second);
        Propose(2);
        cluster.RunFor(Second);

        Assert.Equal(expected, Describe(Subscribe(observed, start)));
    }

    [Fact]
    public void Restored_cluster_is_another_history_even_for_the_entries_that_it_replays()
    {
        var before = Subscribe(Leader);
        Propose(1, 2);
        var old = cluster.GetDurableState(Leader);
        var node = new NodeId(1);
        cluster.Dispose();
        cluster = new(SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new Sum()), new HistoricalScheduler());
        cluster.RestoreStorage(node, new(Storage.NewCluster.Create(old.Log, old.CurrentTerm, node, DateTimeOffset.UnixEpoch), default));
        cluster.Start();

        var (fresh, continued) = (Subscribe(node), Subscribe(node, before[^1].Position));
        cluster.RunFor(Second);

        Assert.Equal("Start 0, +1=1, +2=3", Describe(fresh));
        Assert.DoesNotContain(fresh, item => item.Position.History == before[^1].Position.History);
        Assert.Equal("OtherHistory 3", Describe(continued));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void Position_from_before_all_disks_were_set_back_is_reset(int laterCommands)
    {
        Propose(1);
        cluster.RunFor(Second);
        var backups = cluster.Nodes.ToDictionary(node => node, cluster.BackUpStorage);
        var lost = Subscribe(Leader);
        Propose(2, 3, 4, 5);
        cluster.Dispose();      // the checks of one simulation would not allow this loss
        cluster = Start(ProtocolOptions.Paper, backups);
        Propose([.. Enumerable.Repeat(100, laterCommands)]);

        var items = Subscribe(Leader, lost[^1].Position);
        cluster.RunFor(Second);

        Assert.Equal(lost[^1].Position.History, items[0].Position.History);
        Assert.Equal($"OtherHistory {1 + 100 * laterCommands}", Describe(items));
    }

    [Fact]
    public void Mark_follows_all_earlier_commands_and_is_repeated_while_the_cluster_is_idle()
    {
        var start = Subscribe(Leader)[0].Position;
        Propose(1, 2);
        var lastEntry = cluster.GetState(Leader).LastLog;

        var items = Subscribe(Follower, start);
        cluster.RunFor(3.5 * Second);

        Assert.Equal("+1=1, +2=3", Describe(items.Take(2)));
        Assert.Equal(Enumerable.Repeat(new Item.CaughtUp { Position = items[1].Position }, 4), items.Skip(2));
        Assert.Equal(lastEntry, cluster.GetState(Leader).LastLog);
    }

    [Fact]
    public void Mark_does_not_overtake_commands_that_a_slow_subscriber_has_not_read()
    {
        var feed = GetNode(Leader).Client.ReadFeedAsync().GetAsyncEnumerator();
        Assert.IsType<Item.Reset>(ReadNext());
        Assert.IsType<Item.CaughtUp>(ReadNext());

        Propose(1);
        cluster.RunFor(1.5 * Second);

        Assert.IsType<Item.Applied>(ReadNext());
        Assert.IsType<Item.CaughtUp>(ReadNext());

        Item? ReadNext() => cluster.Await(feed.MoveNextAsync().AsTask()) ? feed.Current : null;
    }

    [Fact]
    public void Leader_that_is_cut_off_does_not_pretend_to_be_current()
    {
        var before = Subscribe(Leader);
        cluster.RunFor(0.5 * Second);
        before.Clear();

        cluster.Network.IsolateNode(Leader);
        var after = Subscribe(Leader);
        cluster.RunFor(5 * Second);

        Assert.Empty(before);
        Assert.IsType<Item.Reset>(Assert.Single(after));
    }

    [Fact]
    public void Slow_subscriber_gets_no_mark_that_has_become_old()
    {
        var node = Leader;
        var items = GetNode(node).Client.ReadFeedAsync().GetAsyncEnumerator();
        Assert.True(cluster.Await(items.MoveNextAsync().AsTask()));
        cluster.RunFor(0.5 * Second);
        cluster.Network.IsolateNode(node);
        cluster.RunFor(3 * Second);

        Assert.False(items.MoveNextAsync().AsTask().IsCompleted);
    }

    [Fact]
    public void Subscriber_that_does_not_read_holds_back_no_compaction_and_is_reset()
    {
        Replace(Accounts.FrequentSnapshots with { Limits = SmallWindow.Limits });
        var items = GetNode(Leader).Client.ReadFeedAsync().GetAsyncEnumerator();
        cluster.Await(items.MoveNextAsync().AsTask());
        var start = items.Current.Position;

        Propose(1, 2, 3, 4, 5, 6);
        cluster.RunFor(Second);

        Assert.True(cluster.GetState(Leader).Log.Base.Index > start.Index + 3);
        cluster.Await(items.MoveNextAsync().AsTask());
        Assert.Equal("TooOld 21", Describe([items.Current]));
    }

    [Fact]
    public void Enumeration_ends_with_the_node_after_the_last_command_or_when_it_is_cancelled()
    {
        using var cancellation = new CancellationTokenSource();
        var (all, some) = (new List<Item>(), new List<Item>());
        var (complete, cancelled) = (ReadAsync(all, CancellationToken.None), ReadAsync(some, cancellation.Token));
        Propose(1);
        cancellation.Cancel();
        Propose(2);

        cluster.PowerOff(Leader);

        Assert.Equal(("Start 0, +1=1, +2=3", TaskStatus.RanToCompletion), (Describe(all), complete.Status));
        Assert.Equal(("Start 0, +1=1", TaskStatus.Canceled), (Describe(some), cancelled.Status));

        async Task ReadAsync(List<Item> items, CancellationToken token)
        {
            await foreach (var item in GetNode(Leader).Client.ReadFeedAsync(cancellationToken: token).ConfigureAwait(false))
                items.Add(item);
        }
    }

    [Fact]
    public void Node_stops_asking_the_leader_when_its_last_subscriber_has_left()
    {
        var reads = 0;
        cluster.StartingEffects.Subscribe(started => reads += started.Effect is Effect.ServeReads ? 1 : 0);
        var subscriptions = Enumerable.Range(0, 10).Select(_ => GetNode(Follower).ObserveFeed().Subscribe(_ => { })).ToList();
        cluster.RunFor(1.5 * Second);

        subscriptions.ForEach(subscription => subscription.Dispose());
        cluster.RunFor(5 * Second);

        Assert.Equal(2, reads);
    }

    [Fact]
    public void Subscribers_that_come_and_go_steadily_neither_use_up_nor_raise_the_limit()
    {
        Replace(ProtocolOptions.Paper with { Limits = new() { MaxFeedSubscribers = 1 } });
        var refused = 0;
        for (var round = 1; round <= 30; round++)
        {
            GetNode(Leader).ObserveFeed().Subscribe(_ => { }).Dispose();
            var items = new List<Item>();
            using var admitted = GetNode(Leader).ObserveFeed().Subscribe(items.Add);
            Propose(1);
            using var extra = GetNode(Leader).ObserveFeed().Subscribe(_ => { }, _ => refused++);
            Propose(1);

            Assert.Equal($"Start {2 * round - 2}, +1={2 * round - 1}, +1={2 * round}", Describe(items));
            Assert.Equal(round, refused);
        }
    }

    [Fact]
    public void Subscriber_above_the_limit_is_refused_until_another_has_left()
    {
        Replace(ProtocolOptions.Paper with { Limits = new() { MaxFeedSubscribers = 2 } });
        var staying = Subscribe(Leader);
        var leaving = GetNode(Leader).ObserveFeed().Subscribe(_ => { });
        Propose(1);

        Exception? error = null;
        GetNode(Leader).ObserveFeed().Subscribe(_ => { }, failure => error = failure);
        leaving.Dispose();
        var next = Subscribe(Leader);
        Propose(2);

        var rejected = Assert.IsType<RequestOutcome.Rejected>(Assert.IsType<RaftRequestException>(error).Rejection);
        Assert.Equal(RejectionCause.TooManySubscribers, rejected.Cause);
        Assert.Equal(("Start 0, +1=1, +2=3", "Start 1, +2=3"), (Describe(staying), Describe(next)));
    }

    [Theory]
    [InlineData("00000000000000ff-1a-12", true)]
    [InlineData("ffffffffffffffff-ffffffffffffffff-18446744073709551615", true)]
    [InlineData("ff-1a", false)]
    [InlineData("ff-1a-12-3", false)]
    [InlineData("ff-1a-+12", false)]
    [InlineData(null, false)]
    public void Position_is_read_back_from_its_text(string? text, bool isValid) =>
        Assert.Equal(isValid ? text : null, FeedPosition.TryParse(text, out var position) ? position.ToString() : null);

    private static SimulatedCluster Start(ProtocolOptions settings, Dictionary<NodeId, StorageBackup>? backups = null)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Sum());
        var started = new SimulatedCluster(options with { Protocol = settings, CheckDeterminism = false }, new HistoricalScheduler());
        foreach (var (node, backup) in backups ?? []) started.RestoreStorage(node, backup);
        started.Start().RunFor(Second);
        return started;
    }

    /// <summary>Leaves out the marks.</summary>
    private static string Describe(IEnumerable<Item> items) => string.Join(", ", items.Where(item => item is not Item.CaughtUp).Select(
        item => item is Item.Applied applied ? $"+{applied.Command}={applied.Result}" : Describe((Item.Reset)item)));

    private static string Describe(Item.Reset reset) => $"{reset.Cause} {reset.State}";

    private void Replace(ProtocolOptions settings)
    {
        cluster.Dispose();
        cluster = Start(settings);
    }

    private PlainNode<long, int, long> GetNode(NodeId node) => cluster.GetPlainNode<long, int, long>(node);

    private void Propose(params int[] amounts)
    {
        foreach (var amount in amounts) cluster.Await(GetNode(Leader).ProposeAsync(amount));
    }

    private List<Item> Subscribe(NodeId node, FeedPosition? after = null)
    {
        var items = new List<Item>();
        GetNode(node).ObserveFeed(after).Subscribe(items.Add);
        return items;
    }

    /// <summary>Throws for 0. With a factor it has a second level, at which the sum is multiplied by that.</summary>
    private sealed class Sum(int? factor = null) : PlainStateMachine<long, int, long>
    {
        public override long InitialState => 0;

        public override int MaxFeatureLevel => factor is null ? 1 : 2;

        public override long UpgradeState(long state, int featureLevel) => state * factor!.Value;

        public override (long State, long Result) Apply(long state, int command, ApplyContext context) =>
            command == 0 ? throw new ArgumentException("nothing to add") : (state + command, state + command);
    }
}
