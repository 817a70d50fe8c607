using System.IO;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;

namespace RxRaft;

/// <summary>Measures the <see cref="ApplyStatus"/> by sampling what the state machine is doing.</summary>
/// <param name="progress">Updated by the state machine's worker.</param>
/// <param name="formatCommand">Returns a command as text. It may run the same code that hangs, so nothing waits for it.</param>
/// <param name="background">Runs <paramref name="formatCommand"/>.</param>
internal sealed class StateMachineMonitor(
    StateMachineProgress progress, Func<Payload.Command, string> formatCommand, IScheduler background)
{
    private const int IdleAfter = 2 * StateMachineSample.Second;

    /// <summary>The intervals between two samples of an idle state machine. Each sample wakes a thread.</summary>
    private const int IdleIntervals = 8;

    /// <summary>The time between samples. It divides no usual heartbeat interval, because followers get work with heartbeats.</summary>
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(61);

    /// <summary>The work that has blocked last. A box, because the text of a command arrives later, or never.</summary>
    private StrongBox<StalledWork?> blockedWork = new();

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

    private static StrongBox<StalledWork?> DescribeTimers() => new(new(LogIndex.Zero, "the search for a timer (GetNextTimer)"));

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
        .Select(history => history.GetStatus(Volatile.Read(ref blockedWork.Value)))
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
    private StrongBox<StalledWork?> DescribeWork(StateMachineActivity activity, LogIndex index) => progress.CurrentWork switch
    {
        null or StateMachineWorkItem.Stop => new(),
        _ when activity == StateMachineActivity.Answering =>
            new(new(LogIndex.Zero, $"the synchronous continuation of the request at {index}")),
        _ when activity == StateMachineActivity.CheckingTimers => DescribeTimers(),
        _ when activity == StateMachineActivity.CheckingReplay =>
            new(new(index, $"comparing the state at {index} with that before the restart") { IsExpected = true, IsReplayCheck = true }),
        StateMachineWorkItem.Apply(var entries) => DescribeEntry(entries.Find(entry => entry.Index == index).IfNone(entries[0])),
        StateMachineWorkItem.Read => new(new(LogIndex.Zero, "a read (the function passed to ReadAsync)")),
        StateMachineWorkItem.CheckTimers => DescribeTimers(),
        StateMachineWorkItem.TakeSnapshot(var last, _) => new(new(last.Index, $"the start of the snapshot at {last}")),
        StateMachineWorkItem.Restore(var snapshot, var bytes) =>
            new(new(snapshot.LastIncluded.Index, DescribeRestore(snapshot, bytes)) { IsExpected = true }),
    };

    private StrongBox<StalledWork?> DescribeEntry(LogEntry entry)
    {
        if (entry.Payload is Payload.Configure)
            return new(new(entry.Index, $"converting the state at {entry.Index} (UpgradeState or ApplyRestore)") { IsExpected = true });
        if (entry.Payload is not Payload.Command command) return new(new(entry.Index, $"the entry at {entry.Index}"));

        var name = $"the command at {entry.Index}";
        var work = new StrongBox<StalledWork?>(new(entry.Index, name));
        background.Schedule(() => Volatile.Write(ref work.Value, new(entry.Index, $"{name} ({formatCommand(command)})")));
        return work;
    }
}
