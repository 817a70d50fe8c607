using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>The session of the last applied command, in a mutable form that is fast while its next commands are applied.</summary>
/// <remarks>
/// New results are collected in a list, and merged into the immutable <see cref="SessionResults"/> only when that is
/// needed. By then the client has usually received most of the answers, and their results need not be stored.
/// </remarks>
internal sealed class ActiveSession
{
    // In ascending order, and above all merged results.
    private readonly List<(ulong Sequence, RequestOutcome<RaftResult> Outcome)> newResults = [];
    private SessionResults mergedResults;
    private LogIndex lastUsedIndex;
    private TimeSpan lastUsedTime;
    private TimeSpan lifetime;
    private ulong lastSequence;
    private Option<ulong> nextSequence;
    private StreamName? stream;

    /// <summary>The id of the session; <see cref="SessionId.None"/> if none is loaded.</summary>
    public SessionId Id { get; private set; }

    /// <summary>The lowest sequence number to which the client has not received an answer.</summary>
    public ulong FirstUnanswered { get; private set; }

    public bool HasStream => stream is not null;

    /// <summary>The last command that its named stream has applied since the session was loaded; null if none was noted.</summary>
    public ReadOnlyMemory<byte>? LastStreamCommand { get; set; }

    /// <summary>The current session as an immutable value.</summary>
    public StoredSession Session => new(lastUsedIndex, MergeNewResults())
    {
        NextSequence = nextSequence,
        Lifetime = lifetime,
        LastUsedTime = lastUsedTime,
        Stream = stream,
    };

    /// <param name="id">The id of the session.</param>
    /// <param name="session">A session whose lifetime has begun.</param>
    public void Load(SessionId id, StoredSession session)
    {
        (Id, lastUsedIndex, mergedResults, FirstUnanswered) =
            (id, session.LastUsedIndex, session.Results, session.Results.FirstUnanswered);
        lastSequence = mergedResults.Last;
        nextSequence = session.NextSequence;
        lastUsedTime = session.LastUsedTime.IfNone(TimeSpan.Zero);
        lifetime = session.Lifetime;
        stream = session.Stream;
        LastStreamCommand = null;
        newResults.Clear();
    }

    public void Clear() => Load(SessionId.None, default);

    /// <summary>Restarts the lifetime for a command, unless the session has expired.</summary>
    /// <param name="before">
    /// The elapsed time before the command. Its own time does not count: after an outage or a pause of all clients, a retry still works.
    /// </param>
    /// <param name="now">The elapsed time of the command.</param>
    public bool TryRenew(TimeSpan before, TimeSpan now)
    {
        if (before - lastUsedTime > lifetime) return false;

        lastUsedTime = now;
        return true;
    }

    /// <summary>Returns the stored outcome of a command; null if there is none.</summary>
    public RequestOutcome<RaftResult>? Find(ulong sequence) => sequence > lastSequence ? null : FindStored(sequence);

    /// <summary>Whether the session is ordered, and a command before this one was not applied or has failed.</summary>
    public bool IsEarly(ulong sequence) => nextSequence.IsSome && (ulong)nextSequence != sequence;

    /// <summary>Adds the outcome of an applied command.</summary>
    /// <param name="index">The index of the command's entry.</param>
    /// <param name="sequence">The number of a command that has no result yet.</param>
    /// <param name="firstUnanswered">Its <see cref="Payload.Command.FirstUnanswered"/>.</param>
    /// <param name="outcome">Not stored if the sequence number is below <see cref="FirstUnanswered"/>.</param>
    public void Add(LogIndex index, ulong sequence, ulong firstUnanswered, RequestOutcome<RaftResult> outcome)
    {
        lastUsedIndex = index;
        if (firstUnanswered > FirstUnanswered) FirstUnanswered = firstUnanswered;
        if (nextSequence.IsSome && outcome.IsApplied) nextSequence = sequence + 1;      // a failure leaves a gap for ever

        if (sequence < FirstUnanswered) return;
        if (sequence < lastSequence) AddOutOfOrder(sequence, outcome);
        else newResults.Add((lastSequence = sequence, outcome));

        // A result may be large, so answered ones must not pile up. To wait for half of them keeps the cost of the removal constant.
        if (newResults.Count > 0 && newResults[(newResults.Count - 1) / 2].Sequence < FirstUnanswered) RemoveAnswered();
    }

    private RequestOutcome<RaftResult>? FindStored(ulong sequence) => MergeNewResults().Find(sequence).Case as RequestOutcome<RaftResult>;

    private void AddOutOfOrder(ulong sequence, RequestOutcome<RaftResult> outcome) =>
        mergedResults = MergeNewResults().Add(sequence, outcome);

    private void RemoveAnswered()
    {
        mergedResults = mergedResults.RemoveBelow(FirstUnanswered);
        var answeredCount = 0;
        while (answeredCount < newResults.Count && newResults[answeredCount].Sequence < FirstUnanswered) answeredCount++;
        newResults.RemoveRange(0, answeredCount);
    }

    private SessionResults MergeNewResults()
    {
        RemoveAnswered();
        if (newResults.Count == 0) return mergedResults;

        var kept = newResults.ToArray();
        newResults.Clear();
        return mergedResults = mergedResults.Add(kept.AsSeq());
    }
}
