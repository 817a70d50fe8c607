using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Runtime.ExceptionServices;

namespace RxRaft;

/// <summary>Runs a reducer under <c>Scan</c>, carries out its effects, and ticks at its deadline.</summary>
/// <remarks>Use it on its loop. Any thread may read <see cref="State"/>.</remarks>
internal sealed class ReducerRunner<TState, TInput, TEffect> : IDisposable where TState : class, IReducer<TState, TInput, TEffect>
{
    private readonly IEventLoop loop;
    private readonly Func<TInput> createTick;
    private readonly Action<TEffect> execute;
    private readonly Subject<TInput> inputs = new();
    private readonly Subject<TState> states = new();
    private readonly Queue<TInput> waiting = new();
    private readonly SerialDisposable timer = new();
    private MonotonicTime timerDue = MonotonicTime.Never;

    /// <param name="loop">Has the clock and the timers.</param>
    /// <param name="start">The first state.</param>
    /// <param name="createTick">Creates the input for a deadline.</param>
    /// <param name="execute">Carries out one effect.</param>
    public ReducerRunner(IEventLoop loop, TState start, Func<TInput> createTick, Action<TEffect> execute)
    {
        (this.loop, State, this.createTick, this.execute) = (loop, start, createTick, execute);
        inputs
            .Scan(new Decision<TState, TEffect>(start), (last, input) => last.State.Step(input, loop.Time))
            .Subscribe(CarryOut);
        SetTimer();
    }

    public TState State { get; private set; }

    /// <summary>The current state, and then that after the effects of each step. Subscribe on the loop, outside a step.</summary>
    public IObservable<TState> States => Observable.Defer(() => states.StartWith(State));

    /// <summary>Makes a step. An input that an effect causes waits for the other effects of its step.</summary>
    public void Step(TInput input)
    {
        if (timer.IsDisposed) return;

        waiting.Enqueue(input);
        if (waiting.Count > 1) return;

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
            // The owner of the loop must learn of it. A reader that has called this would only close its connection.
            Dispose();
            loop.Schedule(ExceptionDispatchInfo.Capture(defect).Throw);
        }
    }

    /// <summary>Ends the steps and their effects.</summary>
    public void Dispose() => timer.Dispose();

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
        timer.Disposable = due == MonotonicTime.Never ? null : loop.Schedule(Scheduler.Normalize(due - loop.Time), Tick);
    }

    private void Tick()
    {
        timerDue = MonotonicTime.Never;
        Step(createTick());
    }
}
