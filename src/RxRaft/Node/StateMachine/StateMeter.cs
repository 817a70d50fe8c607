using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;

namespace RxRaft;

/// <summary>Measures the state of one state machine in the background, after it has changed. Thread-safe.</summary>
/// <remarks>
/// It walks the state itself, because the size of the heap includes garbage and the rest of the application. A walk takes time in
/// proportion to the state, so it is rare unless the limit could be near. Two things say how near: what the commands have allocated, and
/// samples of what they have added. A command that only refers to a large object allocates little, but a restart reads a copy of it.
/// </remarks>
/// <param name="measure">Walks a state. It may throw.</param>
/// <param name="memory">Gets the sizes.</param>
/// <param name="timers">Ends the pauses, and times the walks.</param>
/// <param name="background">Runs the walks.</param>
internal sealed class StateMeter<TState>(
    string machineName, Func<TState, long> measure, StateMemory memory, IScheduler timers, IScheduler background) : IDisposable
{
    /// <summary>Pauses as multiples of the last walk, which limits the walks to 1 % and to 20 % of a processor.</summary>
    private const int LongPause = 100, ShortPause = 4;

    /// <summary>The pause after a sample as a multiple of its duration, so that samples usually take 2 % of a processor.</summary>
    private const int SamplePause = 50;

    private static readonly TimeSpan MinLongPause = TimeSpan.FromSeconds(1), MinShortPause = TimeSpan.FromMilliseconds(50);

    /// <summary>One slow sample must not hide the growth of the next seconds.</summary>
    private static readonly TimeSpan MaxSamplePause = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan MaxQuickSample = TimeSpan.FromMilliseconds(1);

    private readonly Lock gate = new();
    private readonly SerialDisposable timer = new(), sampleTimer = new();
    private readonly Random random = new(Seed: 0);
    private readonly IStopwatch clock = timers.StartStopwatch();
    private TState? latest;
    private long size, maxGrowth, maxGrowthOfWalk, lastGrowth;
    private (long Commands, long NewBytes) unsampled;
    private Lazy<(double Growth, TimeSpan Duration)>? candidate;
    private double growthPerByte;
    private volatile bool isOutrun;
    private TimeSpan lastEnd = -MinLongPause, lastDuration, restorePauseEnd, plannedStart = TimeSpan.MaxValue;
    private TimeSpan nextSample, lastSampleDuration;
    private bool hasChanged, isRunning, isSampling, hasUnmeasuredRestore;

    /// <summary>
    /// Whether the state would be well above the limit by now, if it has grown as it did before the last walk. That is no proof, so
    /// commands only wait for the next walk.
    /// </summary>
    public bool IsOutrun => isOutrun;

    private long Room => memory.Limit - memory.Total;

    private long Margin => StateQuota.GetMargin(memory.Limit);

    /// <summary>Takes a new state.</summary>
    /// <param name="newBytes">By how much it can have grown.</param>
    public void OnChanged(TState state, long newBytes)
    {
        lock (gate)
        {
            (latest, hasChanged) = (state, true);
            maxGrowth += newBytes;
            PredictSize();
            PlanWalk();
        }
    }

    /// <summary>Takes a random command of a batch for the next sample. Call it after <see cref="OnChanged"/>.</summary>
    /// <param name="before">The state before that command.</param>
    /// <param name="after">The state after it.</param>
    /// <param name="commands">The number of commands in the batch.</param>
    /// <param name="newBytes">What <see cref="OnChanged"/> has got for the batch.</param>
    /// <remarks>All commands since the last sample have the same chance (reservoir sampling), so no rhythm can hide one.</remarks>
    public void OfferSample(TState before, TState after, int commands, long newBytes)
    {
        lock (gate)
        {
            unsampled = (unsampled.Commands + commands, unsampled.NewBytes + newBytes);
            if (random.NextInt64(unsampled.Commands) < commands) ReplaceCandidate(before, after);
            PlanSample();
        }
    }

    /// <summary>Takes the state of a snapshot.</summary>
    /// <param name="newBytes">How large it can be.</param>
    /// <param name="duration">How long it has taken to read it.</param>
    public void OnRestored(TState state, long newBytes, TimeSpan duration)
    {
        lock (gate)
        {
            restorePauseEnd = clock.Elapsed + RestorePause.After(duration);

            // No walk has seen this state. If it counted as empty until then, a full one would grow with each restart.
            hasUnmeasuredRestore = true;
            growthPerByte = 1;
            OnChanged(state, newBytes);
        }
    }

    /// <summary>Starts no more walks.</summary>
    public void Dispose()
    {
        lock (gate) timer.Dispose();
        sampleTimer.Dispose();
    }

    private TimeSpan GetNextStart()
    {
        var (room, margin) = (Room, Margin);
        var mayBeFillingUp = Math.Max(1, growthPerByte) * maxGrowth > Math.Max(room / 2, margin);
        if (isOutrun || (mayBeFillingUp && lastGrowth > margin / 16)) return lastEnd;

        // At the limit, writers wait for the news that data was removed.
        return mayBeFillingUp || room <= margin
            ? lastEnd + Durations.Max(MinShortPause, ShortPause * lastDuration)
            : Durations.Max(restorePauseEnd, lastEnd + Durations.Max(MinLongPause, LongPause * lastDuration));
    }

    private void PredictSize() => isOutrun = growthPerByte * (maxGrowthOfWalk + maxGrowth) > Math.Max(0, Room) + Margin;

    private void PlanWalk()
    {
        if (isRunning || !hasChanged || timer.IsDisposed) return;

        var start = GetNextStart();
        if (start >= plannedStart) return;

        plannedStart = start;
        timer.Disposable = timers.Schedule(Durations.Max(TimeSpan.Zero, start - clock.Elapsed), () => background.Schedule(Walk));
    }

    /// <remarks>A quick sample is taken at once. While it waited, each garbage collection would have to copy its two old states.</remarks>
    private void ReplaceCandidate(TState before, TState after)
    {
        var sample = candidate = new(() =>
        {
            var start = clock.Elapsed;
            return (ValueGrowth.Measure(before, after), clock.Elapsed - start);
        });
        if (lastSampleDuration < MaxQuickSample && !timer.IsDisposed) background.Schedule(() => _ = sample.Value);
    }

    private void PlanSample()
    {
        if (isSampling || unsampled.Commands == 0 || timer.IsDisposed) return;

        isSampling = true;
        var wait = Durations.Max(TimeSpan.Zero, nextSample - clock.Elapsed);
        sampleTimer.Disposable = timers.Schedule(wait, () => background.Schedule(Sample));
    }

    private void Sample()
    {
        Lazy<(double, TimeSpan)> sample;
        long commands, newBytes;
        lock (gate) (sample, (commands, newBytes), candidate, unsampled) = (candidate!, unsampled, null, default);

        var (growth, duration) = sample.Value;
        var uncounted = Math.Clamp(growth * commands - newBytes, 0, memory.Limit);
        lock (gate)
        {
            nextSample = clock.Elapsed + Durations.Min(MaxSamplePause, Durations.Max(MinShortPause, SamplePause * duration));
            (lastSampleDuration, isSampling) = (duration, false);
            if (hasChanged) maxGrowth += (long)uncounted;
            else if (isRunning) maxGrowthOfWalk += (long)uncounted;
            PredictSize();
            PlanWalk();
            PlanSample();
        }
    }

    private void Walk()
    {
        TState state;
        lock (gate)
        {
            if (isRunning || !hasChanged || timer.IsDisposed) return;

            (state, latest, maxGrowthOfWalk) = (latest!, default, maxGrowth);
            (isRunning, hasChanged, maxGrowth, plannedStart) = (true, false, 0, TimeSpan.MaxValue);
            hasUnmeasuredRestore = false;
        }

        var start = clock.Elapsed;
        var measured = TryMeasure(state);
        var end = clock.Elapsed;
        memory.Set(machineName, measured);
        lock (gate)
        {
            lastGrowth = measured - size;

            // A walk says nothing about a state that was restored while it ran.
            if (!hasUnmeasuredRestore) growthPerByte = Math.Max(0, (double)lastGrowth / Math.Max(1, maxGrowthOfWalk));
            (size, lastEnd, lastDuration, isRunning, maxGrowthOfWalk) = (measured, end, end - start, false, 0);
            PredictSize();
            PlanWalk();
        }
    }

    private long TryMeasure(TState state)
    {
        try
        {
            return measure(state);
        }
        catch (Exception)
        {
            return size;        // snapshots run the same code, and report the cause
        }
    }
}
