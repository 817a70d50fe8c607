using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>A stored result never blocks a snapshot or a start. At worst, a repeated request learns that its command was applied.</summary>
public sealed class StoredResultTests : IDisposable
{
    private readonly List<string> warnings = [];
    private SimulatedCluster cluster = null!;

    public void Dispose() => cluster?.Dispose();

    [Theory]
    [InlineData("NaN", 1 << 20)]
    [InlineData("half a character", 1 << 20)]
    [InlineData("half a character", 0)]
    [InlineData("getter throws", 1 << 20)]
    [InlineData("endless", 1 << 20)]
    public void Odd_result_reaches_its_first_caller_and_costs_only_itself(string command, long maxVerifiedBytes)
    {
        Start(maxVerifiedBytes);
        Assert.Equal(1, cluster.Await(Node(S1).ProposeAsync(command, "odd")).Count);
        cluster.Await(Node(S2).ProposeAsync("ordinary", "ordinary"));

        SnapshotAndRestart(S3);

        Assert.Throws<ResultLostException>(() => cluster.Await(Node(S3).ProposeAsync(command, "odd")));
        Assert.Equal(2, cluster.Await(Node(S3).ProposeAsync("ordinary", "ordinary")).Count);
        Assert.Equal(1, cluster.Await(Node(S1).ProposeAsync(command, "odd")).Count);
        cluster.RunFor(TimeSpan.FromSeconds(1));        // for a comparison of the states
        Assert.All(cluster.Nodes, node => Assert.Equal((2, 0), (Node(node).LatestState.State, cluster[node].Status.Alarms.Count)));
    }

    [Fact]
    public void Odd_result_of_an_abandoned_session_is_reported_once_and_blocks_no_snapshot()
    {
        Start();
        cluster.Await(Node(S1).ProposeAsync("NaN"));
        cluster.Redeploy(S1, () => { });

        for (var i = 0; i < 3; i++)
        {
            cluster.Await(Node(S1).ProposeAsync("ordinary"));
            Assert.IsType<RequestOutcome.Done>(cluster.Await(cluster[S1].Operators.TryTakeSnapshot()));
        }

        Assert.Matches("1 cannot be kept. The first: ArgumentException", Assert.Single(warnings));
    }

    [Fact]
    public void Result_that_a_new_version_cannot_read_is_reported_and_does_not_stop_it()
    {
        Start();
        cluster.Await(Node(S1).ProposeAsync("ordinary", "key"));

        cluster.SetStateMachine(S1, new Counter<int>((count, _) => count));
        SnapshotAndRestart(S1);

        var node = cluster.GetPlainNode<int, string, int>(S1);
        Assert.Throws<ResultLostException>(() => cluster.Await(node.ProposeAsync("ordinary", "key")));
        cluster.Await(Node(S2).ProposeAsync("ordinary"));
        Assert.Equal(2, cluster.Await(node.ReadAsync(count => count)));
        Assert.Matches("2 cannot be read. The first: JsonException", Assert.Single(warnings));
    }

    [Fact]
    public void Long_message_of_a_failure_is_the_same_after_a_restart()
    {
        Start();
        var first = Assert.Throws<CommandFailedException>(() => cluster.Await(Node(S1).ProposeAsync("throws", "key")));

        SnapshotAndRestart(S1);

        var repeated = Assert.Throws<CommandFailedException>(() => cluster.Await(Node(S1).ProposeAsync("throws", "key")));
        Assert.Equal(first.Message, repeated.Message);
    }

    [Fact]
    public void Stream_that_loses_a_result_says_exactly_how_many_commands_were_applied()
    {
        Start(trailingEntries: 0);
        cluster.Await(Node(S1).ProposeAsync("ordinary"));
        var leader = cluster.Leader!.Value;
        var follower = cluster.Nodes.First(node => node != leader);
        cluster.Await(Node(follower).ProposeInOrder(Observable.Return("ordinary")).ToTask());        // opens the session

        // The follower forwards the commands, but learns of them only from a snapshot.
        cluster.Network.BlockLink(leader, follower);
        var results = new List<int>();
        var stream = Node(follower).ProposeInOrder(Seq("ordinary", "NaN", "ordinary").ToObservable()).Do(share => results.Add(share.Count));
        var ended = stream.ToTask();
        cluster.RunFor(TimeSpan.FromMilliseconds(30));
        cluster.Await(cluster[leader].Operators.TryTakeSnapshot());
        cluster.Network.HealAll();

        var failure = Assert.Throws<CommandStreamException>(() => cluster.Await(ended));
        Assert.IsType<ResultLostException>(failure.InnerException);
        Assert.Equal((3, 0), (failure.AppliedCount, failure.UncertainCount));
        Assert.Equal([3], results);
        Assert.Equal(5, cluster.Await(Node(follower).ReadAsync(count => count)));
    }

    private PlainNode<int, string, Share> Node(NodeId id) => cluster.GetPlainNode<int, string, Share>(id);

    private void Start(long maxVerifiedBytes = 1 << 20, int trailingEntries = 1_000)
    {
        var options = SimulatedClusterOptions.Create(3, seed: 1).WithStateMachine(new Counter<Share>(CreateShare)) with
        {
            Protocol = ProtocolOptions.Paper with
            {
                Snapshots = new() { MaxVerifiedBytes = maxVerifiedBytes, TrailingEntries = trailingEntries },
                StateCheckInterval = TimeSpan.FromMilliseconds(700),
            },
            CheckDeterminism = false,      // it would enumerate the endless result
        };
        cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        cluster.Events.OfType<SimulationEvent.Stepped>().SelectMany(step => step.Transition.Reasons).OfType<Reason.ResultsDropped>()
            .Subscribe(reason => warnings.Add($"{reason}"));
    }

    private void SnapshotAndRestart(NodeId node)
    {
        cluster.RunFor(TimeSpan.FromMilliseconds(100));
        Assert.IsType<RequestOutcome.Done>(cluster.Await(cluster[node].Operators.TryTakeSnapshot()));
        cluster.Redeploy(node, () => { });
    }

    private static Share CreateShare(int count, string command) => command switch
    {
        "NaN" => new(count, Part: 0.0 / 0),
        "half a character" => new(count, Text: "😀"[..1]),
        "getter throws" => new(count, Lines: Enumerable.Range(0, 1).Select(string (_) => throw new ObjectDisposedException("lines"))),
        "endless" => new(count, Lines: Enumerable.Repeat(new string('x', 1 << 20), int.MaxValue)),
        "throws" => throw new InvalidOperationException(new string('x', 999) + "😀"),
        _ => new(count),
    };

    public sealed record Share(int Count, double Part = 1, string Text = "", IEnumerable<string>? Lines = null);

    private sealed class Counter<TResult>(Func<int, string, TResult> createResult) : PlainStateMachine<int, string, TResult>
    {
        public override int InitialState => 0;

        public override (int State, TResult Result) Apply(int count, string command, ApplyContext context) =>
            (count + 1, createResult(count + 1, command));
    }
}
