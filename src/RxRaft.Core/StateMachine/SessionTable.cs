namespace RxRaft.Protocol;

/// <summary>The session of one client.</summary>
/// <param name="LastUsedIndex">The index of its latest command, or of the entry that opened it.</param>
/// <param name="Results">The outcomes of its commands that the client may still request again.</param>
internal readonly record struct StoredSession(LogIndex LastUsedIndex, SessionResults Results)
{
    /// <summary>
    /// The only new sequence number that an ordered session accepts; none if the session accepts any order.
    /// See <see cref="Payload.OpenSession.IsOrdered"/>.
    /// </summary>
    public Option<ulong> NextSequence { get; init; }

    /// <summary>See <see cref="Payload.OpenSession.Lifetime"/>.</summary>
    public TimeSpan Lifetime { get; init; }

    /// <summary>
    /// The <see cref="ApplyContext.ElapsedTime"/> of its latest command, even a repeated one. A new session has none until the next command
    /// of any client, because only commands advance that clock, and it may be hours behind.
    /// </summary>
    public Option<TimeSpan> LastUsedTime { get; init; }

    /// <summary>The stream for which its commands count; null if it has claimed none.</summary>
    internal StreamName? Stream { get; init; }

    internal bool HasExpired(TimeSpan now) => LastUsedTime.IsSome && now - (TimeSpan)LastUsedTime > Lifetime;
}

/// <summary>All client sessions. They are part of the replicated state, so they are the same on every node at the same index.</summary>
/// <param name="ById">The open sessions.</param>
/// <remarks>
/// §6.3: "The session tracks the latest serial number processed for the client, along with the associated response". Here a
/// client may also have several commands pending at the same time. Sessions ensure that a command is applied only once, even
/// if it is in the log several times.
/// </remarks>
internal sealed record SessionTable(Map<Ascending<SessionId>, SessionId, StoredSession> ById)
{
    /// <summary>No sessions.</summary>
    public static readonly SessionTable Empty = new(Map<Ascending<SessionId>, SessionId, StoredSession>());

    /// <summary>The streams with a name. They outlive their sessions.</summary>
    internal Map<Ascending<StreamName>, StreamName, NamedStream> Streams { get; init; }

    /// <summary>Opens a session. If there are too many, the least recently used ones are removed.</summary>
    /// <param name="index">The index of the entry that opens the session. It becomes the session id.</param>
    /// <param name="request">That entry.</param>
    internal SessionTable OpenSession(LogIndex index, Payload.OpenSession request)
    {
        var session = new StoredSession(index, SessionResults.Empty)
        {
            NextSequence = request.IsOrdered ? 1UL : None,
            Lifetime = request.Lifetime,
        };
        var sessions = ById.Add(request.GetSessionId(index), session);
        while (sessions.Count > request.MaxSessions) sessions = sessions.Remove(FindLeastRecentlyUsed(sessions));
        return With(sessions);
    }

    /// <summary>Begins the lifetime of the sessions that were opened since the last command.</summary>
    internal SessionTable BeginLifetimes(TimeSpan now) => With(ById.Fold(ById, (sessions, id, session) =>
        session.LastUsedTime.IsNone ? sessions.SetItem(id, session with { LastUsedTime = now }) : sessions));

    internal SessionTable RemoveExpired(TimeSpan now) =>
        With(ById.Fold(ById, (sessions, id, session) => session.HasExpired(now) ? sessions.Remove(id) : sessions));

    internal SessionTable EraseResults() => With(ById.Fold(ById, (sessions, id, session) =>
        sessions.SetItem(id, session with { Results = session.Results.Erase() })));

    /// <summary>Replaces a session, and adds the commands that it has applied meanwhile to its stream.</summary>
    /// <param name="lastCommand">The fingerprint of the last of those; 0 if it is unknown.</param>
    internal SessionTable SetSession(SessionId id, StoredSession session, ulong lastCommand = 0)
    {
        var updated = With(ById.SetItem(id, session));
        if (session.Stream is not { } name) return updated;

        var added = (long)((ulong)session.NextSequence - (ulong)ById[id].NextSequence);
        if (added == 0) return updated;

        var stream = new NamedStream(id, Streams[name].AppliedCount + added) { LastCommand = lastCommand };
        return updated with { Streams = Streams.SetItem(name, stream) };
    }

    private SessionTable With(Map<Ascending<SessionId>, SessionId, StoredSession> sessions) => this with { ById = sessions };

    private static SessionId FindLeastRecentlyUsed(Map<Ascending<SessionId>, SessionId, StoredSession> sessions)
    {
        var (leastRecentlyUsed, lowestIndex) = (SessionId.None, new LogIndex(ulong.MaxValue));
        foreach (var (id, session) in sessions)
            if (session.LastUsedIndex < lowestIndex) (leastRecentlyUsed, lowestIndex) = (id, session.LastUsedIndex);
        return leastRecentlyUsed;
    }
}
