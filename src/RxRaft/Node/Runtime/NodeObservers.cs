using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Runtime.CompilerServices;
using System.Threading;

namespace RxRaft;

/// <summary>Turns the steps of a node into its streams: synchronous ones for RxRaft and tools, and queued ones for users.</summary>
/// <remarks>A step only stores its state. The values for users are computed and compared on the threads of their observers.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The subject is never disposed, because observers may subscribe after the stop")]
internal sealed class NodeObservers
{
    private readonly Lock gate = new();         // steps and the timer of the lease both change the standing
    private readonly ReplaySubject<Transition> transitions = new(bufferSize: 1);
    private readonly StateStream<NodeMoment> steps;
    private readonly StateStream<NodeMoment> standings;
    private readonly Action<string, Exception> reportFailure;
    private NodeState lastState;                // only steps use it
    private NodeMoment standing;
    private Action<Exception?>? endOtherStreams;
    private volatile bool hasStopped;

    /// <param name="bootState">The state before the first step.</param>
    /// <param name="now">The node's clock.</param>
    /// <param name="timers">Runs the timer for the end of the lease.</param>
    /// <param name="scheduler">Runs the observers of users.</param>
    /// <param name="reportFailure">Gets the name of a stream, and the exception of one of its observers. Called on any thread.</param>
    public NodeObservers(
        NodeState bootState, Func<MonotonicTime> now, IScheduler timers, ObserverScheduler scheduler,
        Action<string, Exception> reportFailure)
    {
        this.reportFailure = reportFailure;
        lastState = bootState;
        standing = new(bootState, Lease: null, NodeChange.Standing);
        steps = new(standing, scheduler, new() { IsFrequent = true, IsReplaceable = moment => moment.Change == NodeChange.Progress });
        standings = new(standing, scheduler, new() { IsLoss = moment => moment.Change == NodeChange.LeaseLost });
        Leases = new(now, timers, scheduler, OnLeaseChanged);
    }

    public LeaseTracker Leases { get; }

    /// <summary>The latest step and every later one, within the step. An observer that throws halts the node.</summary>
    public IObservable<Transition> Transitions => transitions.WithExceptionSafeCompletion();

    /// <summary>The states after these steps, within the step. Completes also when the node halts.</summary>
    public IObservable<NodeState> States => Transitions.Select(transition => transition.State).Catch(Observable.Empty<NodeState>());

    /// <summary>Returns a state as users see it now: a stopped node is a follower without a leader.</summary>
    public NodeState ShowToUsers(NodeState state) => hasStopped ? state with { Role = new Role.Follower(None) } : state;

    /// <summary>Observes a value that may change in every step.</summary>
    public IObservable<T> ObserveSteps<T>(Func<NodeState, T> select, [CallerMemberName] string name = "") =>
        Guard(steps.Select(moment => select(moment.State)).DistinctUntilChanged(), name);

    /// <summary>Observes a value that depends only on the node's standing: its role, term, leader, members and alarms.</summary>
    public IObservable<T> ObserveStanding<T>(Func<NodeState, T> select, [CallerMemberName] string name = "") =>
        Guard(standings.Select(moment => select(moment.State)).DistinctUntilChanged(), name);

    /// <summary>Observes a value that also depends on whether the node holds its lease. That is checked again at the delivery.</summary>
    public IObservable<T> ObserveLease<T>(Func<NodeState, bool, T> select, [CallerMemberName] string name = "")
    {
        var values = standings.Select(moment => select(moment.State, HoldsLease(moment))).DistinctUntilChanged();
        return Guard(Observable.Using(KeepTimerRunning, _ => values), name);
    }

    /// <summary>Ends another stream with the node: with the reason of a halt, or null. Call it before the node starts.</summary>
    public void EndWithNode(Action<Exception?> end) => endOtherStreams += end;

    /// <summary>Unsubscribes an observer that throws, and reports the exception.</summary>
    public IObservable<T> Guard<T>(IObservable<T> source, [CallerMemberName] string name = "") =>
        source.Guard(failure => reportFailure(name, failure));

    /// <summary>Reports the exception of an observer that was unsubscribed.</summary>
    public void ReportFailure(string name, Exception failure) => reportFailure(name, failure);

    /// <summary>Publishes the state after a step to users, and ends leader work if the lease is lost. Runs no observer.</summary>
    public void OnState(NodeState state)
    {
        var change = HasSameStanding(lastState, state) ? NodeChange.Progress : NodeChange.Standing;
        var isCompacted = state.Log.Base != lastState.Log.Base;
        lastState = state;
        steps.Publish(new(state, Lease: null, change));
        if (change == NodeChange.Standing)
            lock (gate) PublishStanding(standing with { State = state, Change = change });
        else if (isCompacted) ReleaseOldLog(state);
        Leases.OnStep(state);
    }

    /// <summary>Runs the synchronous observers of a step.</summary>
    public void OnStep(Transition transition) => transitions.OnNext(transition);

    /// <summary>Publishes the last value of each stream, before anything else shows that the node has stopped.</summary>
    public void OnStopping(NodeState state)
    {
        hasStopped = true;
        Leases.Stop();
        var last = new NodeMoment(ShowToUsers(state), Lease: null, NodeChange.Standing);
        steps.Publish(last, isLast: true);
        standings.Publish(last, isLast: true);
    }

    /// <param name="reason">Why the node has halted; null if it has stopped on request.</param>
    public void OnStopped(Exception? reason)
    {
        steps.End(reason);
        standings.End(reason);
        endOtherStreams?.Invoke(reason);
        transitions.OnEnded(reason);
    }

    /// <remarks>Runs in every step, so it compares references where it can. A wrong result of false only wakes a thread.</remarks>
    private static bool HasSameStanding(NodeState before, NodeState after) =>
        before.CurrentTerm == after.CurrentTerm
        && before.Role.GetType() == after.Role.GetType()
        && (after.Role is not Role.Follower || ReferenceEquals(before.Role, after.Role) || before.LeaderId.IsSameAs(after.LeaderId))
        && ReferenceEquals(before.Configuration, after.Configuration)
        && ((before.Alarms.IsEmpty && after.Alarms.IsEmpty) || Enumerable.SequenceEqual(before.Alarms, after.Alarms));

    private bool HoldsLease(NodeMoment moment) =>
        moment is { Lease: { } lease, State.Role: Role.Leader } && lease.Term == moment.State.CurrentTerm && Leases.IsHeld(lease);

    private IDisposable KeepTimerRunning() => Leases.Watch(static _ => { });

    private void OnLeaseChanged(Lease? lease)
    {
        lock (gate) PublishStanding(standing with { Lease = lease, Change = lease is null ? NodeChange.LeaseLost : NodeChange.Standing });
    }

    /// <summary>Moves the standing to a later state. Its own would keep the log of the last election in memory.</summary>
    private void ReleaseOldLog(NodeState state)
    {
        lock (gate)
        {
            standing = standing with { State = state };
            standings.ReplaceLatest(standing);
        }
    }

    private void PublishStanding(NodeMoment moment)
    {
        standing = moment;
        standings.Publish(moment);
    }
}
