using System.Reactive.Concurrency;
using System.Runtime.CompilerServices;

namespace RxRaft.Testing;

/// <summary>Operations on the two kinds of virtual-time schedulers: <c>TestScheduler</c> and <see cref="HistoricalScheduler"/>.</summary>
internal static class VirtualTime
{
    /// <summary>The date at which a simulation begins, unless its scheduler has a date.</summary>
    public static readonly DateTimeOffset FirstDay = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Returns by how much the wall clock of a simulation is ahead of its scheduler, which may begin in the year 1.</summary>
    public static TimeSpan GetDateOffset(IScheduler scheduler) =>
        scheduler.Now < DateTimeOffset.UnixEpoch ? FirstDay - DateTimeOffset.MinValue : TimeSpan.Zero;

    public static bool IsVirtual(IScheduler scheduler) =>
        scheduler is VirtualTimeSchedulerBase<long, long> or VirtualTimeSchedulerBase<DateTimeOffset, TimeSpan>;

    /// <exception cref="InvalidOperationException">The scheduler runs in real time.</exception>
    public static void Advance(IScheduler scheduler, TimeSpan duration)
    {
        switch (scheduler)
        {
            case VirtualTimeSchedulerBase<long, long> ticks: ticks.AdvanceBy(duration.Ticks); break;
            case VirtualTimeSchedulerBase<DateTimeOffset, TimeSpan> history: history.AdvanceBy(duration); break;
            default:
                throw new InvalidOperationException(
                    $"{scheduler.GetType().Name} runs in real time; use a virtual-time scheduler such as TestScheduler");
        }
    }

    /// <summary>Returns the time until the next action of a scheduler is due; null if it has none.</summary>
    public static TimeSpan? FindNextAction(IScheduler scheduler) => scheduler switch
    {
        VirtualTimeSchedulerBase<long, long> ticks when Queue<long, long>.GetNext(ticks) is { } next => new(next.DueTime - ticks.Clock),
        VirtualTimeSchedulerBase<DateTimeOffset, TimeSpan> history =>
            Queue<DateTimeOffset, TimeSpan>.GetNext(history)?.DueTime - history.Clock,
        _ => null,
    };

    /// <summary>Calls a protected member, because the test has created the scheduler.</summary>
    private static class Queue<TAbsolute, TRelative> where TAbsolute : IComparable<TAbsolute>
    {
        [UnsafeAccessor(UnsafeAccessorKind.Method)]
        public static extern IScheduledItem<TAbsolute>? GetNext(VirtualTimeSchedulerBase<TAbsolute, TRelative> scheduler);
    }
}
