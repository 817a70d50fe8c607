namespace RxRaft;

/// <summary>Shows other threads how far one state machine has come, and what it has applied. Not thread-safe.</summary>
/// <param name="states">Gets every state with the index of its entry.</param>
/// <param name="feed">Gets the applied commands, if there is one.</param>
/// <param name="progress">Gets what the state machine is doing, and its clock.</param>
internal sealed class StatePublisher<TState>(
    IObserver<(LogIndex Index, TState State)> states, NodeFeed<TState>? feed, StateMachineProgress progress)
{
    public void OnApplying(LogIndex index)
    {
        feed?.OnApplying();
        progress.OnStarted(StateMachineActivity.Applying, index);
    }

    /// <param name="command">Null if the entry has not changed the state by a command.</param>
    public void OnApplied(ReplicatedStateBuilder<TState> current, EntryRun run, in AppliedCommand? command)
    {
        progress.ElapsedTime = current.ElapsedTime;
        var position = new LogPosition(run.First.Term, current.LastApplied);
        feed?.OnApplied(command, position, current.State, isConfiguration: run.First.Payload is Payload.Configure);
        states.OnNext((current.LastApplied, current.State));
    }

    public void OnErasure(LogIndex index) => feed?.OnErasure(index);

    public void OnAnswering(LogIndex index) => progress.OnStarted(StateMachineActivity.Answering, index);

    public void OnSkipped(ReplicatedStateBuilder<TState> current, EntryRun run)
    {
        feed?.Window.Skip(new(run.First.Term, current.LastApplied));
        states.OnNext((current.LastApplied, current.State));
    }

    /// <summary>Publishes only the clock of a snapshot. The sections of other state machines may still be unreadable.</summary>
    public void OnSectionRestored(ReplicatedStateBuilder<TState> current) => progress.ElapsedTime = current.ElapsedTime;

    public void OnRestored(ReplicatedStateBuilder<TState> current, Snapshot snapshot)
    {
        feed?.OnRestored(snapshot.LastIncluded, current.State);
        states.OnNext((current.LastApplied, current.State));
    }

    /// <inheritdoc cref="IMachineReplica.End"/>
    public void End(Exception? reason) => states.OnEnded(reason);
}
