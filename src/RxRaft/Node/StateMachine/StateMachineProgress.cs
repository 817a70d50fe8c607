using System.Collections.Concurrent;
using System.Threading;

namespace RxRaft;

/// <summary>What a state machine is doing, for the <see cref="StateMachineMonitor"/> on another thread.</summary>
/// <remarks>Takes no lock, because it is updated for every entry. Each field has one writer at a time.</remarks>
internal sealed class StateMachineProgress
{
    private readonly ConcurrentQueue<StateMachineWorkItem> pending = new();
    private long queuedCount;
    private long completedCount;
    private long elapsedTicks;
    private ulong index;
    private volatile StateMachineActivity activity;

    /// <summary>The number of work items so far, including the completed ones.</summary>
    public long QueuedCount => Volatile.Read(ref queuedCount);

    /// <summary>Changes whenever the state machine makes progress. Its parts belong together only while it makes none.</summary>
    public (long CompletedCount, StateMachineActivity Activity, LogIndex Index) Position =>
        (Volatile.Read(ref completedCount), activity, new(Volatile.Read(ref index)));

    /// <summary>The oldest work item that is not completed; null if there is none.</summary>
    public StateMachineWorkItem? CurrentWork => pending.TryPeek(out var workItem) ? workItem : null;

    /// <summary>The <see cref="ApplyContext.ElapsedTime"/> of the last applied entry. It is set before that entry is answered.</summary>
    public TimeSpan ElapsedTime
    {
        get => new(Volatile.Read(ref elapsedTicks));
        set => Volatile.Write(ref elapsedTicks, value.Ticks);
    }

    /// <summary>Whether the states must not be used: their replay has not been checked yet, or they are known to be wrong.</summary>
    public bool IsStateUntrusted
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public void OnQueued(StateMachineWorkItem workItem)
    {
        pending.Enqueue(workItem);
        Volatile.Write(ref queuedCount, queuedCount + 1);
    }

    public void OnStarted(StateMachineActivity started, LogIndex entry)
    {
        Volatile.Write(ref index, entry.Value);
        activity = started;
    }

    public void OnCompleted()
    {
        OnStarted(StateMachineActivity.Applying, LogIndex.Zero);
        pending.TryDequeue(out _);
        Volatile.Write(ref completedCount, completedCount + 1);
    }
}

/// <summary>The parts of the work on an entry that run code of the application.</summary>
internal enum StateMachineActivity { Applying, Answering, CheckingTimers, CheckingReplay }
