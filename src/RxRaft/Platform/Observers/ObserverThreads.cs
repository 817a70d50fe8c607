using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>The threads that run the observers of users, for the whole process. They start when needed, and end when idle.</summary>
/// <remarks>
/// Code after <c>await observable</c> runs within an observer, and may block for ever. So before a thread runs an action, it makes sure
/// that another thread is on its way to the remaining ones. The thread pool cannot do this: it adds threads slowly, and a blocked
/// pool is a common cause of a lost lease. Quick actions share a few threads, however many subscribers there are. If those threads are
/// all slow or blocked for several pauses, their number doubles after each further one, as long as the process has threads to spare.
/// </remarks>
internal sealed class ObserverThreads : ObserverScheduler
{
    /// <summary>So many threads may come out of the reserve of the node.</summary>
    private const int ReservedThreads = 4;

    /// <summary>Threads that start fewer actions than this in a pause are slow or blocked.</summary>
    private const int MinActionsPerPause = 5;

    /// <summary>On a busy machine, quick actions look blocked for a pause or two, while their threads wait for a processor.</summary>
    private const int SlowPausesBeforeGrowth = 5;

    /// <summary>More threads would not finish quick actions sooner.</summary>
    private static readonly int ThreadsForQuickActions = Math.Max(ReservedThreads, Environment.ProcessorCount);

    /// <summary>Waking a thread takes 10 to 50 µs, so two wake-ups in this time take at most 2 % of a core.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly Queue<Action> urgent = new();
    private readonly Queue<Action> pausing = new();
    private readonly Queue<Action> paused = new();              // their pause is over
    private readonly List<AutoResetEvent> idleThreads = [];     // the last one is woken first, so that the others can end
    private readonly IScheduler timer;
    private readonly ThreadStarter starter;
    private readonly Func<bool> hasRoom;
    private int threadCount;
    private int maxBusyThreads = ThreadsForQuickActions;
    private long actionsInPause;
    private long slowPauses;
    private bool isThreadOnItsWay;
    private bool isTimerSet;

    /// <param name="timer">Ends the pauses, and tries again to start a thread.</param>
    /// <param name="starter">Starts the threads.</param>
    /// <param name="hasRoom">Whether the process can spare a thread.</param>
    public ObserverThreads(IScheduler timer, ThreadStarter starter, Func<bool> hasRoom)
    {
        (this.timer, this.starter, this.hasRoom) = (timer, starter, hasRoom);
        lock (gate) SetTimer();         // so that the timer has its thread before threads run out
    }

    public static ObserverThreads Instance { get; } = new(
        new EventLoop("raft observers' timer"), ThreadStarter.Instance,
        () => ProcessHeadroom.FindShortage(Headroom.ForNode) is null);

    /// <summary>Runs the handlers of outboxes. They cannot take the threads that their cancellation, alarms, logs and feeds need.</summary>
    public static ObserverThreads ForHandlers { get; } =
        new(Instance.timer, ThreadStarter.Instance, () => ProcessHeadroom.FindShortage(Headroom.AfterHandler) is null)
        {
            ThreadName = "raft outbox",
        };

    private string ThreadName { get; init; } = "raft observers";

    private int BusyThreads => threadCount - idleThreads.Count;

    public override bool IsConcurrent => true;

    public override ObserverScheduler Handlers => ForHandlers;

    public override IScheduler Timer => timer;

    public override string? FindShortage(Headroom headroom) => ProcessHeadroom.FindShortage(headroom);

    public override void Run(Action action)
    {
        lock (gate)
        {
            urgent.Enqueue(action);
            CallThread();
        }
    }

    /// <inheritdoc/>
    /// <remarks>One thread runs these actions. If it does not finish them within the next pause, the others become urgent.</remarks>
    public override void RunAfterPause(Action action)
    {
        lock (gate)
        {
            pausing.Enqueue(action);
            SetTimer();
        }
    }

    private void SetTimer()
    {
        if (isTimerSet) return;

        isTimerSet = true;
        actionsInPause = 0;
        timer.Schedule(Pause, EndPause);
    }

    private void EndPause()
    {
        lock (gate)
        {
            isTimerSet = false;
            while (paused.TryDequeue(out var late)) urgent.Enqueue(late);       // or a steady flow of urgent actions would starve them
            while (pausing.TryDequeue(out var action)) paused.Enqueue(action);
            var hasWaitingActions = paused.Count > 0 || urgent.Count > 0;
            var wasSlow = hasWaitingActions && actionsInPause < MinActionsPerPause * BusyThreads;
            slowPauses = wasSlow ? slowPauses + 1 : 0;
            if (!hasWaitingActions) return;

            if (BusyThreads >= maxBusyThreads && slowPauses >= SlowPausesBeforeGrowth) maxBusyThreads = 2 * BusyThreads;

            SetTimer();
            CallThread();
        }
    }

    private void CallThread()
    {
        if (isThreadOnItsWay) return;

        isThreadOnItsWay = BusyThreads < maxBusyThreads && (TryWakeThread() || TryStartThread());
        if (!isThreadOnItsWay) SetTimer();
    }

    private bool TryWakeThread()
    {
        if (idleThreads is not [.., var signal]) return false;

        idleThreads.RemoveAt(idleThreads.Count - 1);
        signal.Set();
        return true;
    }

    private bool TryStartThread()
    {
        if (threadCount >= ReservedThreads && !hasRoom()) return false;
        if (!starter.TryStart(new(RunThread) { IsBackground = true, Name = ThreadName })) return false;

        threadCount++;
        return true;
    }

    private void RunThread()
    {
        using var signal = new AutoResetEvent(false);
        var emptyContext = ExecutionContext.Capture()!;
        do
        {
            // The context keeps an observer from leaving async-local values or a synchronization context to the next one.
            for (var hasArrived = true; TakeOrBecomeIdle(signal, hasArrived) is { } action; hasArrived = false)
                ExecutionContext.Run(emptyContext, static state => ((Action)state!)(), action);
        }
        while (WaitForCall(signal));
    }

    private Action? TakeOrBecomeIdle(AutoResetEvent signal, bool hasArrived)
    {
        lock (gate)
        {
            if (hasArrived) isThreadOnItsWay = false;
            if (urgent.TryDequeue(out var action) || paused.TryDequeue(out action)) actionsInPause++;
            else BecomeIdle(signal);
            if (urgent.Count > 0) CallThread();
            return action;
        }
    }

    private void BecomeIdle(AutoResetEvent signal)
    {
        idleThreads.Add(signal);
        maxBusyThreads = Math.Min(maxBusyThreads, BusyThreads + ThreadsForQuickActions);
    }

    /// <returns>False if the thread is no longer needed.</returns>
    private bool WaitForCall(AutoResetEvent signal)
    {
        if (signal.WaitOne(MaxIdleTime)) return true;

        lock (gate)
        {
            if (idleThreads.Remove(signal))
            {
                threadCount--;
                return false;
            }
        }

        return signal.WaitOne();        // it was called just now
    }
}
