namespace RxRaft.Tests;

/// <summary>Applies the next entry of the log to a replicated state.</summary>
internal static class ReplicatedStateExtensions
{
    public static (ReplicatedState<string> Replica, Option<RequestOutcome<RaftResult>> Outcome) Apply(
        this ReplicatedState<string> state, Payload payload) =>
        TextStateMachine.Instance.Apply(state, new LogEntry(new(T(1), state.LastApplied.Next), payload));

    public static ReplicatedState<string> OpenSession(this ReplicatedState<string> state, int maximum = 8) =>
        state.Apply(new Payload.OpenSession(Samples.Request(1), maximum)).Replica;

    public static ReplicatedState<string> OpenOrderedSession(this ReplicatedState<string> state) =>
        state.Apply(new Payload.OpenSession(Samples.Request(1), MaxSessions: 8) { IsOrdered = true }).Replica;

    public static ReplicatedState<string> Write(
        this ReplicatedState<string> state, SessionId session, ulong sequence, string text, ulong firstUnanswered = 1) =>
        state.Apply(TextStateMachine.CreateCommand(session, sequence, text, firstUnanswered)).Replica;
}
