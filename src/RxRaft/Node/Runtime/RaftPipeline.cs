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
    /// <param name="scheduler">Runs all steps and timers of this node, and is the clock in virtual time.</param>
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
            var now = () => boot.State.Now + stopwatch.Elapsed;
            var messages = Observable.Never<Seq<Input.Receive>>();
            return Run(boot, messages, Seq1(inputs), perform, new InputQueue(scheduler), scheduler, now, step ?? Raft.Step);
        });
    }

    /// <summary>Runs a node with a given input queue and clock. Subscribe only once.</summary>
    /// <param name="boot">The first transition.</param>
    /// <param name="messages">Messages from other nodes, in groups that have arrived together.</param>
    /// <param name="localInputs">The requests of this node's clients and operators, and the reports of its components.</param>
    /// <param name="perform">Performs one effect, as in the public overload.</param>
    /// <param name="queue">Merges all inputs. Belongs to this node alone.</param>
    /// <param name="timers">Runs the timer that wakes the node at its next deadline.</param>
    /// <param name="now">A clock that never goes back. It starts at the time of <paramref name="boot"/> or later.</param>
    /// <param name="step">The step function.</param>
    internal static IObservable<Transition> Run(
        Transition boot,
        IObservable<Seq<Input.Receive>> messages,
        Seq<IObservable<Input>> localInputs,
        Func<Effect, IObservable<Input>> perform,
        InputQueue queue,
        IScheduler timers,
        Func<MonotonicTime> now,
        Func<NodeState, Input, Transition> step) =>
        Observable.Create<Transition>(observer =>
        {
            var (firstDeadline, limits) = (boot.State.NextDeadline, boot.State.Options.Limits);
            var feedback = new Subject<Input>();

            var steps = queue.Merge(messages, localInputs.Add(feedback), now)
                .ScanFrom(ref boot, (last, input) => step(last.State, input))
                .Publish();
            var results = EffectRunner.RunEffects(steps, perform, queue, limits);
            var ticks = steps.ScheduleTicks(firstDeadline, now, timers);

            // The order matters: observers see a step before its effects start, and ticks start only when the queue can receive them.
            return new CompositeDisposable(
                steps.Subscribe(observer), results.Subscribe(feedback), steps.Connect(), ticks.Subscribe(feedback), queue.Open());
        });

    /// <summary>Like <c>Scan</c>, but emits the seed first, and forgets it. That seed has the whole recovered log.</summary>
    /// <param name="inputs">Subscribe only once.</param>
    /// <param name="seed">Is cleared. <c>Scan</c> and <c>Prepend</c> of Rx would keep it in memory as long as the node runs.</param>
    /// <param name="next">Computes the next transition.</param>
    private static IObservable<Transition> ScanFrom(
        this IObservable<Input> inputs, ref Transition seed, Func<Transition, Input, Transition> next)
    {
        var first = seed;
        seed = default;
        return Observable.Create<Transition>(steps =>
        {
            steps.OnNext(first);
            var subscription = inputs.Scan(first, next).Subscribe(steps);
            first = default;
            return subscription;
        });
    }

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
