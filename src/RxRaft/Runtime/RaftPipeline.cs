using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;

namespace RxRaft.Protocol;

/// <summary>The reactive pipeline of one node: passes each input to the step function, and performs the effects.</summary>
[Experimental("RXRAFT001")]
public static class RaftPipeline
{
    /// <summary>Runs a node until the subscription is disposed, or until it fails with the exception that halted the node.</summary>
    /// <param name="boot">The first transition, from <c>Raft.Boot</c>. Observers see it first.</param>
    /// <param name="inputs">Inputs from outside the node, from any thread. Their times are set here.</param>
    /// <param name="perform">
    /// Performs one effect when subscribed to, emits the resulting inputs, and completes when the effect is done. Effects are performed
    /// one at a time and in order, with the exceptions that <see cref="Effect"/> lists.
    /// </param>
    /// <param name="scheduler">Runs all steps and timers of this node, on a single thread, and is the clock in virtual time.</param>
    /// <param name="step">The step function; by default <see cref="Raft.Step"/>. Tests pass variants of it.</param>
    /// <returns>A cold observable: each subscription runs a separate node. Observers see a step before its effects start.</returns>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="step"/> is null.</exception>
    public static IObservable<Transition> Run(
        Transition boot,
        IObservable<Input> inputs,
        Func<Effect, IObservable<Input>> perform,
        IScheduler scheduler,
        Func<NodeState, Input, Transition>? step = null)
    {
        ArgumentNullException.ThrowIfNull(boot.State, nameof(boot));
        ArgumentNullException.ThrowIfNull(inputs);
        ArgumentNullException.ThrowIfNull(perform);
        ArgumentNullException.ThrowIfNull(scheduler);

        return Observable.Defer(() =>
        {
            var stopwatch = NodeClock.Start(scheduler);         // monotonic, unlike scheduler.Now
            var inputSources = new InputSources(
                Seq1(inputs), Observable.Never<Seq<Input.Receive>>(), Observable.Never<Input>());
            return Run(
                boot, inputSources, perform, new SchedulerInputQueue(scheduler), scheduler, () => boot.State.Now + stopwatch.Elapsed,
                step ?? Raft.Step);
        });
    }

    /// <summary>Runs a node with a given input queue and clock. Subscribe only once.</summary>
    /// <param name="boot">The first transition.</param>
    /// <param name="inputSources">All inputs from outside the pipeline.</param>
    /// <param name="perform">Performs one effect, as in the public overload.</param>
    /// <param name="inputQueue">Serializes all inputs. Belongs to this node alone.</param>
    /// <param name="timers">Runs the timer that wakes the node at its next deadline.</param>
    /// <param name="now">A clock that never goes back. It starts at the time of <paramref name="boot"/> or later.</param>
    /// <param name="step">The step function.</param>
    internal static IObservable<Transition> Run(
        Transition boot,
        InputSources inputSources,
        Func<Effect, IObservable<Input>> perform,
        IInputQueue inputQueue,
        IScheduler timers,
        Func<MonotonicTime> now,
        Func<NodeState, Input, Transition> step) =>
        Observable.Create<Transition>(observer =>
        {
            var feedback = new Subject<Input>();        // ticks, and the results of effects
            var inputs = inputQueue.ProcessInputs(inputSources with { Local = inputSources.Local.Add(feedback) }, now);

            // Not Prepend(boot): that operator would keep the recovered log in memory as long as the node runs.
            var transitions = Observable.Create<Transition>(steps =>
            {
                steps.OnNext(boot);
                return inputs.Scan(boot, (last, input) => step(last.State, input)).Subscribe(steps);
            }).Publish();

            var mergeLimit = Math.Max(EffectRunner.MinMergeLimit, boot.State.Options.Limits.BacklogLimit / 16);
            var effectResults = EffectRunner.RunEffects(transitions, perform, inputQueue, mergeLimit);

            // Ticks subscribe after Connect and miss the first `boot`, so they get its deadline.
            var ticks = transitions.ScheduleTicks(boot.State.NextDeadline, now, timers);

            // The order matters: observers see a step before its effects start, and ticks start only when the pipeline can receive them.
            var subscriptions = new CompositeDisposable(
                transitions.Subscribe(observer),
                effectResults.Subscribe(feedback),
                transitions.Connect(),
                ticks.Subscribe(feedback),
                inputQueue.Open());
            boot = default;                             // nor may the lambdas keep that log
            return subscriptions;
        });

    /// <summary>Emits a tick when a deadline of the state has passed.</summary>
    /// <remarks>
    /// A timer is replaced only by an earlier deadline. When the deadline moves later, the pending timer still fires, and the resulting
    /// state sets the next one. A timer that fires too early, as real timers may, is set again.
    /// </remarks>
    private static IObservable<Input> ScheduleTicks(
        this IObservable<Transition> transitions, MonotonicTime firstDeadline, Func<MonotonicTime> now, IScheduler scheduler) =>
        transitions
            .Scan(firstDeadline, (timerDue, step) =>
                timerDue <= step.State.Now ? step.State.NextDeadline : MonotonicTime.Min(timerDue, step.State.NextDeadline))
            .Prepend(firstDeadline)
            .DistinctUntilChanged()
            .Select(due => Observable.Create<Input>(ticks => new RepeatingTimer(scheduler, due - now(), () =>
            {
                var remaining = due - now();
                ticks.OnNext(new Input.Tick());
                return remaining > TimeSpan.Zero ? remaining : null;
            })))
            .Switch();
}
