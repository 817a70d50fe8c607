using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>The threads that run the observers of users, for the whole process. They start when needed, and end when idle.</summary>
/// <remarks>
/// Code after <c>await observable</c> runs within an observer, and may block for ever. So before a thread runs an action, it makes sure
/// that another thread is on its way to the remaining ones. The thread pool cannot do this: it adds threads slowly, and a blocked
/// pool is a common cause of a lost lease.
/// </remarks>
internal sealed class ObserverThreads : ObserverScheduler
{
    /// <summary>Waking a thread takes 10 to 50 µs, so two wake-ups in this time take at most 2 % of a core.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly Queue<Action> urgent = new();
    private readonly Queue<Action> pausing = new();
    private readonly Queue<Action> paused = new();              // their pause is over
    private readonly List<AutoResetEvent> idleThreads = [];     // the last one is woken first, so that the others can end
    private readonly IScheduler timer;
    private bool isThreadOnItsWay;
    private bool isTimerSet;

    private ObserverThreads(IScheduler timer) => this.timer = timer;

    public static ObserverThreads Instance { get; } = new(new DedicatedThreadScheduler("raft observers' timer"));

    public override bool IsConcurrent => true;

    public override void Run(Action action)
    {
        lock (gate)
        {
            urgent.Enqueue(action);
            CallThread();
        }
    }

    /// <inheritdoc/>
    /// <remarks>One thread runs these actions. If it does not finish them within the next pause, one more thread joins it.</remarks>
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
        timer.Schedule(Pause, EndPause);
    }

    private void EndPause()
    {
        lock (gate)
        {
            isTimerSet = false;
            while (pausing.TryDequeue(out var action)) paused.Enqueue(action);
            if (paused.Count == 0) return;

            SetTimer();
            CallThread();
        }
    }

    private void CallThread()
    {
        if (isThreadOnItsWay) return;

        if (idleThreads is [.., var signal])
        {
            idleThreads.RemoveAt(idleThreads.Count - 1);
            signal.Set();
        }
        else new Thread(RunThread) { IsBackground = true, Name = "raft observers" }.UnsafeStart();

        isThreadOnItsWay = true;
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
            if (!urgent.TryDequeue(out var action) && !paused.TryDequeue(out action)) idleThreads.Add(signal);
            if (urgent.Count > 0) CallThread();
            return action;
        }
    }

    /// <returns>False if the thread is no longer needed.</returns>
    private bool WaitForCall(AutoResetEvent signal)
    {
        if (signal.WaitOne(MaxIdleTime)) return true;

        lock (gate)
        {
            if (idleThreads.Remove(signal)) return false;
        }

        return signal.WaitOne();        // it was called just now
    }
}
