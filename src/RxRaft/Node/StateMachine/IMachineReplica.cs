using System.Buffers;

namespace RxRaft;

/// <summary>A <see cref="MachineReplica{TState}"/> with any type of state.</summary>
internal interface IMachineReplica
{
    /// <summary>The name of the state machine in the protocol: <see cref="StateMachineLevel.Main"/> for <c>main</c>.</summary>
    string MachineName { get; }

    /// <summary>The highest level that the state machine supports.</summary>
    int MaxFeatureLevel { get; }

    /// <summary>The clocks and the index of the last entry.</summary>
    ApplyContext Context { get; }

    /// <summary>Applies entries that are for this state machine or for all, up to the first one that cannot be applied.</summary>
    /// <param name="hasLostLease">Whether a state machine has ended a lease that the first entry needs.</param>
    /// <returns>Null if all were applied.</returns>
    Input.ApplyStopped? Apply(EntryRun run, bool hasLostLease = false);

    /// <summary>Returns whether the current state has a lease that this state machine has granted.</summary>
    bool HoldsLease(Fence fence);

    /// <summary>Passes entries of another state machine. They advance the index and the clocks, and wake no observer.</summary>
    void Skip(EntryRun run);

    /// <summary>Ends a batch of entries, and returns the reports of the commands for which the state machine has thrown.</summary>
    Seq<Input> EndBatch();

    /// <summary>Returns an immutable copy of all that a snapshot contains.</summary>
    IStateCopy Copy();

    /// <summary>Returns the upgrade of the current state, for a dry run.</summary>
    StateUpgrade CaptureUpgrade();

    /// <summary>Replaces the state with its section of a snapshot. Throws if it cannot be read.</summary>
    Option<DroppedResults> Restore(Snapshot snapshot, ReadOnlySequence<byte> section);

    /// <summary>Continues after a snapshot from before this state machine was added, with the clocks of that snapshot.</summary>
    void RestoreInitial(Snapshot snapshot, ApplyContext clocks);

    /// <summary>Shows the restored state to observers, once all sections of its snapshot have been read.</summary>
    void Publish(Snapshot snapshot);

    /// <inheritdoc cref="TimerRunner{TState}.AddWakeUps"/>
    IObservable<StateMachineWorkItem> AddWakeUps(IObservable<StateMachineWorkItem> work);

    /// <summary>Fires the timers that are due, or forgets them all if the node no longer applies entries.</summary>
    void CheckTimers(bool isWakeUp, bool isApplying);

    /// <summary>Ends the stream of states, with the reason of a halt or null.</summary>
    void End(Exception? reason);
}
