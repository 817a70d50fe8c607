using System.IO;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading;

namespace RxRaft.Hosting;

/// <summary>Ends the real process in time, whatever its thread pool, its loggers and its console do.</summary>
/// <remarks>
/// <see cref="Environment.Exit"/> would wait for all handlers of <see cref="AppDomain.ProcessExit"/>, while the other threads continue.
/// <see cref="Environment.FailFast(string)"/> would look like a bug, and may write a dump.
/// </remarks>
internal static class ProcessExit
{
    private const int FailureCode = 1;

    private static bool hasBegun;

    /// <inheritdoc cref="IProcessEnvironment.Exit"/>
    public static void Begin(string message, Action log, TimeSpan flushTime)
    {
        if (Interlocked.Exchange(ref hasBegun, true)) return;

        Environment.ExitCode = FailureCode;     // in case the application is faster
        try
        {
            StartThread(() => ExitAfter(flushTime));
            StartThread(() => WriteError(message));     // a logger that sends batches would lose the line
            StartThread(log);
        }
        catch (Exception failure) when (failure is OutOfMemoryException or ThreadStartException)
        {
            ExitAfter(TimeSpan.Zero);
        }
    }

    private static void StartThread(Action action) => new Thread(action.Invoke) { Name = "RxRaft exit" }.UnsafeStart();

    private static void WriteError(string message)
    {
        try
        {
            using var error = Console.OpenStandardError();
            error.Write(Encoding.UTF8.GetBytes(message + Environment.NewLine));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The stream is closed or full.
        }
    }

    private static void ExitAfter(TimeSpan delay)
    {
        using var never = new ManualResetEventSlim();
        never.Wait(delay);

        // Not a signal: the first process of a container cannot kill itself.
        if (OperatingSystem.IsWindows()) _ = TerminateProcess(process: -1, FailureCode);
        else ExitAtOnce(FailureCode);
    }

    [DllImport("libc", EntryPoint = "_exit"), DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern void ExitAtOnce(int code);

    /// <param name="process">-1 for the caller.</param>
    [DllImport("kernel32"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int TerminateProcess(nint process, int code);
}
