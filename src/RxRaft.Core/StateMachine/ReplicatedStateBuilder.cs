namespace RxRaft.Protocol;

/// <summary>
/// A mutable form of <see cref="ReplicatedState{TState}"/> to which entries are applied one after the other.
/// </summary>
/// <remarks>
/// Not thread-safe. It exists for speed: many entries arrive at once, mostly from few clients, and creating a new immutable
/// state and session table for each entry would often cost more than the state machine itself. Reading
/// <see cref="ReplicatedState"/> in between does not affect later results.
/// </remarks>
internal sealed class ReplicatedStateBuilder<TState>
{
    private readonly ActiveSession activeSession = new();
    private SessionTable sessions;                             // the active session in it is out of date
    private TimeSpan timeBeforeCommand;
    private bool hasNewSessions;                                        // their lifetimes begin with the next command

    internal ReplicatedStateBuilder(ReplicatedState<TState> replica)
    {
        (LastApplied, State, sessions) = (replica.LastApplied, replica.State, replica.Sessions);
        (FeatureLevel, ElapsedTime) = (replica.FeatureLevel, replica.ElapsedTime);
        LibraryLevel = replica.LibraryLevel;
        Keys = new(replica.KeyedResults);
        WallClock = replica.WallClock;
        AwaitsRestore = replica.AwaitsRestore;
        hasNewSessions = sessions.ById.Exists(session => session.LastUsedTime.IsNone);
    }

    /// <summary>Inclusive: the index of the last applied entry.</summary>
    public LogIndex LastApplied { get; internal set; }

    /// <summary>The state of the state machine after that entry.</summary>
    public TState State { get; internal set; }

    /// <summary>The replicated state after that entry. The returned value is immutable.</summary>
    public ReplicatedState<TState> ReplicatedState => new(LastApplied, State, RemoveExpiredSessions())
    {
        FeatureLevel = FeatureLevel,
        LibraryLevel = LibraryLevel,
        ElapsedTime = ElapsedTime,
        WallClock = WallClock,
        KeyedResults = Keys.ToImmutable(),
        AwaitsRestore = AwaitsRestore,
    };

    /// <summary>The name of the state machine that owns this state. It selects the feature level in a configuration.</summary>
    internal string MachineName { get; init; } = StateMachineLevel.Main;

    internal int FeatureLevel { get; set; }

    /// <inheritdoc cref="ReplicatedState{TState}.LibraryLevel"/>
    internal int LibraryLevel { get; set; }

    /// <inheritdoc cref="ReplicatedState{TState}.AwaitsRestore"/>
    internal bool AwaitsRestore { get; set; }

    /// <summary>That of the entry that is being applied. It is not part of the state.</summary>
    internal Term Term { get; set; }

    /// <summary>The last entry whose command the state machine has applied without an exception. It is not part of the state.</summary>
    internal LogIndex LastCommand { get; set; }

    /// <summary>Gets the outcome of each command that is applied, and returns the one that a repeated request gets. It may throw.</summary>
    internal Func<RequestOutcome<RaftResult>, RequestOutcome<RaftResult>>? ReviewOutcome { get; set; }

    /// <summary>What <see cref="ReviewOutcome"/> has returned instead of the outcome of an entry. It is not part of the state.</summary>
    internal (LogIndex Index, RequestOutcome<RaftResult>? Outcome) Replacement { get; set; }

    /// <summary>The command of the last timer that has fired. It is not part of the state.</summary>
    internal ReadOnlyMemory<byte> LastTimerCommand { get; set; }

    /// <summary>The answer to the last <see cref="Payload.ClaimStream"/>. It is not part of the state.</summary>
    internal RequestOutcome<StreamProgress> LastClaim { get; private set; } = new RequestOutcome<StreamProgress>.Unknown();

    internal TimeSpan ElapsedTime { get; private set; }

    internal DateTimeOffset WallClock { get; set; }

    /// <summary>The term of the last entry that has advanced the clock. It is not part of the state.</summary>
    internal Term ClockTerm { get; private set; }

    internal KeyTable Keys { get; }

    /// <summary>That of the entry that is being applied.</summary>
    internal ApplyContext Context =>
        new(FeatureLevel, ElapsedTime, LastApplied) { Term = Term, WallClock = WallClock, LibraryLevel = LibraryLevel };

    /// <summary>Adds the time before a command, and removes idempotency keys that have expired.</summary>
    internal void AdvanceClock(TimeSpan duration)
    {
        timeBeforeCommand = ElapsedTime;
        ElapsedTime += duration;
        ClockTerm = Term;
        if (hasNewSessions) BeginLifetimes();
        if (Keys.Count == 0) return;

        if (LibraryLevel < KeyRules.LibraryLevel) Keys.RemoveExpired(ElapsedTime);
        else Keys.RemoveBefore(ElapsedTime - KeyRules.Retention);
    }

    /// <summary>Returns what a session or a key keeps of the outcome of the entry that is being applied.</summary>
    internal RequestOutcome<RaftResult> GetStored(RequestOutcome<RaftResult> outcome) =>
        Replacement.Index == LastApplied ? Replacement.Outcome! : outcome.WithoutException();

    /// <summary>Opens a session. The index of the last entry becomes its id.</summary>
    internal void OpenSession(Payload.OpenSession request)
    {
        sessions = RemoveExpiredSessions().OpenSession(LastApplied, request);
        hasNewSessions = true;
    }

    internal void ClaimStream(Payload.ClaimStream claim) => (sessions, LastClaim) = NamedStreams.Claim(RemoveExpiredSessions(), claim);

    internal void RemoveStreamFingerprints()
    {
        UnloadActiveSession();
        sessions = NamedStreams.RemoveFingerprints(sessions);
    }

    /// <summary>Removes the results and the messages of exceptions from sessions and keys. These still recognize each duplicate.</summary>
    internal void EraseResults()
    {
        UnloadActiveSession();
        sessions = sessions.EraseResults();
        Keys.EraseResults();
    }

    /// <summary>Finds the session of a command, makes it the active one, and restarts its lifetime.</summary>
    /// <returns>Null if the session has expired.</returns>
    internal ActiveSession? FindSession(SessionId id)
    {
        var session = activeSession.Id.Value == id.Value ? activeSession : LoadSession(id);
        return session is not null && session.TryRenew(timeBeforeCommand, ElapsedTime) ? session : null;
    }

    private ActiveSession? LoadSession(SessionId id)
    {
        var session = sessions.ById.Find(id);
        if (session.IsNone) return null;

        sessions = MergeActiveSession();
        activeSession.Load(id, session.IfNone(default(StoredSession)));
        return activeSession;
    }

    /// <summary>It does not matter when this runs, because <see cref="FindSession"/> checks the time itself.</summary>
    private SessionTable RemoveExpiredSessions()
    {
        UnloadActiveSession();
        return sessions = sessions.RemoveExpired(ElapsedTime);
    }

    private void BeginLifetimes()
    {
        sessions = sessions.BeginLifetimes(ElapsedTime);
        hasNewSessions = false;
    }

    private void UnloadActiveSession()
    {
        sessions = MergeActiveSession();
        activeSession.Clear();
    }

    private SessionTable MergeActiveSession()
    {
        if (activeSession.Id == SessionId.None) return sessions;

        var lastCommand = activeSession.LastStreamCommand is { } command ? StreamProgress.GetFingerprint(command.Span) : 0;
        return sessions.SetSession(activeSession.Id, activeSession.Session, lastCommand);
    }
}
