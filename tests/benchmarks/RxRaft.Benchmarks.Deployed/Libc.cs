using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace RxRaft.Benchmarks.Deployed;

internal static class Libc
{
    /// <summary>Blocks for this time, but at most for half a second. The waits of .NET take whole milliseconds.</summary>
    public static void Wait(TimeSpan duration) => _ = WaitMicroseconds((int)Math.Min(duration.TotalMicroseconds, 500_000));

    [DllImport("libc", EntryPoint = "fdatasync")]
    public static extern int FlushData(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "usleep")]
    private static extern int WaitMicroseconds(int microseconds);
}
