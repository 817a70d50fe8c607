using System.Diagnostics;
using System.Runtime.InteropServices;

namespace RxRaft.TestSupport;

/// <summary>POSIX signals for processes, on Linux and macOS.</summary>
public static class Signals
{
    public static PosixSignal Kill => OperatingSystem.IsWindows() ? throw new PlatformNotSupportedException() : PosixSignal.SIGKILL;

    public static PosixSignal Terminate => PosixSignal.SIGTERM;

    public static PosixSignal Interrupt => PosixSignal.SIGINT;

    /// <summary><see cref="PosixSignal"/> has no name for SIGSTOP, but accepts the number that it has on this system.</summary>
    public static PosixSignal Stop => (PosixSignal)(OperatingSystem.IsLinux() ? 19 : 17);

    public static PosixSignal Continue => OperatingSystem.IsWindows() ? throw new PlatformNotSupportedException() : PosixSignal.SIGCONT;

    /// <summary>Sends a signal to any process, also to the child of a child.</summary>
    /// <exception cref="ArgumentException">The process has ended.</exception>
    public static void Send(PosixSignal signal, int processId)
    {
        using var process = Process.GetProcessById(processId);
        if (!process.Signal(signal)) throw new ArgumentException($"The process {processId} has ended", nameof(processId));
    }
}
