using System.Collections.Generic;

namespace RxRaft.TestSupport;

/// <summary>Steps a reducer, with a clock that starts at 0. Times are milliseconds.</summary>
internal sealed class ReducerRun<TState, TInput, TEffect>(TState start, TInput tick) where TState : IReducer<TState, TInput, TEffect>
{
    private MonotonicTime now;

    public TState State { get; private set; } = start;

    public double Now => now.SinceStart.TotalMilliseconds;

    public void Given(params TInput[] inputs)
    {
        foreach (var input in inputs) When(input);
    }

    public TEffect[] When(TInput input)
    {
        (State, var effects) = State.Step(input, now);
        return [.. effects];
    }

    /// <summary>Ticks at each deadline up to a time, inclusive, and returns the effects.</summary>
    /// <param name="time">The new time.</param>
    /// <param name="createTick">Replaces the usual tick.</param>
    public List<(double Time, TEffect Effect)> WaitUntil(double time, Func<TInput>? createTick = null)
    {
        var end = new MonotonicTime(TimeSpan.FromMilliseconds(time));
        var effects = new List<(double, TEffect)>();
        while (State.Deadline <= end)
        {
            now = MonotonicTime.Max(now, State.Deadline);
            foreach (var effect in When(createTick is null ? tick : createTick())) effects.Add((Now, effect));
            if (State.Deadline <= now) throw new InvalidOperationException("The reducer would tick for ever");
        }

        now = end;
        return effects;
    }
}
