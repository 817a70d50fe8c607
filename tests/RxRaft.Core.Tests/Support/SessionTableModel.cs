using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>A simple model of client sessions (§6.3), with mutable dictionaries.</summary>
internal sealed class SessionTableModel(int maxSessions)
{
    public sealed class Session
    {
        public LogIndex LastUsed { get; set; }
        public ulong FirstUnanswered { get; set; } = 1;
        public SortedDictionary<ulong, string?> Results { get; } = [];
    }

    public string State { get; private set; } = "";

    public SortedDictionary<ulong, Session> Sessions { get; } = [];

    public Option<RequestOutcome<RaftResult>> Apply(LogEntry entry)
    {
        if (entry.Payload is Payload.OpenSession)
        {
            Sessions.Add(entry.Index.Value, new() { LastUsed = entry.Index });
            if (Sessions.Count > maxSessions) Sessions.Remove(Sessions.MinBy(session => session.Value.LastUsed).Key);
        }

        return entry.Payload is Payload.Command command ? ApplyOnce(entry.Index, command) : None;
    }

    private Option<RequestOutcome<RaftResult>> ApplyOnce(LogIndex index, Payload.Command command)
    {
        var (id, sequence) = command.Request;
        if (id == SessionId.None) return TextResults.Applied(AppendText(command));
        if (!Sessions.TryGetValue(id.Value, out var session)) return new RequestOutcome<RaftResult>.SessionExpired(id);
        if (sequence < session.FirstUnanswered) return None;
        if (session.Results.TryGetValue(sequence, out var previous)) return TextResults.Applied(previous);

        (session.LastUsed, session.FirstUnanswered) = (index, Math.Max(session.FirstUnanswered, command.FirstUnanswered));
        var result = AppendText(command);
        session.Results.Add(sequence, result);
        foreach (var received in session.Results.Keys.Where(number => number < session.FirstUnanswered).ToList())
            session.Results.Remove(received);
        return TextResults.Applied(result);
    }

    /// <summary>Returns the text before, or null if it was empty.</summary>
    private string? AppendText(Payload.Command command)
    {
        var previous = State.Length == 0 ? null : State;
        State += TextStateMachine.Instance.Deserialize(command.Bytes);
        return previous;
    }
}
