using System.IO;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Compares the replay of the log with the <see cref="StateDigest"/> of the last run, and then computes new digests.</summary>
/// <param name="replica">Has the states. It is used only on <paramref name="scheduler"/>.</param>
/// <param name="expected">The digest from the storage; null if there is none, and once the replay has passed it.</param>
/// <param name="scheduler">Applies commands. It runs all members that do not say otherwise.</param>
/// <param name="background">Computes the new digests while commands are being applied.</param>
/// <param name="progress">Shows other threads why the replay pauses, and whether the states may be used.</param>
/// <param name="report">Passes new digests to the node.</param>
internal sealed class ReplayCheck(
    Replica replica, StateDigest? expected, IScheduler scheduler, IScheduler background, StateMachineProgress progress,
    Action<Input> report) : IDisposable
{
    /// <summary>Digests need 1 % of a processor. Each also costs a write to the disk.</summary>
    private readonly ThrottledWorker worker =
        new(background, timers: background) { PauseFactor = 100, MinDelay = TimeSpan.FromSeconds(1) };

    private LogPosition lastApplied;
    private bool hasNewCommands;

    /// <summary>Of a node that stops.</summary>
    private TaskCompletionSource? lastReport;

    /// <summary>Whether a node that stops can expect a last digest within a time. Thread-safe.</summary>
    public bool CanRecordWithin(TimeSpan limit) => worker.LastDuration < limit;

    /// <summary>Applies entries to the replica, and stops it at the entry of the stored digest if a state is proved to differ.</summary>
    /// <inheritdoc cref="Replica.Apply" path="/returns"/>
    public (Input Progress, Seq<Input> FailedCommands, IStateCopy[]? StatesToCheck) Apply(LogEntries entries)
    {
        var count = CountUntilCheck(entries);
        if (count < entries.Count)
        {
            var first = Apply(entries.Slice(0, count));
            if (replica.HasStopped) return first;

            var rest = Apply(entries.Slice(count, entries.Count - count));
            return (rest.Progress, first.FailedCommands.ConcatStrict(rest.FailedCommands), rest.StatesToCheck ?? first.StatesToCheck);
        }

        progress.IsStateUntrusted = expected?.LastApplied.Index >= entries[0].Index;
        var result = replica.Apply(entries);
        if (replica.HasStopped) return result;

        lastApplied = entries.GetRun(entries.RunCount - 1).Last;
        if (CompareIfDue() is { } difference)
        {
            replica.Stop(difference);
            return result with { Progress = difference };
        }

        progress.IsStateUntrusted = expected is not null;
        if (expected is not null || hasNewCommands || !HasCommand(entries)) return result;

        hasNewCommands = true;
        RequestDigest(skipsPause: false);
        return result;
    }

    /// <summary>Restores a snapshot in the replica, and puts off the next digest.</summary>
    /// <inheritdoc cref="Replica.Restore" path="/returns"/>
    public Seq<Input> Restore(Snapshot snapshot, Stream bytes)
    {
        var clock = background.StartStopwatch();
        var results = replica.Restore(snapshot, bytes);
        worker.Pause(RestorePause.After(clock.Elapsed));
        return results;
    }

    /// <summary>Completes when the commands so far are in a reported digest; never if the node stops before. Thread-safe.</summary>
    public Task RecordAsync()
    {
        var reported = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref lastReport, reported);
        RequestDigest(skipsPause: true);
        return reported.Task;
    }

    /// <summary>Starts no more digests. Thread-safe.</summary>
    public void Dispose() => worker.Dispose();

    private static bool HasCommand(LogEntries entries)
    {
        for (var i = 0; i < entries.RunCount; i++)
            if (entries.GetRun(i).First.Payload is Payload.Command) return true;
        return false;
    }

    private int CountUntilCheck(LogEntries entries) =>
        expected is { LastApplied.Index: var index } && entries[0].Index <= index
            ? (int)Math.Min((ulong)entries.Count, index.Value - entries[0].Index.Value + 1)
            : entries.Count;

    private Input.ApplyStopped? CompareIfDue()
    {
        if (expected is not { } digest || lastApplied.Index < digest.LastApplied.Index) return null;

        expected = null;
        if (lastApplied != digest.LastApplied) return null;     // a snapshot has replaced the entry

        progress.OnStarted(StateMachineActivity.CheckingReplay, lastApplied.Index);
        return replica.Copy().FirstOrDefault(state => state.DiffersFrom(digest)) is { } wrong
            ? ApplyReports.ForDifferentReplay(wrong.MachineName, lastApplied.Index, wrong.DescribePrematureUse())
            : null;
    }

    /// <remarks>A copy after each batch of commands would slow them, so the states are copied only when the digest is due.</remarks>
    private void RequestDigest(bool skipsPause) =>
        worker.Enqueue(Observable.Defer(() => Observable.Return(CopyStates())).StartOn(scheduler), skipsPause);

    /// <returns>The work that reports their digest.</returns>
    private Action CopyStates()
    {
        var (position, reported) = (lastApplied, Interlocked.Exchange(ref lastReport, null));
        var states = hasNewCommands && !replica.HasStopped ? replica.Copy() : [];
        hasNewCommands = false;
        return () =>
        {
            // The states are at a later entry if a snapshot has replaced them.
            if (states is [var first, ..] && first.LastApplied == position.Index) ReportDigest(position, states);
            reported?.SetResult();
        };
    }

    /// <remarks>The previous release cannot arrive at a state that uses a higher level, so its digest would prevent a rollback.</remarks>
    private void ReportDigest(LogPosition position, IStateCopy[] states) => report(states.DescribePrematureUse() is { } problem
        ? new Input.AlarmChanged(AlarmKind.SnapshotFailed, $"The node can keep no snapshot of its state: {problem}")
        : new Input.ReplayDigestComputed(new(position, toSeq(states.Select(TryComputeDigest).Somes()).Strict())));

    private static Option<StateMachineDigest> TryComputeDigest(IStateCopy state)
    {
        try
        {
            return state.ComputeDigest();
        }
        catch (Exception)
        {
            return None;        // snapshots and the comparison between nodes run the same code, and report the cause
        }
    }
}
