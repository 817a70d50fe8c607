using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Keeps each result from its client until its digest is stored and, while builds differ, confirmed. Not thread-safe.</summary>
/// <param name="requests">The clients that wait for results.</param>
/// <param name="stored">Null if replays are not checked.</param>
/// <param name="getState">Returns the state of the node.</param>
/// <param name="time">On real threads, the answers of a few milliseconds share one write.</param>
/// <param name="report">Passes an input to the node, whose <see cref="ResultChecks"/> decide.</param>
/// <remarks>
/// A node whose build has no quorum stores a digest only when a second node has the same one. A result that no client can have got must not
/// prevent its rollback or upgrade.
/// </remarks>
internal sealed class AnswerGate(
    PendingRequests requests, StoredResults? stored, Func<NodeState> getState, TimeEnvironment time, Action<Input> report)
{
    /// <summary>Limits the size of a message.</summary>
    private const int MaxRoundLength = 4_096;

    /// <summary>Limits the memory that a faulty release can take.</summary>
    private const int MaxLostKeys = 100_000;

    /// <summary>The outcome of a command whose results differ, and whose effects do not.</summary>
    public static readonly RequestOutcome<RaftResult> LostResult =
        new RequestOutcome<RaftResult>.ResultLost("two builds of the state machine have computed different results for it");

    private readonly uint build = getState().Identity.Info.Build;
    private readonly RecentResults recent = new();

    /// <summary>The answers that wait for the next write, for the next round, and for a comparison of the states.</summary>
    private readonly Queue<Answer> unstored = [], unconfirmed = [], contradicted = [];

    /// <summary>The latest request of each peer whose entries are not all applied yet.</summary>
    private readonly SortedDictionary<NodeId, IReadOnlyList<ResultDigest>> questions = [];

    /// <summary>The idempotency keys whose stored result has turned out to differ from one that a caller may have got.</summary>
    private readonly System.Collections.Generic.HashSet<UInt128> lostKeys = [];

    /// <summary>The answers that wait for <see cref="Release"/>; null if no round runs.</summary>
    private List<Answer>? round;

    private bool holdsResults, storesAll;
    private long lastFlushTime;

    /// <param name="buildsDiffer">Whether the results of this batch need a quorum.</param>
    public void BeginBatch(bool buildsDiffer)
    {
        holdsResults = buildsDiffer;
        storesAll = !buildsDiffer || ResultChecks.HasQuorum(getState(), build);
        lastFlushTime = Environment.TickCount64;
    }

    /// <summary>Records the result of a command, whichever node has its client.</summary>
    public void Record(ResultDigest result)
    {
        recent.Add(result);
        if (storesAll) Store(result);
    }

    /// <summary>Whether a repeated command must not get its stored result.</summary>
    public bool IsLost(EntryRun run, int offset) =>
        lostKeys.Count > 0 && run[offset].Payload is Payload.Command { Key: { } key } && lostKeys.Contains(key.Hash);

    /// <summary>Compares the results that the node has computed already with those that a peer has stored.</summary>
    public void OnShared(IEnumerable<ResultDigest> results)
    {
        foreach (var result in results)
            if (recent.Find(result.Index).Contradicts(result)) LoseKey(result.Index);
    }

    /// <summary>Answers a client, now or later. Call it after <see cref="Record"/>.</summary>
    public void Add(RequestId request, ResultDigest digest, RequestOutcome<RaftResult> outcome)
    {
        var needsQuorum = holdsResults && digest.Value != ResultDigest.Unknown;
        if (!needsQuorum) unstored.Enqueue(new(request, digest, outcome));
        else if (requests.Contains(request)) unconfirmed.Enqueue(new(request, digest, outcome));

        // The answers to quick commands must not wait for a batch of slow ones.
        if (!time.HasThreads || Environment.TickCount64 != lastFlushTime) Flush();
    }

    /// <param name="lastApplied">The last entry that the state machines have applied or restored.</param>
    public void EndBatch(LogIndex lastApplied)
    {
        Flush();
        StartRound();
        if (questions.Count == 0) return;

        foreach (var (peer, results) in questions.Where(question => question.Value[^1].Index <= lastApplied).ToList()) Reply(peer, results);
    }

    /// <inheritdoc cref="Effect.ReadResults"/>
    public void OnQuestion(NodeId peer, IReadOnlyList<ResultDigest> results, LogIndex lastApplied)
    {
        if (results[^1].Index <= lastApplied) Reply(peer, results);
        else questions[peer] = results;
    }

    /// <inheritdoc cref="Effect.ReleaseResults"/>
    public void Release(Effect.ReleaseResults verdict)
    {
        var (unknown, different) = (verdict.Unconfirmed.ToHashSet(), verdict.Contradicted.ToHashSet());
        var answers = round ?? [];
        round = null;
        foreach (var answer in answers)
        {
            if (different.Contains(answer.Digest.Index)) contradicted.Enqueue(answer);
            else if (unknown.Contains(answer.Digest.Index)) requests.Answer(answer.Request, new RequestOutcome.Unknown());
            else Confirm(answer);
        }

        StartRound();
        Flush();
    }

    /// <inheritdoc cref="Effect.DiscardResults"/>
    public void Discard(LogIndex lastIndex)
    {
        while (contradicted.TryPeek(out var answer) && answer.Digest.Index <= lastIndex)
        {
            LoseKey(answer.Digest.Index);
            requests.Answer(contradicted.Dequeue().Request, LostResult);
        }
    }

    public void OnRestored(LogIndex snapshot)
    {
        recent.OnRestored(snapshot);
        GiveUp(contradicted);       // the state that they wait for is gone
        EndBatch(snapshot);
    }

    /// <summary>Withholds all results for ever, because the state is wrong. The digest of the majority replaces theirs.</summary>
    public void OnOutvoted()
    {
        stored?.Clear();
        GiveUp(contradicted);
        GiveUp(unconfirmed);
        foreach (var answer in round ?? []) requests.Answer(answer.Request, new RequestOutcome.Unknown());
        round?.Clear();
    }

    private void Store(ResultDigest result)
    {
        if (result.Value != ResultDigest.Unknown) stored?.Add(result, build);
    }

    private void Confirm(Answer answer)
    {
        Store(answer.Digest);
        unstored.Enqueue(answer);
    }

    private void Flush()
    {
        stored?.Flush();
        lastFlushTime = Environment.TickCount64;
        while (unstored.TryDequeue(out var answer)) requests.Answer(answer.Request, answer.Outcome);
    }

    private void StartRound()
    {
        if (round is not null || unconfirmed.Count == 0) return;

        round = [];
        while (round.Count < MaxRoundLength && unconfirmed.TryDequeue(out var answer)) round.Add(answer);
        report(new Input.ResultsHeld(round.Select(answer => answer.Digest).ToValueList()));
    }

    private void Reply(NodeId peer, IReadOnlyList<ResultDigest> results)
    {
        questions.Remove(peer);
        var own = results.Select(result => recent.Find(result.Index)).ToValueList();
        for (var i = 0; i < own.Count; i++)
            if (own[i] == results[i]) Store(own[i]);
        stored?.Flush();
        if (!ResultChecks.HasQuorum(getState(), build)) OnShared(results);
        report(new Input.ResultsRead(peer, results, own));
    }

    private void LoseKey(LogIndex index)
    {
        if (lostKeys.Count < MaxLostKeys && ResultChecks.FindCommand(getState(), index)?.Key is { } key) lostKeys.Add(key.Hash);
    }

    private void GiveUp(Queue<Answer> answers)
    {
        while (answers.TryDequeue(out var answer)) requests.Answer(answer.Request, new RequestOutcome.Unknown());
    }

    private readonly record struct Answer(RequestId Request, ResultDigest Digest, RequestOutcome<RaftResult> Outcome);
}
