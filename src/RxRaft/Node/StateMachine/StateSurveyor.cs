using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Computes the digests of the states beside the commands. Other nodes and the next replay get those of one survey.</summary>
/// <param name="replica">Has the states. It is used only on <paramref name="scheduler"/>.</param>
/// <param name="scheduler">Applies commands. It runs all members that do not say otherwise.</param>
/// <param name="background">Computes the digests.</param>
/// <param name="report">Passes a digest to the node.</param>
/// <param name="storesDigests">See <see cref="ProtocolOptions.CheckReplay"/>.</param>
internal sealed class StateSurveyor(Replica replica, IScheduler scheduler, IScheduler background, Action<Input> report, bool storesDigests)
    : IDisposable
{
    /// <summary>Digests for the replay need 1 % of a processor. Each also costs a write to the disk.</summary>
    private readonly ThrottledWorker worker =
        new(background, timers: background) { PauseFactor = 100, MinDelay = TimeSpan.FromSeconds(1) };

    /// <summary>The states at the latest <see cref="Payload.CheckState"/> entry, until their survey begins.</summary>
    private (LogPosition Position, IStateCopy[] States)? check;

    private LogPosition lastApplied;
    private LogIndex lastCommand, lastSurveyed;
    private bool buildsDiffer, isPlanned;

    /// <summary>Of a caller that waits for a digest of all commands so far.</summary>
    private TaskCompletionSource? nextReport;

    /// <summary>Whether a caller can expect a digest within a time. Thread-safe.</summary>
    public bool CanRecordWithin(TimeSpan limit) => storesDigests && worker.LastDuration < limit;

    /// <summary>Plans a survey if the entries contain a command or a check.</summary>
    /// <param name="statesToCheck">Those at the last check among the entries; null if there is none.</param>
    public void OnApplied(StateMachineWorkItem.Apply applied, IStateCopy[]? statesToCheck)
    {
        var entries = applied.Entries;
        (lastApplied, buildsDiffer) = (entries.GetRun(entries.RunCount - 1).Last, applied.HoldsResults);
        for (var i = 0; i < entries.RunCount; i++)
            if (entries.GetRun(i).First is { Payload: Payload.Command } command) lastCommand = command.Index;

        if (statesToCheck is [var first, ..])
        {
            check = (entries[(int)(first.LastApplied.Value - entries[0].Index.Value)].Position, statesToCheck);
            Request(skipsPause: true);
        }
        else
        {
            PlanForReplay();
        }
    }

    /// <summary>Delays the next digest for the replay after a snapshot is restored. The longer that took, the longer the delay.</summary>
    public void OnRestored(TimeSpan duration) => worker.Pause(RestorePause.After(duration));

    /// <summary>Completes when the commands so far are in a reported digest; never if the node stops before. Thread-safe.</summary>
    public Task RecordAsync()
    {
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reported = Interlocked.CompareExchange(ref nextReport, created, null) ?? created;
        Request(skipsPause: true);
        return reported.Task;
    }

    /// <summary>Computes the digest of a node that has stopped, on the calling thread.</summary>
    /// <param name="stored">The last entry that a stored digest covers.</param>
    /// <returns>Null if there is nothing new to store.</returns>
    public StateDigest? ComputeLast(LogIndex stored) =>
        storesDigests && lastCommand > stored && CopyStates() is { } states && states.DescribePrematureUse() is null
            ? TryCompute(lastApplied, states).Digest
            : null;

    /// <summary>Starts no more surveys. Thread-safe.</summary>
    public void Dispose() => worker.Dispose();

    private static (StateDigest? Digest, Exception? Failure) TryCompute(LogPosition position, IStateCopy[] states)
    {
        try
        {
            return (new(position, toSeq(states.Select(state => state.ComputeDigest()).Somes()).Strict()), null);
        }
        catch (Exception failure)
        {
            return (null, failure);
        }
    }

    /// <remarks>While builds differ, the checks are frequent, and the node stores the digests that a quorum has confirmed.</remarks>
    private void PlanForReplay()
    {
        if (isPlanned || !storesDigests || buildsDiffer || lastCommand <= lastSurveyed) return;

        isPlanned = true;
        Request(skipsPause: false);
    }

    /// <remarks>A copy after each batch of commands would slow them, so the states are copied only when the survey is due.</remarks>
    private void Request(bool skipsPause) =>
        worker.Enqueue(Observable.Defer(() => Observable.Return(Prepare())).StartOn(scheduler), skipsPause);

    /// <returns>The work for the background.</returns>
    private Action Prepare()
    {
        isPlanned = false;
        return check is { } due ? PrepareCheck(due.Position, due.States) : PrepareForReplay();
    }

    private Action PrepareCheck(LogPosition position, IStateCopy[] states)
    {
        var isStored = storesDigests && !buildsDiffer && lastCommand > lastSurveyed && position.Index > lastSurveyed;
        if (isStored) lastSurveyed = position.Index;
        check = null;
        if (Volatile.Read(ref nextReport) is null) PlanForReplay();
        else Request(skipsPause: true);
        return () => Survey(position, states, isCompared: true, isStored);
    }

    private Action PrepareForReplay()
    {
        var (position, reported) = (lastApplied, Interlocked.Exchange(ref nextReport, null));
        var isWanted = lastCommand > lastSurveyed && (!buildsDiffer || reported is not null);
        var states = isWanted ? CopyStates() : null;
        if (isWanted) lastSurveyed = position.Index;
        return () =>
        {
            if (states is not null) Survey(position, states, isCompared: false, isStored: true);
            reported?.SetResult();
        };
    }

    /// <returns>Null if they are wrong, or if a snapshot has replaced those after the last entries.</returns>
    private IStateCopy[]? CopyStates() =>
        !replica.HasStopped && replica.Copy() is [var first, ..] states && first.LastApplied == lastApplied.Index ? states : null;

    private void Survey(LogPosition position, IStateCopy[] states, bool isCompared, bool isStored)
    {
        var clock = background.StartStopwatch();
        var prematureUse = states.DescribePrematureUse();
        var (digest, failure) = TryCompute(position, states);

        // All nodes would halt at the same entry. The next snapshot runs the same code, and ends the alarm if it succeeds.
        if (isCompared && failure is not null)
            RaiseAlarm($"The state cannot be compared with a snapshot or another node: {FailureText.Describe(failure)}");
        if (isCompared && digest is not null)
            report(new Input.DigestComputed(digest) { IsAboveLevel = prematureUse is not null, Duration = clock.Elapsed });
        if (!isStored) return;

        // The previous release cannot arrive at a state that uses a higher level, so its digest would prevent a rollback.
        if (prematureUse is not null) RaiseAlarm($"The node can keep no snapshot of its state: {prematureUse}");
        else if (digest is not null) report(new Input.ReplayDigestComputed(digest));
    }

    private void RaiseAlarm(string problem) => report(new Input.AlarmChanged(AlarmKind.SnapshotFailed, problem));
}
