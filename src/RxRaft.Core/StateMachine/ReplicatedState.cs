namespace RxRaft.Protocol;

/// <summary>The replicated state on one node, after the entries up to an index. It is immutable.</summary>
/// <param name="LastApplied">Inclusive: the index of the last applied entry.</param>
/// <param name="State">The state of the state machine.</param>
/// <param name="Sessions">The client sessions.</param>
/// <remarks>§5.1: this is the content of a snapshot. §6.3: the sessions are part of the replicated state.</remarks>
internal sealed record ReplicatedState<TState>(LogIndex LastApplied, TState State, SessionTable Sessions)
{
    /// <summary>The feature level of the next command.</summary>
    public int FeatureLevel { get; init; } = 1;

    /// <summary>The library level of the next entry. A snapshot has it in its configuration, and not in its bytes.</summary>
    public int LibraryLevel { get; init; } = LibraryLevels.First;

    /// <summary>The <see cref="ApplyContext.ElapsedTime"/> of the last command or tick.</summary>
    public TimeSpan ElapsedTime { get; init; }

    /// <summary>The <see cref="ApplyContext.WallClock"/> of the last command.</summary>
    public DateTimeOffset WallClock { get; init; }

    internal KeyedResults KeyedResults { get; init; } = KeyedResults.Empty;

    /// <summary>Whether the cluster was restored while this machine was inactive. The old one may have used it after the backup.</summary>
    internal bool AwaitsRestore { get; init; }

    /// <summary>The digest that its snapshot carries; null if it has none.</summary>
    internal SnapshotDigest? Digest { get; init; }

    /// <summary>Creates a builder that starts with this state and applies entries. This state does not change.</summary>
    public ReplicatedStateBuilder<TState> ToBuilder() => new(this);

    /// <summary>Creates a builder for the entries after a snapshot, from which this state was read.</summary>
    public ReplicatedStateBuilder<TState> ToBuilder(Snapshot snapshot, string machineName) =>
        new(this) { MachineName = machineName, LibraryLevel = LibraryLevels.GetActive(snapshot.Configuration.Metadata) };
}

/// <summary>The digest of the state in a snapshot. Another build must read a state with the same data.</summary>
/// <param name="Build">The <see cref="NodeInfo.Build"/> that has written the snapshot.</param>
/// <param name="State">The digest. The snapshot does not store its name.</param>
internal sealed record SnapshotDigest(uint Build, StateMachineDigest State);

/// <summary>Applies log entries to the replicated state.</summary>
/// <remarks>
/// An exception of the state machine becomes <see cref="RequestOutcome{TResult}.Failed"/>. The methods throw only where this node must not
/// continue: for a feature level that the state machine does not support, a command that it cannot read, a failure of the machine, or
/// an exception of <c>RaftStateMachine.UpgradeState</c> or
/// <c>RaftStateMachine.ApplyRestore</c>. A builder cannot be used after that.
/// </remarks>
internal static class ReplicatedState
{
    private const int MaxMessageLength = 1_000;

    private const string LeaseEndedReason =
        "the command has had no effect, because the lease of its work or lock has ended: stop that work. Another process may have it";

    /// <summary>Creates the state before the first entry.</summary>
    public static ReplicatedState<TState> CreateInitial<TState>(IReplicatedMachine<TState> stateMachine) =>
        new(LogIndex.Zero, stateMachine.InitialState, SessionTable.Empty);

    /// <summary>Creates the state of a state machine that was not yet active in a snapshot.</summary>
    /// <param name="clocks">Those of the snapshot.</param>
    internal static ReplicatedState<TState> CreateInactive<TState>(
        IReplicatedMachine<TState> stateMachine, Snapshot snapshot, ApplyContext clocks) => CreateInitial(stateMachine) with
        {
            LastApplied = snapshot.LastIncluded.Index,
            ElapsedTime = clocks.ElapsedTime,
            WallClock = clocks.WallClock,
            AwaitsRestore = snapshot.Configuration.Metadata.RestoreIndex > LogIndex.Zero,
        };

    /// <summary>Applies the next entry.</summary>
    /// <returns>The new replicated state, and the outcome for the client if the entry is a command.</returns>
    /// <exception cref="InvariantViolationException">The entry is not the next one.</exception>
    public static (ReplicatedState<TState> Replica, Option<RequestOutcome<RaftResult>> Outcome) Apply<TState>(
        this IReplicatedMachine<TState> stateMachine, ReplicatedState<TState> replica, LogEntry entry)
    {
        var builder = replica.ToBuilder();
        var outcome = stateMachine.Apply(builder, entry);
        return (builder.ReplicatedState, outcome);
    }

    /// <summary>Applies the next entries. The result is the same as one by one, but this is faster.</summary>
    /// <returns>The new replicated state, and for each entry the outcome for the client if the entry is a command.</returns>
    /// <exception cref="InvariantViolationException">The entries are not the next ones, in order.</exception>
    public static (ReplicatedState<TState> Replica, Seq<Option<RequestOutcome<RaftResult>>> Outcomes) Apply<TState>(
        this IReplicatedMachine<TState> stateMachine, ReplicatedState<TState> replica, LogEntries entries)
    {
        var builder = replica.ToBuilder();
        var outcomes = new Option<RequestOutcome<RaftResult>>[entries.Count];
        for (var i = 0; i < outcomes.Length; i++) outcomes[i] = stateMachine.Apply(builder, entries[i]);
        return (builder.ReplicatedState, outcomes.AsSeq());
    }

    /// <summary>Applies the next entry and changes the builder.</summary>
    /// <returns>The outcome for the client if the entry is a command.</returns>
    /// <param name="hasLostLease">Whether a state machine has ended a lease that the entry needs. That of a leader is checked here.</param>
    /// <exception cref="InvariantViolationException">The entry is not the next one.</exception>
    public static Option<RequestOutcome<RaftResult>> Apply<TState>(
        this IReplicatedMachine<TState> stateMachine, ReplicatedStateBuilder<TState> builder, LogEntry entry,
        bool hasLostLease = false)
    {
        Require(entry.Index == builder.LastApplied.Next, "entries are applied in order, each once (§3.5)");

        (builder.LastApplied, builder.Term) = (entry.Index, entry.Term);
        AdvanceClocks(builder, entry.Payload);
        return entry.Payload switch
        {
            Payload.Command { Timer: not TimerKind.None } timer => FireTimer(stateMachine, builder, timer),
            Payload.Command command => ApplyOnce(
                stateMachine, builder, command.Request, command.FirstUnanswered, command.Key, command.Bytes,
                isFenced: hasLostLease || IsFromOtherTerm(command, entry.Term)),
            Payload.OpenSession openSession => OpenSession(builder, openSession),
            Payload.ClaimStream claim => ClaimStream(builder, claim),
            Payload.Configure configure => ApplyMetadata(stateMachine, builder, configure.Configuration.Metadata),
            Payload.Noop or Payload.CheckState or Payload.ClockTick => None,
        };
    }

    /// <summary>Applies the next entry, which is the packed command with this number, and changes the builder.</summary>
    internal static Option<RequestOutcome<RaftResult>> ApplyPacked<TState>(
        this IReplicatedMachine<TState> stateMachine, ReplicatedStateBuilder<TState> builder,
        Term term, Payload.Command first, PackedCommands packed, int number)
    {
        (builder.LastApplied, builder.Term) = (builder.LastApplied.Next, term);
        builder.AdvanceClock(TimeSpan.Zero);
        var request = PackedCommands.GetRequest(first, number);
        return ApplyOnce(stateMachine, builder, request, first.FirstUnanswered, packed.GetKey(number), packed[number], isFenced: false);
    }

    /// <summary>Passes the next entries, which are for another state machine. All state machines of a log share its clocks.</summary>
    internal static void Skip<TState>(this ReplicatedStateBuilder<TState> builder, EntryRun run)
    {
        Require(builder.LastApplied.Next == run.First.Index, "entries are skipped in order, each once (§3.5)");
        builder.LastApplied += run.Count;
        builder.Term = run.First.Term;
        AdvanceClocks(builder, run.First.Payload);
    }

    /// <exception cref="NotSupportedException">The state machine does not have the rules of this level.</exception>
    internal static void RequireFeatureLevel<TState>(this IReplicatedMachine<TState> stateMachine, int level)
    {
        var (min, max) = (stateMachine.MinFeatureLevel, stateMachine.MaxFeatureLevel);
        if (level < min || level > max)
            throw LoggableMessages.Mark(new NotSupportedException(TextFormat.Invariant(
                $"it needs a version of the program that supports feature level {level}; this one supports {min} to {max}")
                + (level > max ? ". If this release deletes what a level has removed, raise its MinFeatureLevel" : "")));
    }

    /// <summary>Calls <c>UpgradeState</c> for each level above the first given one, up to the second one, inclusive.</summary>
    internal static TState Upgrade<TState>(this IReplicatedMachine<TState> stateMachine, TState state, int fromLevel, int toLevel)
    {
        // The initial state of a program is already one of its lowest level.
        for (var next = Math.Max(fromLevel, stateMachine.MinFeatureLevel) + 1; next <= toLevel; next++)
            state = RequireNotErased(state, stateMachine.UpgradeState(state, next), nameof(stateMachine.UpgradeState));
        return state;
    }

    /// <summary>Returns the next state, unless it has become null. That usually means that a branch returns <c>default</c>.</summary>
    /// <param name="origin">The name of the method that has returned it.</param>
    /// <exception cref="InvalidOperationException">The state would be erased.</exception>
    internal static TState RequireNotErased<TState>(TState state, TState next, string origin) => next is null && state is not null
        ? throw LoggableMessages.Mark(new InvalidOperationException(
            $"{origin} has returned a null state, which would erase all data. If nothing changes, "
            + "return the unchanged state. If the state may become empty, wrap it in a record"))
        : next;

    private static void AdvanceClocks<TState>(ReplicatedStateBuilder<TState> builder, Payload payload)
    {
        if (payload is Payload.ClockTick tick) builder.AdvanceClock(tick.TimeSincePrevious);
        if (payload is not Payload.Command command) return;

        builder.AdvanceClock(command.TimeSincePrevious);
        if (command.WallClock != 0) builder.WallClock = new(command.WallClock * TimeSpan.TicksPerMillisecond, TimeSpan.Zero);
    }

    private static Option<RequestOutcome<RaftResult>> ApplyMetadata<TState>(
        IReplicatedMachine<TState> stateMachine, ReplicatedStateBuilder<TState> builder, ClusterMetadata metadata)
    {
        // Level 1 removes expired keys only a few at a time, so nodes may differ in those that are left. They must not stay for days.
        if (builder.LibraryLevel < KeyRules.LibraryLevel && metadata.LibraryLevel >= KeyRules.LibraryLevel)
            builder.Keys.MakeRoom(builder.ElapsedTime, room: 0);

        builder.LibraryLevel = LibraryLevels.GetActive(metadata);
        if (metadata.ErasureIndex == builder.LastApplied) builder.EraseResults();
        var level = metadata.GetFeatureLevel(builder.MachineName);
        var isRestore = metadata.RestoreIndex == builder.LastApplied;
        builder.AwaitsRestore |= isRestore;
        if (level == 0) return None;        // a state machine keeps its initial state until it is active

        SetFeatureLevel(stateMachine, builder, level);
        if (!builder.AwaitsRestore) return None;

        // A state machine that becomes active later may have missed several restores. The pause of the outbox shows a clone among them.
        var isClone = metadata.IsClone || (!isRestore && metadata.IsPaused(ClusterPauses.Outbox));
        var restored = stateMachine.ApplyRestore(builder.State, isClone, builder.Context);
        builder.State = RequireNotErased(builder.State, restored, nameof(stateMachine.ApplyRestore));
        builder.AwaitsRestore = false;
        return None;
    }

    private static void SetFeatureLevel<TState>(
        IReplicatedMachine<TState> stateMachine, ReplicatedStateBuilder<TState> builder, int level)
    {
        if (level > stateMachine.MaxFeatureLevel) stateMachine.RequireFeatureLevel(level);      // a low one matters only to commands
        if (level == builder.FeatureLevel) return;

        builder.State = stateMachine.Upgrade(builder.State, builder.FeatureLevel, level);
        builder.FeatureLevel = level;
        builder.RemoveStreamFingerprints();
    }

    private static Option<RequestOutcome<RaftResult>> OpenSession<TState>(
        ReplicatedStateBuilder<TState> builder, Payload.OpenSession openSession)
    {
        builder.OpenSession(openSession);
        return None;
    }

    private static Option<RequestOutcome<RaftResult>> ClaimStream<TState>(
        ReplicatedStateBuilder<TState> builder, Payload.ClaimStream claim)
    {
        builder.ClaimStream(claim);
        return None;
    }

    /// <summary>Applies the timer that is due at this entry. Commands since the leader's search may have cancelled or changed it.</summary>
    private static Option<RequestOutcome<RaftResult>> FireTimer<TState>(
        IReplicatedMachine<TState> stateMachine, ReplicatedStateBuilder<TState> builder, Payload.Command entry)
    {
        if (builder.FeatureLevel < stateMachine.MinFeatureLevel) stateMachine.RequireFeatureLevel(builder.FeatureLevel);
        if (stateMachine.FindDueTimer(builder.State, entry.Timer, builder.Context, entry.Bytes) is not { } command) return None;

        builder.LastTimerCommand = command;
        return ApplyCommand(stateMachine, builder, command);
    }

    private static bool IsFromOtherTerm(Payload.Command command, Term term)
    {
        foreach (var fence in command.Fences.AsSpan())
            if (fence.IsOfOtherTerm(term)) return true;
        return false;
    }

    private static Option<RequestOutcome<RaftResult>> ApplyOnce<TState>(
        IReplicatedMachine<TState> stateMachine, ReplicatedStateBuilder<TState> builder,
        RequestId request, ulong firstUnanswered, IdempotencyKey? key, ReadOnlyMemory<byte> command, bool isFenced)
    {
        var (id, sequence) = request;
        ActiveSession? session = null;
        if (request.HasSession)
        {
            if ((session = builder.FindSession(id)) is null) return new RequestOutcome<RaftResult>.SessionExpired(id);
            if (sequence < session.FirstUnanswered) return None;    // the client has already received the answer
            if (session.Find(sequence) is { } previous) return previous;

            // Not final, because the network may have delivered another copy of this attempt, which arrives in the right order.
            if (session.IsEarly(sequence)) return new RequestOutcome<RaftResult>.Unknown();
        }

        // A known key still gets its result. The session keeps the rejection, so that it is final. The key stays free for the next holder.
        if (isFenced && (key is null || builder.Keys.Find(key.Value.Hash, key.Value.Fingerprint) is null))
        {
            var rejection = new RequestOutcome<RaftResult>.Rejected(RejectionCause.LeaseEnded, LeaseEndedReason);
            session?.Add(builder.LastApplied, sequence, firstUnanswered, rejection);
            return rejection;
        }

        // Not final: the client may only have known an old time. It learns the current one from this entry.
        if (key is { } sent && IsTooLate(builder, sent, sent.KnownTime) && !IsTooLate(builder, sent, builder.ElapsedTime))
            return new RequestOutcome<RaftResult>.Unknown();

        var outcome = key is null
            ? ApplyCommand(stateMachine, builder, command)
            : ApplyOncePerKey(stateMachine, builder, key.Value, command);
        session?.Add(builder.LastApplied, sequence, firstUnanswered, builder.GetStored(outcome));
        if (session is { HasStream: true } && outcome.IsApplied && builder.LibraryLevel > LibraryLevels.First)
            session.LastStreamCommand = command;
        return outcome;
    }

    private static RequestOutcome<RaftResult> ApplyOncePerKey<TState>(
        IReplicatedMachine<TState> stateMachine, ReplicatedStateBuilder<TState> builder,
        IdempotencyKey key, ReadOnlyMemory<byte> command)
    {
        if (builder.Keys.Find(key.Hash, key.Fingerprint) is { } known) return known;
        if (KeyRules.FindRejection(builder.Keys, key, builder.Context) is { } rejection) return rejection;

        var outcome = ApplyCommand(stateMachine, builder, command);
        KeyRules.Remember(builder.Keys, key, builder.Context, builder.GetStored(outcome));
        return outcome;
    }

    /// <summary>Whether an attempt that was sent at this elapsed time could apply its request a second time.</summary>
    private static bool IsTooLate<TState>(ReplicatedStateBuilder<TState> builder, IdempotencyKey key, TimeSpan sentAt) =>
        builder.Keys.MayHaveForgotten(key.Hash, callStart: sentAt - key.CallAge);

    private static RequestOutcome<RaftResult> ApplyCommand<TState>(
        IReplicatedMachine<TState> stateMachine, ReplicatedStateBuilder<TState> builder, ReadOnlyMemory<byte> bytes)
    {
        if (builder.FeatureLevel < stateMachine.MinFeatureLevel) stateMachine.RequireFeatureLevel(builder.FeatureLevel);

        var command = stateMachine.ReadCommand(bytes);        // a newer program may be able to read it
        var outcome = Execute(stateMachine, builder, command);
        var reviewed = builder.ReviewOutcome?.Invoke(outcome) ?? outcome;
        if (!ReferenceEquals(reviewed, outcome)) builder.Replacement = (builder.LastApplied, reviewed);
        return outcome;
    }

    private static RequestOutcome<RaftResult> Execute<TState>(
        IReplicatedMachine<TState> stateMachine, ReplicatedStateBuilder<TState> builder, object command)
    {
        try
        {
            (builder.State, var result) = stateMachine.ApplyCommand(builder.State, command, builder.Context);
            builder.LastCommand = builder.LastApplied;
            return new RequestOutcome<RaftResult>.Applied(result) { FeatureLevel = builder.FeatureLevel };
        }
        catch (Exception failure) when (failure is not InvariantViolationException && !LocalFailures.IsLocal(failure))
        {
            var message = Shorten(failure.Message ?? "");       // an override may return null
            return new RequestOutcome<RaftResult>.Failed(failure.GetType().ToString(), message) { Exception = failure };
        }
    }

    /// <summary>Never cuts between two surrogates, because UTF-8 cannot store the first one alone.</summary>
    private static string Shorten(string message) => message.Length <= MaxMessageLength
        ? message
        : message[..(char.IsHighSurrogate(message[MaxMessageLength - 1]) ? MaxMessageLength - 1 : MaxMessageLength)];
}
