namespace RxRaft.Protocol;

/// <summary>The replicated state on one node, after the entries up to an index. It is immutable.</summary>
/// <param name="LastApplied">Inclusive: the index of the last applied entry.</param>
/// <param name="State">The state of the state machine.</param>
/// <param name="Sessions">The client sessions.</param>
/// <remarks>§5.1: this is the content of a snapshot. §6.3: the sessions are part of the replicated state.</remarks>
public sealed record ReplicatedState<TState, TResult>(LogIndex LastApplied, TState State, SessionTable<TResult> Sessions)
{
    /// <summary>Creates a builder that starts with this state and applies entries. This state does not change.</summary>
    public ReplicatedStateBuilder<TState, TResult> ToBuilder() => new(this);
}

/// <summary>Applies log entries to the replicated state.</summary>
public static class ReplicatedState
{
    /// <summary>Creates the state before the first entry.</summary>
    public static ReplicatedState<TState, TResult> CreateInitial<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine) =>
        new(LogIndex.Zero, stateMachine.InitialState, SessionTable<TResult>.Empty);

    /// <summary>Applies the next entry.</summary>
    /// <returns>The new replicated state, and the outcome for the client if the entry is a command.</returns>
    /// <exception cref="InvariantViolationException">The entry is not the next one.</exception>
    public static (ReplicatedState<TState, TResult> Replica, Option<RequestOutcome<TResult>> Outcome) Apply<TState, TCommand, TResult>(
        this IStateMachine<TState, TCommand, TResult> stateMachine, ReplicatedState<TState, TResult> replica, LogEntry entry)
    {
        var builder = replica.ToBuilder();
        var outcome = stateMachine.Apply(builder, entry);
        return (builder.ReplicatedState, outcome);
    }

    /// <summary>Applies the next entries. The result is the same as one by one, but this is faster.</summary>
    /// <returns>The new replicated state, and for each entry the outcome for the client if the entry is a command.</returns>
    /// <exception cref="InvariantViolationException">The entries are not the next ones, in order.</exception>
    public static (ReplicatedState<TState, TResult> Replica, Seq<Option<RequestOutcome<TResult>>> Outcomes)
        Apply<TState, TCommand, TResult>(
            this IStateMachine<TState, TCommand, TResult> stateMachine, ReplicatedState<TState, TResult> replica, Seq<LogEntry> entries)
    {
        var builder = replica.ToBuilder();
        var outcomes = new Option<RequestOutcome<TResult>>[entries.Count];
        for (var i = 0; i < outcomes.Length; i++) outcomes[i] = stateMachine.Apply(builder, entries[i]);
        return (builder.ReplicatedState, outcomes.AsSeq());
    }

    /// <summary>Applies the next entry and changes the builder.</summary>
    /// <returns>The outcome for the client if the entry is a command.</returns>
    /// <exception cref="InvariantViolationException">The entry is not the next one.</exception>
    public static Option<RequestOutcome<TResult>> Apply<TState, TCommand, TResult>(
        this IStateMachine<TState, TCommand, TResult> stateMachine, ReplicatedStateBuilder<TState, TResult> builder, LogEntry entry)
    {
        Require(entry.Index == builder.LastApplied.Next, "entries are applied in order, each once (§3.5)");

        builder.LastApplied = entry.Index;
        return entry.Payload switch
        {
            Payload.Command { Request.HasSession: false } command => ApplyCommand(stateMachine, builder, command),
            Payload.Command command => ApplyOnce(stateMachine, builder, command),
            Payload.OpenSession openSession => OpenSession(builder, openSession),
            Payload.Noop or Payload.CheckState or Payload.Configure => None,
            _ => throw Unreachable.Case(entry.Payload),
        };
    }

    private static Option<RequestOutcome<TResult>> OpenSession<TState, TResult>(
        ReplicatedStateBuilder<TState, TResult> builder, Payload.OpenSession openSession)
    {
        builder.OpenSession(openSession.MaxSessions);
        return None;
    }

    private static RequestOutcome<TResult>.Applied ApplyCommand<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine, ReplicatedStateBuilder<TState, TResult> builder, Payload.Command command)
    {
        (builder.State, var result) = stateMachine.Apply(
            builder.State, stateMachine.CommandSerializer.Deserialize(command.Bytes), new(1, TimeSpan.Zero, builder.LastApplied));
        return new RequestOutcome<TResult>.Applied(result);
    }

    private static Option<RequestOutcome<TResult>> ApplyOnce<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine, ReplicatedStateBuilder<TState, TResult> builder, Payload.Command command)
    {
        var (id, sequence) = command.Request;
        if (builder.FindSession(id) is not { } session) return new RequestOutcome<TResult>.SessionExpired(id);
        if (sequence < session.FirstUnanswered) return None;        // the client has already received the answer
        if (session.Find(sequence).Case is RequestOutcome<TResult>.Applied previous) return previous;

        var outcome = ApplyCommand(stateMachine, builder, command);
        session.Add(builder.LastApplied, command, outcome);
        return outcome;
    }
}
