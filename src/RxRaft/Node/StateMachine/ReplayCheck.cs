using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Compares a replay with what the node had stored before its restart: each result, and the states. Not thread-safe.</summary>
/// <param name="expected">The last digest of the states; null if there is none.</param>
/// <param name="results">The digests of the results; null if the check is turned off.</param>
/// <param name="getState">Returns the state of the node.</param>
/// <param name="progress">Shows other threads why the replay pauses, and whether the states may be used.</param>
/// <param name="report">Passes a finding that stops nothing to the node.</param>
/// <remarks>
/// Where the digest of the states covers a different result, that digest decides, and the result is only withheld. After it, nothing can
/// show that the difference is harmless, so the node stops.
/// </remarks>
internal sealed class ReplayCheck(
    StateDigest? expected, StoredResults? results, Func<NodeState> getState, StateMachineProgress progress, Action<Input> report)
{
    private readonly uint build = getState().Identity.Info.Build;

    /// <summary>The digests that peers have stored for entries that this node has not applied yet, with their builds.</summary>
    private readonly Dictionary<LogIndex, (uint Digest, uint Build)> ofPeers = [];

    /// <summary>Names the first command with another result.</summary>
    private string? firstDifference;

    private LogEntries batch;

    /// <summary>Whether the replay has passed the entry of the digest of the states.</summary>
    public bool IsComplete { get; private set; } = expected is null;

    /// <summary>Applies entries to a replica, and stops it at the entry of the digest if a state is proved to differ.</summary>
    /// <inheritdoc cref="Replica.Apply" path="/returns"/>
    public (Input Progress, Seq<Input> FailedCommands, IStateCopy[]? StatesToCheck) Apply(Replica replica, LogEntries entries)
    {
        batch = entries;
        var result = IsComplete ? replica.Apply(entries) : ApplyUnchecked(replica, entries, expected!.LastApplied);
        batch = default;
        return result;
    }

    /// <inheritdoc cref="Effect.ExpectResults"/>
    public void Expect(uint earlierBuild, IEnumerable<ResultDigest> digests)
    {
        foreach (var (index, digest) in digests) ofPeers[index] = (digest, earlierBuild);
    }

    /// <summary>Compares the result of the command that was just applied. <see cref="ThrowIfContradicted"/> must follow.</summary>
    /// <returns>Null if it may be given to a repeated request; otherwise the outcome for that request.</returns>
    /// <remarks>A build is not compared with itself. A result that depends on the process is no reason to refuse a restart.</remarks>
    public RequestOutcome<RaftResult>? Compare(ResultDigest result)
    {
        if (results is null) return null;

        var own = results.Find(result.Index);
        var earlier = ofPeers.Count > 0 && ofPeers.Remove(result.Index, out var shared) ? own ?? shared : own;
        if (earlier is not var (digest, earlierBuild) || earlierBuild == build || digest == result.Value) return null;

        // While a quorum runs the peer's build, a comparison of the states decides, and can tell a harmless difference.
        if (own is null && ResultChecks.HasQuorum(getState(), earlierBuild)) return AnswerGate.LostResult;

        results.Add(new(result.Index, digest), earlierBuild);       // a peer that knew it may be away at the next start
        firstDifference ??= Describe(result.Index, earlierBuild);
        return AnswerGate.LostResult;
    }

    /// <exception cref="DifferentReplayException">A result differs, and no digest of the states covers it.</exception>
    public void ThrowIfContradicted()
    {
        if (!IsComplete || firstDifference is not { } difference) return;

        progress.IsStateUntrusted = true;
        throw new DifferentReplayException(difference);
    }

    /// <summary>Forgets the differences so far, because a snapshot has replaced the states.</summary>
    public void OnRestored() => firstDifference = null;

    private (Input, Seq<Input>, IStateCopy[]?) ApplyUnchecked(Replica replica, LogEntries entries, LogPosition target)
    {
        var first = entries[0].Index;
        IsComplete = first > target.Index;        // a snapshot has replaced the entry
        progress.IsStateUntrusted = !IsComplete;
        if (IsComplete || entries[entries.Count - 1].Index < target.Index) return replica.Apply(entries);

        var count = (int)(target.Index.Value - first.Value + 1);
        var result = replica.Apply(entries.Slice(0, count));
        if (replica.HasStopped) return result;

        IsComplete = true;
        if (entries[count - 1].Position == target && FindDifference(replica, target.Index) is { } difference)
        {
            replica.Stop(difference);
            return result with { Progress = difference };
        }

        if (firstDifference is not null) report(new Input.ResultDiffers(firstDifference));
        firstDifference = null;
        progress.IsStateUntrusted = false;
        if (count == entries.Count) return result;

        var rest = replica.Apply(entries.Slice(count, entries.Count - count));
        return (rest.Progress, result.FailedCommands.ConcatStrict(rest.FailedCommands), rest.StatesToCheck ?? result.StatesToCheck);
    }

    private Input.ApplyStopped? FindDifference(Replica replica, LogIndex index)
    {
        progress.OnStarted(StateMachineActivity.CheckingReplay, index);
        return replica.Copy().FirstOrDefault(state => state.DiffersFrom(expected!.Find(state.MachineName))) is { } wrong
            ? ApplyReports.ForDifferentReplay(wrong.MachineName, index, wrong.DescribePrematureUse() ?? firstDifference)
            : null;
    }

    private string Describe(LogIndex index, uint earlierBuild)
    {
        var command = (Payload.Command)batch[(int)(index.Value - batch[0].Index.Value)].Payload;
        return $"{CommandText.Describe(index, command)} has another result "
            + TextFormat.Invariant($"with this build ({build:x8}) than with the build {earlierBuild:x8} before the restart");
    }
}
