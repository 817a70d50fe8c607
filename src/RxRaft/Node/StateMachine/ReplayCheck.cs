using System.Linq;

namespace RxRaft;

/// <summary>Applies the log after a restart, and compares the states with the digest that the node had stored. Not thread-safe.</summary>
/// <param name="replica">Has the states.</param>
/// <param name="expected">From the <see cref="DigestRecorder"/> before the restart.</param>
/// <param name="progress">Shows other threads why the replay pauses, and whether the states may be used.</param>
internal sealed class ReplayCheck(Replica replica, StateDigest expected, StateMachineProgress progress)
{
    /// <summary>Whether the replay has passed the entry of the digest. The check has then nothing more to do.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Applies entries to the replica, and stops it at the entry of the digest if a state is proved to differ.</summary>
    /// <inheritdoc cref="Replica.Apply" path="/returns"/>
    public (Input Progress, Seq<Input> FailedCommands, IStateCopy[]? StatesToCheck) Apply(LogEntries entries)
    {
        var (first, target) = (entries[0].Index, expected.LastApplied.Index);
        IsComplete = first > target;        // a snapshot has replaced the entry
        progress.IsStateUntrusted = !IsComplete;
        if (IsComplete || entries[entries.Count - 1].Index < target) return replica.Apply(entries);

        var count = (int)(target.Value - first.Value + 1);
        var result = replica.Apply(entries.Slice(0, count));
        if (replica.HasStopped) return result;

        IsComplete = true;
        if (entries[count - 1].Position == expected.LastApplied && FindDifference() is { } difference)
        {
            replica.Stop(difference);
            return result with { Progress = difference };
        }

        progress.IsStateUntrusted = false;
        if (count == entries.Count) return result;

        var rest = replica.Apply(entries.Slice(count, entries.Count - count));
        return (rest.Progress, result.FailedCommands.ConcatStrict(rest.FailedCommands), rest.StatesToCheck ?? result.StatesToCheck);
    }

    private Input.ApplyStopped? FindDifference()
    {
        progress.OnStarted(StateMachineActivity.CheckingReplay, expected.LastApplied.Index);
        return replica.Copy().FirstOrDefault(state => state.DiffersFrom(expected)) is { } wrong
            ? ApplyReports.ForDifferentReplay(wrong.MachineName, expected.LastApplied.Index, wrong.DescribePrematureUse())
            : null;
    }
}
