using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Computes the digests with which nodes compare their states, in the background.</summary>
/// <param name="stateMachine">Selects what is compared.</param>
/// <param name="scheduler">Computes the digests while commands are being applied.</param>
internal sealed class DigestWorker<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> stateMachine, IScheduler scheduler)
{
    /// <summary>The state that waits for its digest. A newer one replaces it, so that slow digests do not form a queue.</summary>
    private ReplicatedState<TState, TResult>? queuedState;

    /// <summary>Queues a state.</summary>
    /// <returns>Emits the digest of the latest queued state. None if an earlier result will do that.</returns>
    public Option<IObservable<Input>> Enqueue(ReplicatedState<TState, TResult> state)
    {
        var isScheduled = Interlocked.Exchange(ref queuedState, state) is not null;
        return isScheduled ? None : Some(Observable.Defer(ComputeDigest).StartOn(scheduler));
    }

    private IObservable<Input> ComputeDigest()
    {
        var (index, state, _) = Interlocked.Exchange(ref queuedState, null)!;
        try
        {
            // The schema must not depend on the current state: a difference could otherwise hide itself.
            var comparedType = stateMachine.GetComparedValue(stateMachine.InitialState)?.GetType() ?? typeof(TState);
            var schema = StableHash.Add(SchemaDigest.Compute(typeof(TState)), SchemaDigest.Compute(comparedType));
            var value = ValueDigest.Compute(stateMachine.GetComparedValue(state));
            return Observable.Return(new Input.DigestComputed(new(index, schema, value)));
        }
        catch (Exception failure)
        {
            // All nodes would halt at the same entry. The next snapshot runs the same code, and ends the alarm if it succeeds.
            var problem = $"The state cannot be compared with a snapshot or another node: {ApplyReports.Describe(failure)}";
            return Observable.Return(new Input.AlarmChanged(AlarmKind.SnapshotFailed, problem));
        }
    }
}
