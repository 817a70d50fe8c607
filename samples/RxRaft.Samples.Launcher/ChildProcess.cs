using System.Diagnostics;
using System.Runtime.InteropServices;

namespace RxRaft.Samples.Launcher;

/// <summary>One run of a <see cref="ChildProgram"/>. Thread-safe. After the end of the process, its methods do nothing.</summary>
public sealed class ChildProcess
{
    /// <summary><see cref="PosixSignal"/> has no name for SIGSTOP, but accepts the number that it has on this system.</summary>
    private static readonly PosixSignal SigStop = (PosixSignal)(OperatingSystem.IsLinux() ? 19 : 17);

    private readonly Lock gate = new();
    private Process? process;
    private Task writes = Task.CompletedTask;

    internal ChildProcess(ProcessStartInfo start, Action<ProcessOutputLine>? onLine)
    {
        var started = process = Process.Start(start)!;
        Id = started.Id;
        Exit = Task.Run(() => WatchAsync(started, onLine));
    }

    /// <summary>The id that the operating system has given the process.</summary>
    public int Id { get; }

    /// <summary>Gets the exit code, after the last line of the output.</summary>
    public Task<int> Exit { get; }

    /// <summary>Whether the process has not ended yet.</summary>
    public bool IsRunning => !Exit.IsCompleted;

    /// <summary>Sends a line to standard input. Does not wait, even if the process does not read.</summary>
    public void SendLine(string line) => Write(input => input.WriteLine(line));

    /// <summary>Closes standard input, after the lines that were sent. The samples take that as a request to stop.</summary>
    public void CloseInput() => Write(input => input.Close());

    /// <summary>Ends the process at once, like <c>kill -9</c>. Does not wait.</summary>
    public void Kill() => Use(running => running.Kill());

    /// <summary>Closes standard input, and waits for the end of the process. Kills it if it still runs after the timeout.</summary>
    public async Task StopAsync(TimeSpan timeout)
    {
        CloseInput();
        await ((Task)Exit).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Kill();
        await Exit.ConfigureAwait(false);
    }

    /// <summary>Freezes the process for some time, and completes when it continues. Windows has no signal for that.</summary>
    public async Task PauseAsync(TimeSpan duration)
    {
        if (OperatingSystem.IsWindows()) throw new PlatformNotSupportedException("A pause needs Linux or macOS");

        Signal(SigStop);
        await Task.Delay(duration).ConfigureAwait(false);
        Signal(PosixSignal.SIGCONT);
    }

    private void Signal(PosixSignal signal) => Use(running => running.Signal(signal));

    private void Use(Action<Process> action)
    {
        lock (gate)
        {
            if (process is not null) action(process);
        }
    }

    private void Write(Action<StreamWriter> write) => Use(running => writes = WriteAfterAsync(writes, running.StandardInput, write));

    private static async Task WriteAfterAsync(Task earlierWrites, StreamWriter input, Action<StreamWriter> write)
    {
        await earlierWrites.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            write(input);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            // The process has just ended, or its input is closed already.
        }
    }

    private async Task<int> WatchAsync(Process started, Action<ProcessOutputLine>? onLine)
    {
        if (onLine is not null)
        {
            await foreach (var line in started.ReadAllLinesAsync().ConfigureAwait(false)) onLine(line);
        }

        await started.WaitForExitAsync().ConfigureAwait(false);
        CloseInput();
        lock (gate) process = null;
        using (started) return started.ExitCode;
    }
}
