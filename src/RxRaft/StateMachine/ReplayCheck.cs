using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Compares the replay of the log with the <see cref="ReplayDigest"/> of the last run, and then computes new digests.</summary>
/// <param name="replica">Has the states. It is used only on <paramref name="scheduler"/>.</param>
/// <param name="expected">The digest from the storage; null if there is none, and once the replay has passed it.</param>
/// <param name="scheduler">Applies commands. It runs all members that do not say otherwise.</param>
/// <param name="background">Computes the new digests while commands are being applied.</param>
/// <param name="progress">Tells a monitor why the replay pauses.</param>
/// <param name="report">Passes a new digest to the node, which stores it.</param>
internal sealed class ReplayCheck(
    Replica replica, ReplayDigest? expected, IScheduler scheduler, IScheduler background, StateMachineProgress progress,
    Action<Input> report) : IDisposable
{
    /// <summary>A pause is this many times as long as the last digest took, so that digests need 1 % of a processor.</summary>
    private const int PauseFactor = 100;

    /// <summary>Each digest costs a write to the disk.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(1);

    private readonly SerialDisposable timer = new();
    private LogPosition lastApplied;
    private bool hasNewCommands;
    private volatile int lastMilliseconds;

    /// <summary>Whether a node that stops can expect a last digest within a time. Thread-safe.</summary>
    public bool CanRecordWithin(TimeSpan limit) => lastMilliseconds < limit.TotalMilliseconds;

    /// <summary>Applies entries to the replica, and stops it at the entry of the stored digest if a state differs there.</summary>
    /// <inheritdoc cref="Replica.Apply" path="/returns"/>
    public (Input Progress, Seq<Input> FailedCommands, IStateCopy[]? StatesToCheck) Apply(LogEntries entries)
    {
        var count = CountUntilCheck(entries);
        if (count < entries.Count)
        {
            var first = Apply(entries.Slice(0, count));
            var rest = Apply(entries.Slice(count, entries.Count - count));
            return (rest.Progress, first.FailedCommands.ConcatStrict(rest.FailedCommands), rest.StatesToCheck ?? first.StatesToCheck);
        }

        var result = replica.Apply(entries);
        if (replica.HasStopped) return result;

        lastApplied = entries.GetRun(entries.RunCount - 1).Last;
        if (CompareIfDue() is { } difference)
        {
            replica.Stop(difference);
            return (difference, result.FailedCommands, StatesToCheck: null);
        }

        if (expected is null && !hasNewCommands && HasCommand(entries)) ScheduleDigest();
        return result;
    }

    /// <summary>Completes when the commands so far are in a reported digest; never if the node stops before. Thread-safe.</summary>
    public Task RecordAsync()
    {
        var reported = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        scheduler.Schedule(() =>
        {
            var position = lastApplied;
            var states = hasNewCommands && !replica.HasStopped ? replica.Copy() : [];
            hasNewCommands = false;
            background.Schedule(() =>
            {
                // The states are at a later entry if a snapshot has replaced them.
                if (states.Length > 0 && states[0].LastApplied == position.Index && !timer.IsDisposed) Record(position, states);
                reported.SetResult();
            });
        });
        return reported.Task;
    }

    /// <summary>Starts no more digests. Thread-safe.</summary>
    public void Dispose() => timer.Dispose();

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
        var different = replica.Copy().FirstOrDefault(state => digest.Parts.Exists(state.Contradicts));
        return different is null ? null : ApplyReports.ForDifferentReplay(different.Part, lastApplied.Index);
    }

    private void ScheduleDigest()
    {
        hasNewCommands = true;
        var pause = Durations.Max(MinPause, PauseFactor * TimeSpan.FromMilliseconds(lastMilliseconds));
        timer.Disposable = background.Schedule(pause, () => _ = RecordAsync());
    }

    private void Record(LogPosition position, IStateCopy[] states)
    {
        var stopwatch = background.StartStopwatch();
        var digests = toSeq(states.Select(state => state.ComputeReplayDigest()).Somes()).Strict();
        lastMilliseconds = (int)stopwatch.Elapsed.TotalMilliseconds;
        report(new Input.ReplayDigestComputed(new(position, digests)));
    }
}
