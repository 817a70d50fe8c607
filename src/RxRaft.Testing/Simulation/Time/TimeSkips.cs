using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>Stops and restarts the protocol clocks of one simulation together: see <see cref="NodeState.ApplicationTime"/>.</summary>
/// <remarks>
/// A skip does not move time. It only takes the timers of heartbeats, renewals and monitors out of the scheduler, which then has nothing
/// to do until a timer of the application is due. Any work for a protocol clock ends the skip, so no call can wait for a stopped clock.
/// </remarks>
internal sealed class TimeSkips(IScheduler scheduler)
{
    private const int MinTimerCapacity = 64;

    private readonly IStopwatch stopwatch = scheduler.StartStopwatch();

    /// <summary>The timers of all clocks, oldest first. Those that have ended are removed in batches.</summary>
    private readonly List<ISkippableTimer> timers = [];

    private int timerCapacity = MinTimerCapacity;
    private TimeSpan endedSkips;
    private TimeSpan? skipStart;

    /// <summary>Called with the length of each skip, after its end.</summary>
    public event Action<TimeSpan>? Ended;

    public bool IsSkipping => skipStart is not null;

    /// <summary>The time for which the protocol clocks have stood still until now.</summary>
    public TimeSpan SkippedTime => skipStart is { } start ? endedSkips + stopwatch.Elapsed - start : endedSkips;

    /// <summary>The simulated time without the skips.</summary>
    public TimeSpan ProtocolTime => stopwatch.Elapsed - SkippedTime;

    /// <summary>The protocol time of the last call, fault or command.</summary>
    public TimeSpan LastActivity { get; private set; }

    /// <summary>The protocol time since then.</summary>
    public TimeSpan QuietTime => ProtocolTime - LastActivity;

    /// <summary>Whether the running action belongs to a protocol clock. Otherwise the test or the application is running.</summary>
    public bool IsInProtocolAction { get; set; }

    /// <summary>The remaining times of all timers on the application clocks.</summary>
    public IEnumerable<TimeSpan> ApplicationTimers =>
        timers.Where(timer => timer is { IsPending: true, IsOnProtocolClock: false }).Select(timer => timer.Remaining);

    public void Begin()
    {
        skipStart ??= stopwatch.Elapsed;
        RescheduleTimers();
    }

    /// <summary>Ends the current skip, if there is one.</summary>
    public void End()
    {
        if (skipStart is not { } start) return;

        var length = stopwatch.Elapsed - start;
        (endedSkips, skipStart) = (endedSkips + length, null);
        RescheduleTimers();
        Ended?.Invoke(length);
    }

    /// <summary>Ends the current skip, and restarts the <see cref="QuietTime"/>.</summary>
    public void NoteActivity()
    {
        End();
        LastActivity = ProtocolTime;
    }

    /// <summary>Called before a protocol clock gets work. Work that the protocol gives itself is no activity.</summary>
    public void OnProtocolWork()
    {
        if (IsInProtocolAction) End();
        else NoteActivity();
    }

    public void Add(ISkippableTimer timer)
    {
        if (timers.Count == timerCapacity) RemoveEndedTimers();
        timers.Add(timer);
    }

    /// <remarks>Timers that are due together keep their order, on which the order of messages depends.</remarks>
    private void RescheduleTimers()
    {
        RemoveEndedTimers();
        foreach (var timer in timers) timer.Reschedule();
    }

    private void RemoveEndedTimers()
    {
        timers.RemoveAll(timer => !timer.IsPending);
        timerCapacity = Math.Max(MinTimerCapacity, 2 * timers.Count);
    }
}

/// <summary>A timer on a clock whose rate changes when a skip begins or ends.</summary>
internal interface ISkippableTimer
{
    /// <summary>False once it has fired or was cancelled.</summary>
    bool IsPending { get; }

    bool IsOnProtocolClock { get; }

    /// <summary>The time until it is due, on its clock.</summary>
    TimeSpan Remaining { get; }

    /// <summary>Schedules the remaining time at the current rate of its clock.</summary>
    void Reschedule();
}
