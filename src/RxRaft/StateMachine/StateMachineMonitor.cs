using System.Numerics;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;

namespace RxRaft;

/// <summary>Measures the <see cref="StateMachineStatus"/> by sampling what the state machine is doing.</summary>
/// <remarks>Durations are numbers of samples, so a pause of the whole process is not taken for a stall.</remarks>
/// <param name="progress">Updated by the state machine's worker.</param>
/// <param name="formatCommand">Returns a command as text. It may run the same code that hangs, so nothing waits for it.</param>
/// <param name="background">Runs <paramref name="formatCommand"/>.</param>
internal sealed class StateMachineMonitor(
    StateMachineProgress progress, Func<ReadOnlyMemory<byte>, string> formatCommand, IScheduler background)
{
    private const int SamplesPerSecond = 16;
    private const int WindowSamples = 2 * SamplesPerSecond;         // the bits of a uint
    private const int BlockedSamples = SamplesPerSecond;
    private const int StalledSamples = 2 * SamplesPerSecond;
    private const int MaxExpectedSamples = 10 * 60 * SamplesPerSecond;      // of work on the whole state
    private const int MaxRecoverySamples = 10 * SamplesPerSecond;

    /// <summary>Samples skipped between two others, after a window without work. Saves a third of an idle node's cost.</summary>
    private const int SkippedIdleSamples = 3;

    /// <summary>A load that only the leader has, such as reads, would otherwise move the leadership every few seconds.</summary>
    private const int SaturationMemorySamples = 60 * SamplesPerSecond;

    /// <summary>The time between samples. It divides no usual heartbeat interval, because followers get work with heartbeats.</summary>
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(61);

    private readonly long[] recentQueuedCounts = new long[SamplesPerSecond / 4];
    private (long CompletedCount, StateMachineActivity Activity, LogIndex Index) position;
    private StrongBox<StalledWork?> stalledWork = new();
    private uint busySamples;
    private uint lateSamples;
    private long now;
    private long lastProgress;
    private long lastWork;
    private int skippedSamples;
    private long blockedUntil;
    private long saturatedUntil;

    /// <summary>Emits an input for each change of the status. Subscribe only once.</summary>
    /// <param name="scheduler">Takes the samples. It must never run the state machine.</param>
    /// <param name="wallClock">Is read with each sample, which saves a timer of its own.</param>
    public IObservable<Input> Run(IScheduler scheduler, WallClockWatch? wallClock = null) => Observable.Create<Input>(observer =>
        scheduler.Schedule(StateMachineStatus.Initial, SampleInterval, (previous, scheduleNext) =>
        {
            (now, lastProgress) = (now + skippedSamples, lastProgress + skippedSamples);
            var status = TakeSample();
            if (status != previous) observer.OnNext(new Input.StateMachineMeasured(status));
            if (wallClock?.FindChange() is { } change) observer.OnNext(change);

            // A periodic timer would make up for the samples that a pause has missed.
            skippedSamples = now - lastWork > WindowSamples ? SkippedIdleSamples : 0;
            scheduleNext(status, (1 + skippedSamples) * SampleInterval);
        }));

    private StateMachineStatus TakeSample()
    {
        var (queuedCount, current) = (progress.QueuedCount, progress.Position);
        var isBusy = current.CompletedCount < queuedCount;
        ref var queuedEarlier = ref recentQueuedCounts[++now % recentQueuedCounts.Length];
        busySamples = (busySamples << 1) | (isBusy ? 1u : 0);
        lateSamples = (lateSamples << 1) | (current.CompletedCount < queuedEarlier ? 1u : 0);
        if (!isBusy || current != position) lastProgress = now;
        if (isBusy || current != position) lastWork = now;
        (queuedEarlier, position) = (queuedCount, current);

        // A command that is slow everywhere ends first at some node. That must not make this node a better leader.
        var pause = now - lastProgress;
        if (pause >= BlockedSamples) blockedUntil = Math.Max(blockedUntil, now + Math.Min(pause, MaxRecoverySamples));
        if (pause == BlockedSamples) stalledWork = DescribeWork();

        var busyCount = BitOperations.PopCount(busySamples);
        var isSaturated = isBusy && pause < BlockedSamples
            && busyCount >= WindowSamples * 7 / 8 && BitOperations.PopCount(lateSamples) >= WindowSamples / 4;
        if (isSaturated) saturatedUntil = now + SaturationMemorySamples;
        var load = now < blockedUntil ? StateMachineLoad.Blocked
            : now < saturatedUntil ? StateMachineLoad.Saturated
            : busyCount >= WindowSamples / 4 ? StateMachineLoad.Busy
            : StateMachineLoad.Low;
        var stall = pause >= StalledSamples ? Volatile.Read(ref stalledWork.Value) : null;
        if (stall is not null && pause >= MaxExpectedSamples) stall = stall with { IsExpected = false };
        return new(load, isSaturated, Optional(stall));
    }

    private StrongBox<StalledWork?> DescribeWork() => progress.CurrentWork switch
    {
        null => new(),
        _ when position.Activity == StateMachineActivity.Answering =>
            new(new(position.Index, $"the synchronous continuation of the request at {position.Index}")),
        StateMachineWorkItem.Apply(var entries) => DescribeEntry(entries.Find(entry => entry.Index == position.Index).IfNone(entries[0])),
        StateMachineWorkItem.Read => new(new(LogIndex.Zero, "a read (the function passed to ReadAsync)")),
        StateMachineWorkItem.CheckTimers => new(new(LogIndex.Zero, "a timer (GetNextTimer, or Apply for its command)")),
        StateMachineWorkItem.TakeSnapshot(var last, _) => new(new(last.Index, $"the start of the snapshot at {last}")),
        StateMachineWorkItem.Restore({ LastIncluded: var last }, _) =>
            new(new(last.Index, $"restoring the snapshot at {last}") { IsExpected = true }),
        var other => throw Unreachable.Case(other),
    };

    private StrongBox<StalledWork?> DescribeEntry(LogEntry entry)
    {
        if (entry.Payload is Payload.Configure)
            return new(new(entry.Index, $"converting the state at {entry.Index} (UpgradeState or ApplyRestore)") { IsExpected = true });
        if (entry.Payload is not Payload.Command command) return new(new(entry.Index, $"the entry at {entry.Index}"));

        var name = $"the command at {entry.Index}";
        var work = new StrongBox<StalledWork?>(new(entry.Index, name));
        background.Schedule(() => Volatile.Write(ref work.Value, new(entry.Index, $"{name} ({formatCommand(command.Bytes)})")));
        return work;
    }
}
