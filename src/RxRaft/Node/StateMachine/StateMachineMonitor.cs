using System.IO;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Measures the <see cref="ApplyStatus"/> by sampling what the state machine is doing.</summary>
/// <param name="progress">Updated by the state machine's worker.</param>
internal sealed class StateMachineMonitor(StateMachineProgress progress)
{
    private const int IdleAfter = 2 * StateMachineSample.Second;

    /// <summary>The intervals between two samples of an idle state machine. Each sample wakes a thread.</summary>
    private const int IdleIntervals = 8;

    /// <summary>The time between samples. It divides no usual heartbeat interval, because followers get work with heartbeats.</summary>
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(61);

    /// <summary>The work that has blocked last.</summary>
    private StalledWork? blockedWork;

    /// <summary>Emits an input for each change of the status. Subscribe only once.</summary>
    /// <param name="scheduler">Takes the samples. It must never run the state machine.</param>
    /// <param name="wallClock">Is read with each sample, which saves a timer of its own.</param>
    public IObservable<Input> Run(IScheduler scheduler, WallClockWatch? wallClock = null) =>
        TakeSamples(scheduler).Publish(samples =>
        {
            var clockChanges = samples.Select(Input? (_) => wallClock?.FindChange()).Where(change => change is not null);
            return Measure(samples).Merge(clockChanges.Select(change => change!));
        });

    private static int CountIntervalsAfter(StateMachineSample sample) => sample.Time - sample.LastWorkTime > IdleAfter ? IdleIntervals : 1;

    /// <remarks>In steps of 10 %, because each new text is an input of the node.</remarks>
    private static string DescribeRestore(Snapshot snapshot, Stream bytes)
    {
        var percent = 10 * (10 * GetPosition(bytes, whenClosed: snapshot.Size) / Math.Max(1, snapshot.Size));
        return $"restoring the snapshot at {snapshot.LastIncluded} ({percent} % of {TextFormat.Bytes(snapshot.Size)} read)";
    }

    private static StalledWork DescribeTimers() => new(LogIndex.Zero, "the search for a timer (GetNextTimer)");

    private static long GetPosition(Stream bytes, long whenClosed)
    {
        try
        {
            return bytes.Position;
        }
        catch (ObjectDisposedException)
        {
            return whenClosed;
        }
    }

    private IObservable<Input> Measure(IObservable<StateMachineSample> samples) => samples
        .Scan(LoadHistory.Idle, (history, sample) => history.Add(sample))
        .Do(NoteBlockedWork)
        .Select(history => history.GetStatus(blockedWork))
        .SkipWhile(status => status == ApplyStatus.Initial)
        .DistinctUntilChanged()
        .Select(Input (status) => new Input.StateMachineMeasured(status));

    /// <remarks>Not a periodic timer, which would make up for the samples that a pause has missed.</remarks>
    private IObservable<StateMachineSample> TakeSamples(IScheduler scheduler) =>
        Observable.Create<StateMachineSample>(observer =>
        {
            var sample = StateMachineSample.Initial;
            return new RepeatingTimer(scheduler, SampleInterval, () =>
            {
                sample = TakeSampleAfter(sample);
                observer.OnNext(sample);
                return CountIntervalsAfter(sample) * SampleInterval;
            });
        });

    private StateMachineSample TakeSampleAfter(StateMachineSample previous)
    {
        var sample = new StateMachineSample(previous.Time + CountIntervalsAfter(previous), progress.QueuedCount, progress.Position);
        var hasWorked = sample.IsBusy || sample.Position != previous.Position;
        return sample with { LastWorkTime = hasWorked ? sample.Time : previous.LastWorkTime };
    }

    private void NoteBlockedWork(LoadHistory history)
    {
        // The description of a restore says how far it has come.
        if (history.HasJustBlocked || (history.IsBlocked && progress.CurrentWork is StateMachineWorkItem.Restore))
            blockedWork = DescribeWork(history.Latest.Position.Activity, history.Latest.Position.Index);
    }

    /// <remarks>Only work that all nodes do gets an index. For other work, the progress of a follower proves nothing.</remarks>
    private StalledWork? DescribeWork(StateMachineActivity activity, LogIndex index) => progress.CurrentWork switch
    {
        null or StateMachineWorkItem.Stop or StateMachineWorkItem.ExpectResults => null,
        _ when activity == StateMachineActivity.Answering => new(LogIndex.Zero, $"the synchronous continuation of the request at {index}"),
        _ when activity == StateMachineActivity.CheckingTimers => DescribeTimers(),
        _ when activity == StateMachineActivity.CheckingReplay =>
            new(index, $"comparing the state at {index} with that before the restart") { IsExpected = true, IsReplayCheck = true },
        StateMachineWorkItem.ReadResults or StateMachineWorkItem.ReleaseResults or StateMachineWorkItem.DiscardResults =>
            new(LogIndex.Zero, "storing the digests of results"),
        StateMachineWorkItem.Apply(var entries, _) => DescribeEntry(entries.Find(entry => entry.Index == index).IfNone(entries[0])),
        StateMachineWorkItem.Read => new(LogIndex.Zero, "a read (the function passed to ReadAsync)"),
        StateMachineWorkItem.CheckTimers => DescribeTimers(),
        StateMachineWorkItem.TakeSnapshot(var last, _) => new(last.Index, $"the start of the snapshot at {last}"),
        StateMachineWorkItem.Restore(var snapshot, var bytes) =>
            new(snapshot.LastIncluded.Index, DescribeRestore(snapshot, bytes)) { IsExpected = true },
    };

    private static StalledWork DescribeEntry(LogEntry entry) => entry.Payload switch
    {
        Payload.Configure =>
            new(entry.Index, $"converting the state at {entry.Index} (UpgradeState or ApplyRestore)") { IsExpected = true },
        Payload.Command command => new(entry.Index, $"the command at {entry.Index} ({CommandText.GetName(command.Bytes)})"),
        _ => new(entry.Index, $"the entry at {entry.Index}"),
    };
}
