using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>The session of the last applied command, in a mutable form that is fast while its next commands are applied.</summary>
/// <remarks>
/// New results are collected in a list, and merged into the immutable <see cref="SessionResults{TResult}"/> only from time to
/// time. By then the client has usually received most of the answers, and their results need not be stored.
/// </remarks>
internal sealed class ActiveSession<TResult>
{
    /// <summary>The minimum number of new results that are collected before they are merged.</summary>
    private const int MinMergeCount = 512;

    // In ascending order, and above all merged results.
    private readonly List<(ulong Sequence, RequestOutcome<TResult> Outcome)> newResults = [];
    private SessionResults<TResult> mergedResults;
    private LogIndex lastUsedIndex;
    private int mergeThreshold = MinMergeCount;

    /// <summary>The id of the session; <see cref="SessionId.None"/> if none is loaded.</summary>
    public SessionId Id { get; private set; }

    /// <summary>The lowest sequence number to which the client has not received an answer.</summary>
    public ulong FirstUnanswered { get; private set; }

    /// <summary>The current session as an immutable value.</summary>
    public Session<TResult> Session => new(lastUsedIndex, MergeNewResults());

    public void Load(SessionId id, Session<TResult> session)
    {
        (Id, lastUsedIndex, mergedResults, FirstUnanswered) =
            (id, session.LastUsedIndex, session.Results, session.Results.FirstUnanswered);
        newResults.Clear();
    }

    public void Clear() => Load(SessionId.None, default);

    /// <inheritdoc cref="SessionResults{TResult}.Find"/>
    public Option<RequestOutcome<TResult>> Find(ulong sequence) =>
        sequence > LastSequence ? None : MergeNewResults().Find(sequence);

    /// <summary>Adds the outcome of an applied command.</summary>
    /// <param name="index">The index of the command's entry.</param>
    /// <param name="command">A command that has no result yet.</param>
    /// <param name="outcome">Not stored if the sequence number is below <see cref="FirstUnanswered"/>.</param>
    public void Add(LogIndex index, Payload.Command command, RequestOutcome<TResult> outcome)
    {
        var sequence = command.Request.Sequence;
        lastUsedIndex = index;
        if (command.FirstUnanswered > FirstUnanswered) FirstUnanswered = command.FirstUnanswered;

        if (sequence < FirstUnanswered) return;
        if (sequence < LastSequence) mergedResults = MergeNewResults().Add(sequence, outcome);
        else newResults.Add((sequence, outcome));
        if (newResults.Count >= mergeThreshold) MergeNewResults();
    }

    private ulong LastSequence => newResults.Count > 0 ? newResults[^1].Sequence : mergedResults.Last;

    private SessionResults<TResult> MergeNewResults()
    {
        mergedResults = mergedResults.RemoveBelow(FirstUnanswered);
        if (newResults.Count == 0) return mergedResults;

        var answeredCount = 0;
        while (answeredCount < newResults.Count && newResults[answeredCount].Sequence < FirstUnanswered) answeredCount++;
        var kept = new (ulong, RequestOutcome<TResult>)[newResults.Count - answeredCount];
        newResults.CopyTo(answeredCount, kept, 0, kept.Length);
        mergedResults = mergedResults.Add(kept.AsSeq());
        newResults.Clear();
        mergeThreshold = Math.Max(MinMergeCount, 3 * kept.Length);      // by then, two thirds of them may be answered
        return mergedResults;
    }
}
