using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Runtime.ExceptionServices;
using System.Threading;

namespace RxRaft;

/// <summary>Runs a reducer under <c>Scan</c>, carries out its effects, and ticks at its deadline. Thread-safe.</summary>
/// <remarks>A step and its effects run within a lock, on the thread that has brought the input.</remarks>
internal sealed class ReducerRunner<TState, TInput, TEffect> : IDisposable where TState : class, IReducer<TState, TInput, TEffect>
{
    private readonly Lock gate = new();
    private readonly IScheduler timers;
    private readonly Func<MonotonicTime> now;
    private readonly Func<TInput> createTick;
    private readonly Action<TEffect> execute;
    private readonly Subject<TInput> inputs = new();
    private readonly Subject<TState> states = new();
    private readonly Queue<TInput> waiting = new();
    private readonly SerialDisposable timer = new();
    private MonotonicTime timerDue = MonotonicTime.Never;
    private List<Action>? deferred;

    /// <summary>Creates a runner with the clock and the timers of a loop.</summary>
    public ReducerRunner(IEventLoop loop, TState start, Func<TInput> createTick, Func<TEffect, Action> interpret)
        : this(loop, () => loop.Time, start, createTick, interpret) { }

    /// <param name="timers">Runs the ticks, and gets the exception of a defect.</param>
    /// <param name="now">The clock.</param>
    /// <param name="start">The first state.</param>
    /// <param name="createTick">Creates the input for a deadline.</param>
    /// <param name="interpret">
    /// Returns the action of one effect, which runs at once and must not block. It returns a value so that it can be a switch expression:
    /// the compiler reports a forgotten effect there, and not in a switch statement.
    /// </param>
    public ReducerRunner(IScheduler timers, Func<MonotonicTime> now, TState start, Func<TInput> createTick, Func<TEffect, Action> interpret)
    {
        (this.timers, this.now, State, this.createTick) = (timers, now, start, createTick);
        execute = effect => interpret(effect).Invoke();
        inputs
            .Scan(new Decision<TState, TEffect>(start), (last, input) => last.State.Step(input, now()))
            .Subscribe(CarryOut);
        lock (gate) SetTimer();
    }

    /// <summary>Creates a runner whose effects are observables. Their values are its next inputs.</summary>
    /// <param name="timers">Runs the ticks, and gets the exception of a defect.</param>
    /// <param name="now">The clock.</param>
    /// <param name="start">The first state.</param>
    /// <param name="createTick">Creates the input for a deadline.</param>
    /// <param name="perform">
    /// Called within the lock, in the order of the effects. Its result is subscribed when the lock is free again, so that may take other
    /// locks. It must neither block nor fail, and must end by itself.
    /// </param>
    public ReducerRunner(
        IScheduler timers, Func<MonotonicTime> now, TState start, Func<TInput> createTick, Func<TEffect, IObservable<TInput>> perform)
        : this(timers, now, start, createTick, interpret: _ => () => { }) => execute = effect =>
    {
        var results = perform(effect);
        Defer(() => results.Subscribe(Step, Halt));
    };

    public TState State { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The current state, and then that after the effects of each step. Subscribe while no step can run.</summary>
    public IObservable<TState> States => Observable.Defer(() => states.StartWith(State));

    /// <summary>Makes a step. An input that an effect causes waits for the other effects of its step.</summary>
    public void Step(TInput input)
    {
        List<Action>? actions;
        lock (gate)
        {
            if (timer.IsDisposed) return;

            waiting.Enqueue(input);
            if (waiting.Count > 1) return;

            StepWaiting();
            (actions, deferred) = (deferred, null);
        }

        actions?.ForEach(static action => action());
    }

    /// <summary>Lets an effect run code that takes other locks. It runs on the same thread, when this lock is free again.</summary>
    public void Defer(Action action) => (deferred ??= []).Add(action);

    /// <summary>Ends the steps and their effects.</summary>
    public void Dispose() => timer.Dispose();

    private void StepWaiting()
    {
        try
        {
            while (!timer.IsDisposed && waiting.TryPeek(out var next))
            {
                inputs.OnNext(next);
                waiting.Dequeue();
            }
        }
        catch (Exception defect)
        {
            Halt(defect);
        }
    }

    /// <remarks>The owner of the loop must learn of it. A reader that has called a step would only close its connection.</remarks>
    private void Halt(Exception defect)
    {
        Dispose();
        timers.Schedule(ExceptionDispatchInfo.Capture(defect).Throw);
    }

    private void CarryOut(Decision<TState, TEffect> decision)
    {
        State = decision.State;
        for (var i = 0; i < decision.Effects.Count && !timer.IsDisposed; i++) execute(decision.Effects[i]);
        SetTimer();
        states.OnNext(State);
    }

    private void SetTimer()
    {
        var due = State.Deadline;
        if (due == timerDue) return;

        timerDue = due;
        timer.Disposable = due == MonotonicTime.Never ? null : timers.Schedule(Scheduler.Normalize(due - now()), Tick);
    }

    private void Tick()
    {
        lock (gate) timerDue = MonotonicTime.Never;
        Step(createTick());
    }
}
