using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;

namespace RxRaft.Testing;

/// <summary>Runs change feed subscribers that move between the nodes, and checks their items against what the nodes applied.</summary>
/// <remarks>
/// A subscriber leaves its node at any moment, also between two commands that were applied together, and stays away for a while. Sometimes
/// it returns without a position, or with one that imitates a position from before a restore of the cluster.
/// </remarks>
internal sealed class FeedCheck<TState>
{
    public const string Property = "Feed";

    private readonly StateMachineCluster<TState> nodes;
    private readonly AppliedCommandCheck<TState> log;
    private readonly SeededRandom random;
    private readonly Dictionary<NodeId, LogIndex> restoredSnapshots = [];
    private readonly List<Subscriber> subscribers = [];

    public FeedCheck(StateMachineCluster<TState> nodes, AppliedCommandCheck<TState> log, SeededRandom random)
    {
        (this.nodes, this.log, this.random) = (nodes, log, random);
        Cluster.StartingEffects.Subscribe(started =>
        {
            if (started.Effect is Effect.RestoreSnapshot(var snapshot)) restoredSnapshots[started.Node] = snapshot.LastIncluded.Index;
        });
    }

    public Option<SimulationFailure> Failure { get; private set; }

    private SimulatedCluster Cluster => nodes.Cluster;

    public void AddSubscriber()
    {
        var subscriber = new Subscriber(this);
        subscribers.Add(subscriber);
        subscriber.Move();
    }

    /// <summary>Requires that all subscribers catch up in a cluster without faults.</summary>
    /// <exception cref="LivenessException">That takes longer than the limit.</exception>
    public void RequireCatchUp(TimeSpan limit)
    {
        foreach (var subscriber in subscribers) subscriber.Settle();
        nodes.ExpectWithin(_ => subscribers.All(subscriber => subscriber.IsCaughtUp), limit, "change feed progress after the last fault");
    }

    private IEnumerable<LogIndex> FindApplied(LogIndex after, LogIndex last)
    {
        for (var index = after.Next; index <= last; index = index.Next)
            if (log.Applied.ContainsKey(index)) yield return index;
    }

    private sealed class Subscriber(FeedCheck<TState> check)
    {
        private FeedPosition? position;
        private IDisposable subscription = Disposable.Empty;
        private IDisposable nextMove = Disposable.Empty;
        private bool isFromOtherHistory;
        private bool isSettling;
        private NodeId node;
        private int windowSize;
        private LogIndex appliedAtSubscription;

        public bool IsCaughtUp { get; private set; }

        private SeededRandom Random => check.random;

        /// <summary>From now on it reads at the leader, and long enough for a CaughtUp item.</summary>
        public void Settle()
        {
            isSettling = true;
            Move();
        }

        public void Move()
        {
            subscription.Dispose();
            nextMove.Dispose();
            var stay = TimeSpan.FromMilliseconds(isSettling ? 2_000 : 10 + Random.NextInt(600));
            nextMove = check.Cluster.ProtocolClock.Schedule(stay, Move);
            IsCaughtUp = false;
            node = isSettling ? check.Cluster.Leader ?? ChooseNode() : ChooseNode();
            if (!check.Cluster.IsRunning(node)) return;

            if (!isSettling) ChangePositionSometimes();
            windowSize = check.Cluster.GetState(node).Options.Limits.MaxFeedCommands;
            appliedAtSubscription = check.nodes.HighestApplied;
            subscription = check.nodes[node].Client.ObserveFeed(position)
                .Take(isSettling || Random.NextBool(0.7) ? int.MaxValue : 1 + Random.NextInt(8))
                .Subscribe(OnItem, error => Fail($"failed with {error}"));
        }

        private NodeId ChooseNode() => check.Cluster.Nodes[Random.NextInt(check.Cluster.Nodes.Count)];

        private void ChangePositionSometimes()
        {
            if (Random.NextBool(0.1))
            {
                position = null;
                isFromOtherHistory = false;
            }
            else if (position is { } real && !isFromOtherHistory && Random.NextBool(0.05))
            {
                position = Random.NextBool(0.5)
                ? real with { History = new(~real.History.Value) }
                : real with { Term = real.Term.Next };
                isFromOtherHistory = true;
            }
        }

        private void OnItem(FeedItem<TState> item)
        {
            if (FindProblem(item) is { } problem) Fail($"sent {item} after {position?.ToString() ?? "no position"}: {problem}");
            position = item.Position;
            isFromOtherHistory = false;
            IsCaughtUp |= item is FeedItem<TState>.CaughtUp;
        }

        private string? FindProblem(FeedItem<TState> item)
        {
            if (item is FeedItem<TState>.Reset reset)
                return check.nodes.WasApplied(reset.Position.Index, reset.State) ? FindProblem(reset) : "that is not the state there";
            if (position is not { Index: var previous } || isFromOtherHistory) return "it must be a reset";

            var index = item.Position.Index;
            var passed = check.FindApplied(previous, index).ToList();
            if (item is FeedItem<TState>.Applied applied)
                return passed is not [var only] || only != index ? $"the applied commands up to there are [{string.Join(", ", passed)}]"
                    : check.log.WasApplied(index, applied.Command, applied.Result) ? null
                    : "another command was applied there, or it had another result";

            return passed.Count > 0 ? $"the mark has overtaken the command at {passed[0]}"
                : index < LogIndex.Max(previous, appliedAtSubscription) ? $"a node had applied {appliedAtSubscription} before"
                : null;
        }

        private string? FindProblem(FeedItem<TState>.Reset reset)
        {
            if (position is not { Index: var previous }) return reset.Cause is ResetCause.Start ? null : "it has the wrong cause";
            if (isFromOtherHistory) return reset.Cause is ResetCause.OtherHistory or ResetCause.TooOld ? null : "it has the wrong cause";
            if (reset.Position.Index <= previous) return "it goes back";

            var missedCount = check.FindApplied(previous, reset.Position.Index).Count();
            return reset.Cause switch
            {
                ResetCause.TooOld when missedCount > windowSize || check.restoredSnapshots.GetValueOrDefault(node) > previous => null,
                ResetCause.Upgrade when missedCount == 0 => null,
                _ => "the node has no reason for it",
            };
        }

        private void Fail(string detail) => check.Failure |= new SimulationFailure(
            Property, $"the change feed of {node} {detail}, at {Transcript.FormatTime(check.Cluster.Now)}");
    }
}
