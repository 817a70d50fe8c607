using System.Reactive.Concurrency;
using Microsoft.Reactive.Testing;

namespace RxRaft.Verification.Network;

/// <summary>Virtual time that runs one action at a time, and notices other threads and endless work.</summary>
internal sealed class SeedScheduler(World world) : TestScheduler
{
    private const int MaxActions = 2_000_000;

    public int ActionCount { get; private set; }

    public override IDisposable ScheduleAbsolute<TState>(TState state, long dueTime, Func<IScheduler, TState, IDisposable> action)
    {
        if (World.Current != world) world.Fail("A seed stays on its thread", Environment.StackTrace);
        return base.ScheduleAbsolute(state, dueTime, action);
    }

    /// <summary>Lets the current action take some milliseconds.</summary>
    public void Spend(int duration) => Clock += duration * TimeSpan.TicksPerMillisecond;

    /// <summary>Runs the next action. If there is none up to a time, it moves the clock there and returns false.</summary>
    public bool TryRunNext(long limit)
    {
        var next = GetNext();
        Clock = Math.Max(Clock, Math.Min(limit, next?.DueTime ?? limit));
        if (next is null || next.DueTime > limit) return false;

        world.Check(++ActionCount < MaxActions, "Nothing spins");
        next.Invoke();
        return true;
    }
}
