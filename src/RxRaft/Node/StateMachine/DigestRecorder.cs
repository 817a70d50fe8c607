using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Computes a digest of the states from time to time, which the node stores for the next <see cref="ReplayCheck"/>.</summary>
/// <param name="replica">Has the states. It is used only on <paramref name="scheduler"/>.</param>
/// <param name="scheduler">Applies commands. It runs all members that do not say otherwise.</param>
/// <param name="background">Computes the digests while commands are being applied.</param>
/// <param name="report">Passes a digest to the node.</param>
internal sealed class DigestRecorder(Replica replica, IScheduler scheduler, IScheduler background, Action<Input> report) : IDisposable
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

    /// <summary>Plans a digest if these entries contain a command.</summary>
    public void OnApplied(LogEntries entries)
    {
        lastApplied = entries.GetRun(entries.RunCount - 1).Last;
        if (hasNewCommands || !HasCommand(entries)) return;

        hasNewCommands = true;
        RequestDigest(skipsPause: false);
    }

    /// <summary>Delays the next digest after a snapshot is restored. The longer the restore took, the longer the delay.</summary>
    public void OnRestored(TimeSpan duration) => worker.Pause(RestorePause.After(duration));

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
