using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace RxRaft;

/// <summary>A timer of Linux that counts the time in which the machine is suspended, like <see cref="NodeClock"/>. Thread-safe.</summary>
/// <remarks>
/// The timers of .NET do not. With them, a leader has to poll the clock for the end of its lease, which costs more CPU time
/// than everything else that an idle node does. See timerfd_create(2).
/// </remarks>
internal sealed class BootTimeTimer : ISleeper
{
    private const int BootTimeClock = 7, CloseOnExec = 0x80000, AbsoluteTime = 1;
    private static readonly TimeSpan MaxTime = TimeSpan.FromSeconds(int.MaxValue);

    private readonly SafeFileHandle handle;

    private BootTimeTimer(int descriptor) => handle = new(descriptor, ownsHandle: true);

    /// <returns>Null if the system has no such timers, or no free handle.</returns>
    public static BootTimeTimer? TryCreate() =>
        OperatingSystem.IsLinux() && Create(BootTimeClock, CloseOnExec) is >= 0 and var descriptor ? new(descriptor) : null;

    public void Prepare(TimeSpan until) => WakeAt(until);

    /// <summary>Replaces the time at which <see cref="Sleep"/> returns, also for a thread that already waits.</summary>
    /// <param name="time">A value of <see cref="NodeClock.GetTimeSinceBoot"/>.</param>
    public void WakeAt(TimeSpan time)
    {
        var (seconds, ticks) = Math.DivRem(Math.Clamp(time.Ticks, 1, MaxTime.Ticks), TimeSpan.TicksPerSecond);      // 0 would stop it
        _ = SetTime(handle, AbsoluteTime, new(0, 0, (nint)seconds, (nint)(ticks * TimeSpan.NanosecondsPerTick)), 0);      // cannot fail
    }

    /// <summary>Blocks until the timer expires. May return earlier.</summary>
    public void Sleep(TimeSpan duration)
    {
        if (duration > TimeSpan.Zero) _ = Read(handle, out _, sizeof(ulong));
    }

    /// <inheritdoc/>
    public void Dispose() => handle.Dispose();

    [DllImport("libc", EntryPoint = "timerfd_create")]
    private static extern int Create(int clockId, int flags);

    [DllImport("libc", EntryPoint = "timerfd_settime")]
    private static extern int SetTime(SafeFileHandle timer, int flags, in TimerSpec value, nint previous);

    [DllImport("libc", EntryPoint = "read")]
    private static extern nint Read(SafeFileHandle timer, out ulong expirations, nint count);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimerSpec(nint PeriodSeconds, nint PeriodNanoseconds, nint Seconds, nint Nanoseconds);
}
