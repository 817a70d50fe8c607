using System.Reactive.Concurrency;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>The clock of a node's steps and leases. It is monotonic, and counts the time in which the machine is suspended.</summary>
/// <remarks>
/// §6.4.1. On Linux and macOS, the stopwatch of .NET stands still during a suspend, so a leader would wake up with a lease that
/// has ended for all other nodes. On Windows it uses QueryPerformanceCounter, which counts standby and hibernation.
/// </remarks>
internal sealed class NodeClock : IStopwatch
{
    private const int LinuxBootTime = 7;                    // CLOCK_BOOTTIME
    private const int MacOSContinuousTime = 4;              // CLOCK_MONOTONIC_RAW, which is mach_continuous_time

    private static readonly int ClockId = OperatingSystem.IsMacOS() ? MacOSContinuousTime : LinuxBootTime;

    private readonly TimeSpan start = GetTimeSinceBoot();

    private NodeClock() { }

    public TimeSpan Elapsed => GetTimeSinceBoot() - start;

    /// <summary>Starts a clock. In virtual time, and on systems without a better clock, it is the scheduler's stopwatch.</summary>
    public static IStopwatch Start(IScheduler scheduler) => TimeEnvironment.Of(scheduler).StartClock(scheduler);

    /// <returns>Null on systems without this clock.</returns>
    public static NodeClock? TryStart() =>
        (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()) && GetTime(ClockId, out _) == 0 ? new() : null;

    /// <summary>Reads the clock of the operating system. Only for Linux and macOS.</summary>
    public static TimeSpan GetTimeSinceBoot()
    {
        _ = GetTime(ClockId, out var time);                 // fails only for an unknown clock, which TryStart has excluded
        return new(time.Seconds * TimeSpan.TicksPerSecond + time.Nanoseconds / TimeSpan.NanosecondsPerTick);
    }

    [DllImport("libc", EntryPoint = "clock_gettime")]
    [SuppressGCTransition]                                  // called for every step, and never blocks
    private static extern int GetTime(int clockId, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
