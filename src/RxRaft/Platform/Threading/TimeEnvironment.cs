using System.Reactive.Concurrency;
using System.Security.Cryptography;
using System.Threading;

namespace RxRaft;

/// <summary>What differs between real and virtual time. In virtual time, nothing may depend on the machine or on another thread.</summary>
internal abstract class TimeEnvironment
{
    public static readonly TimeEnvironment Real = new RealTime(), Virtual = new VirtualTime();

    /// <summary>Whether other threads continue the work while one waits.</summary>
    public abstract bool HasThreads { get; }

    /// <summary>The memory from which default limits are derived.</summary>
    public abstract long MemoryBytes { get; }

    /// <summary>All bytes that the current thread has allocated. Always 0 in virtual time, where simulations must be repeatable.</summary>
    public long AllocatedBytes => HasThreads ? GC.GetAllocatedBytesForCurrentThread() : 0;

    /// <summary>The default of <see cref="ProtocolOptions.MinTerm"/>. With null, terms stay small, and ignore the wall clock.</summary>
    public abstract ulong? DefaultMinTerm { get; }

    /// <summary>False if a state machine may run alone, so that a test can look at its outbox.</summary>
    public abstract bool RequiresOutboxHandlers { get; }

    /// <param name="scheduler">Null for the default, which is real time.</param>
    /// <remarks>
    /// Virtual time gives up random ids and growing fencing tokens, so a scheduler is real unless it is known to be virtual. A wrapper,
    /// such as that of Rx's <c>Catch</c>, shows the scheduler inside as the provider of its stopwatch.
    /// </remarks>
    public static TimeEnvironment Of(IScheduler? scheduler) =>
        IsVirtual(scheduler) || IsVirtual(scheduler?.AsStopwatchProvider()) ? Virtual : Real;

    /// <summary>Starts a monotonic clock. In real time it counts the time in which the machine is suspended.</summary>
    public abstract IStopwatch StartClock(IScheduler scheduler);

    /// <param name="drawRepeatable">Draws the number from what a repeated run also has, such as its seed.</param>
    public abstract ulong DrawRandom(Func<ulong> drawRepeatable);

    /// <summary>Cancels the tokens of lost leases, whose callbacks are code of the application.</summary>
    public abstract void CancelLostTokens(CancellationTokenSource[] sources);

    private static bool IsVirtual(object? scheduler)
    {
        for (var type = scheduler?.GetType(); type is not null; type = type.BaseType)
            if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(VirtualTimeSchedulerBase<,>)) return true;

        return scheduler is IVirtualScheduler;
    }

    private sealed class RealTime : TimeEnvironment
    {
        public override bool HasThreads => true;

        public override long MemoryBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

        public override ulong? DefaultMinTerm => 1;

        public override bool RequiresOutboxHandlers => true;

        public override IStopwatch StartClock(IScheduler scheduler) => NodeClock.TryStart() ?? scheduler.StartStopwatch();

        public override ulong DrawRandom(Func<ulong> drawRepeatable) =>
            BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

        public override void CancelLostTokens(CancellationTokenSource[] sources) => LostTokens.Cancel(sources);
    }

    private sealed class VirtualTime : TimeEnvironment
    {
        public override bool HasThreads => false;

        public override long MemoryBytes => long.MaxValue;

        public override ulong? DefaultMinTerm => null;

        public override bool RequiresOutboxHandlers => false;

        public override IStopwatch StartClock(IScheduler scheduler) => scheduler.StartStopwatch();

        public override ulong DrawRandom(Func<ulong> drawRepeatable) => drawRepeatable();

        public override void CancelLostTokens(CancellationTokenSource[] sources) =>
            System.Array.ForEach(sources, source => source.Cancel());
    }
}
