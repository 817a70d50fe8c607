using System.Collections.Generic;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Decides when each effect of a node's steps starts. An effect after a write usually waits until the write is durable.</summary>
/// <remarks>
/// <para>
/// Effects are performed one at a time and in order, with the exceptions that <see cref="Effect"/> lists.
/// </para>
/// <para>
/// They are safe: a leader may send entries before its own storage has them (§10.2.1), and committed entries are already durable at a
/// quorum, so the state machine need not wait for this node's writes. Merged writes are group commit: a write starts at the end of a batch
/// of inputs, and includes the queued writes after it, up to a limit.
/// </para>
/// <para>Effects start on the thread that drains the input queue, so starting one must not take long. No locks are needed.</para>
/// </remarks>
internal sealed class EffectRunner : IDisposable
{
    /// <summary>A limit for merged writes at which an fsync costs little beside the bytes.</summary>
    private const long MinMergeLimit = 1 << 20;

    private readonly long mergeLimit;
    private readonly Func<Effect, IObservable<Input>> perform;
    private readonly IObserver<Input> feedback;
    private readonly Action<Action> runExclusively;
    private readonly Action onEffectCompleted;
    private readonly Action onStateMachineEffectCompleted;
    private readonly Queue<Effect> queuedEffects = new();
    private readonly CompositeDisposable runningEffects = [];
    private readonly WriteProgress writes = new();
    private int orderedEffectCount;         // running effects that the queued ones wait for
    private int stateMachineEffectCount;    // effects for the state machine, queued or running

    private EffectRunner(
        Func<Effect, IObservable<Input>> perform, IObserver<Input> feedback, Action<Action> runExclusively, long mergeLimit)
    {
        this.mergeLimit = mergeLimit;
        this.perform = perform;
        this.feedback = feedback;
        this.runExclusively = runExclusively;
        onEffectCompleted = () => CompleteAndContinue(wasForStateMachine: false);
        onStateMachineEffectCompleted = () => CompleteAndContinue(wasForStateMachine: true);
    }

    /// <summary>Runs the effects of all steps, and emits the inputs that they produce.</summary>
    /// <param name="transitions">The steps. Emits while the input queue is drained.</param>
    /// <param name="perform">Performs one effect when subscribed to, and emits the resulting inputs.</param>
    /// <param name="inputQueue">The node's input queue. Completions of effects continue in it.</param>
    /// <param name="limits">Determine the maximum size of a merged write, which the storage must hold in one buffer.</param>
    public static IObservable<Input> RunEffects(
        IObservable<Transition> transitions, Func<Effect, IObservable<Input>> perform, InputQueue inputQueue, Limits limits) =>
        Observable.Create<Input>(feedback =>
        {
            var mergeLimit = Math.Max(MinMergeLimit, limits.BacklogLimit / 16);
            var runner = new EffectRunner(perform, feedback, inputQueue.RunExclusively, mergeLimit);
            return new CompositeDisposable(
                runner,
                transitions.Subscribe(transition => runner.ProcessEffects(transition.Effects), _ => runner.Dispose()),
                inputQueue.BatchCompleted.Subscribe(_ => runner.RunQueuedEffects()));
        });

    /// <summary>Starts no more effects, and ignores the results of running ones.</summary>
    public void Dispose() => runningEffects.Dispose();

    private void ProcessEffects(Seq<Effect> effects)
    {
        for (var i = 0; i < effects.Count; i++)
        {
            var effect = effects[i];
            if (effect is Effect.Persist write) writes.OnRequested(write);
            if (effect.CanPrecedePersist || (effect.DependsOnlyOnTerm && writes.AreTermAndPromiseDurable)) RunUnorderedEffect(effect);
            else RunOrEnqueue(effect);
        }
    }

    private void RunOrEnqueue(Effect effect)
    {
        var canOvertakeQueue = effect.DependsOnlyOnCommit && stateMachineEffectCount == 0;
        var canStart = canOvertakeQueue || (orderedEffectCount == 0 && queuedEffects.Count == 0 && effect is not Effect.Persist);
        if (IsForStateMachine(effect)) stateMachineEffectCount++;
        if (canStart) RunOrderedEffect(effect);
        else queuedEffects.Enqueue(effect);
    }

    private void RunQueuedEffects()
    {
        while (orderedEffectCount == 0 && queuedEffects.TryDequeue(out var effect))
            RunOrderedEffect(effect is Effect.Persist write ? MergeQueuedWrites(write) : effect);
    }

    /// <summary>Whether the effect is for the state machine. These effects never overtake each other.</summary>
    private static bool IsForStateMachine(Effect effect) =>
        effect.DependsOnlyOnCommit || effect is Effect.TakeSnapshot or Effect.RestoreSnapshot or Effect.StopApplying;

    private void RunUnorderedEffect(Effect effect)
    {
        var execution = StartEffect(effect);
        if (!ReferenceEquals(execution, EffectInterpreter.Completed)) TrackEffect(execution, isOrdered: false, isForStateMachine: false);
    }

    private void RunOrderedEffect(Effect effect)
    {
        var (execution, isForStateMachine) = (StartEffect(effect), IsForStateMachine(effect));
        orderedEffectCount++;
        if (ReferenceEquals(execution, EffectInterpreter.Completed)) CountCompletedEffect(isForStateMachine);
        else TrackEffect(execution, isOrdered: true, isForStateMachine);
    }

    /// <summary>Starts an effect. An exception is treated like a failed effect: the node halts.</summary>
    private IObservable<Input> StartEffect(Effect effect)
    {
        if (runningEffects.IsDisposed) return EffectInterpreter.Completed;
        try
        {
            return perform(effect);
        }
        catch (Exception failure)
        {
            return Observable.Throw<Input>(failure);
        }
    }

    private void TrackEffect(IObservable<Input> execution, bool isOrdered, bool isForStateMachine)
    {
        var running = new RunningEffect(this, isOrdered, isForStateMachine);
        running.Subscription = execution.Subscribe(running);
        running.OnSubscribed();
    }

    private void CompleteAndContinue(bool wasForStateMachine)
    {
        CountCompletedEffect(wasForStateMachine);
        RunQueuedEffects();
    }

    private void CountCompletedEffect(bool wasForStateMachine)
    {
        orderedEffectCount--;
        if (wasForStateMachine) stateMachineEffectCount--;
        if (orderedEffectCount == 0) writes.OnStartedWritesDurable();
    }

    /// <summary>Removes the queued writes that can be merged with this one, and returns the merged write.</summary>
    private Effect.Persist MergeQueuedWrites(Effect.Persist write)
    {
        var (merged, count, canMerge) = (write, 1, true);
        var size = write.Entries.Size;
        for (var remaining = queuedEffects.Count; remaining > 0; remaining--)
        {
            var effect = queuedEffects.Dequeue();
            if (canMerge && effect is Effect.Persist next && next.CanBeMerged && size < mergeLimit)
            {
                merged = merged.MergeWith(next);
                size += next.Entries.Size;
                count++;
            }
            else
            {
                canMerge &= effect is not (Effect.Persist or Effect.WriteSnapshotChunk or Effect.RestoreSnapshot);
                queuedEffects.Enqueue(effect);
            }
        }

        writes.OnStarted(count);
        return merged;
    }

    /// <summary>An effect that has started and may still be running.</summary>
    /// <remarks>
    /// If it completes during the subscription, the starting thread continues with the queue. If it completes later, on any thread, the
    /// queue continues in the node's input queue.
    /// </remarks>
    private sealed class RunningEffect(EffectRunner runner, bool isOrdered, bool isForStateMachine) : IObserver<Input>, IDisposable
    {
        private int remainingSignals = 2;       // the effect's completion, and the end of its subscription

        public IDisposable Subscription { get; set; } = Disposable.Empty;

        public void OnNext(Input value) => runner.feedback.OnNext(value);

        public void OnError(Exception error) => runner.feedback.OnError(error);

        public void OnCompleted()
        {
            if (Interlocked.Decrement(ref remainingSignals) > 0) return;

            runner.runningEffects.Remove(this);
            if (isOrdered) runner.runExclusively(isForStateMachine ? runner.onStateMachineEffectCompleted : runner.onEffectCompleted);
        }

        public void OnSubscribed()
        {
            if (Volatile.Read(ref remainingSignals) == 2) runner.runningEffects.Add(this);
            else Dispose();
            if (Interlocked.Decrement(ref remainingSignals) > 0) return;

            runner.runningEffects.Remove(this);
            if (isOrdered) runner.CountCompletedEffect(isForStateMachine);
        }

        public void Dispose() => Subscription.Dispose();
    }
}
