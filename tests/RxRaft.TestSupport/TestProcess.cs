using System.Collections.Concurrent;
using System.Collections.Generic;
using System.ComponentModel;
using System.Diagnostics;
using System.IO;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Reactive.Threading.Tasks;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;
using CliWrap;

namespace RxRaft.TestSupport;

/// <summary>A running program. Its owner sends lines to it, waits for lines of its output, and may kill it. Thread-safe.</summary>
/// <remarks>The standard input stays open until <see cref="CloseInput"/>, or until this process ends in any way.</remarks>
public sealed class TestProcess : IDisposable
{
    /// <summary>Long, because a busy computer may slow a process down very much. An ended process fails a test at once.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private readonly Channel<string> input = Channel.CreateUnbounded<string>();
    private readonly Channel<string> output = Channel.CreateUnbounded<string>();
    private readonly ISubject<string> lines = Subject.Synchronize(new ReplaySubject<string>());
    private Process? process;

    /// <summary>Starts a program.</summary>
    /// <param name="command">See <see cref="Programs"/>. A target for its standard error gets that stream too.</param>
    /// <param name="package">The Debian package with the program, which the error names if the program is missing.</param>
    /// <exception cref="InvalidOperationException">The program is missing.</exception>
    public TestProcess(Command command, string? package = null)
    {
        var piped = command.WithValidation(CommandResultValidation.None)
            .WithStandardInputPipe(PipeSource.Create(WriteInputAsync))
            .WithStandardOutputPipe(PipeTarget.ToDelegate(HandleOutput))
            .WithStandardErrorPipe(PipeTarget.Merge(command.StandardErrorPipe, PipeTarget.ToDelegate(lines.OnNext)));
        try
        {
            // CliWrap's own way to kill also kills the children, drops the last output, and gives no exit code.
            var run = piped.ExecuteAsync(_ => { }, started => process = started);
            Id = run.ProcessId;
            Exited = CompleteAsync(run);
        }
        catch (Win32Exception failure)
        {
            var remedy = package is null ? "" : $". Install it, for example with 'apt-get install --no-install-recommends {package}'";
            throw new InvalidOperationException($"Cannot start {command.TargetFilePath}{remedy}", failure);
        }
    }

    public int Id { get; }

    /// <summary>Gets the exit code, after the last line of the output.</summary>
    public Task<int> Exited { get; }

    /// <summary>The processor time of the running process so far, on all cores.</summary>
    public TimeSpan ProcessorTime => Inspect(running => running.TotalProcessorTime);

    /// <summary>The resident memory of the running process.</summary>
    public long ResidentBytes => Inspect(running => running.WorkingSet64);

    /// <summary>Sends a line to standard input.</summary>
    public void SendLine(string line) => input.Writer.TryWrite(line);

    /// <summary>Closes standard input, after the lines that were sent.</summary>
    public void CloseInput() => input.Writer.TryComplete();

    /// <summary>Returns the next line of standard output that this method has not returned yet; null at its end.</summary>
    /// <exception cref="TimeoutException">The process has printed nothing for minutes.</exception>
    public async Task<string?> ReadLineAsync()
    {
        await output.Reader.WaitToReadAsync().AsTask().WaitAsync(Timeout).ConfigureAwait(false);
        return output.Reader.TryRead(out var line) ? line : null;
    }

    /// <summary>Waits for the first line of standard output or standard error that matches a pattern. Earlier lines count too.</summary>
    /// <remarks>
    /// The caller continues on another thread than the one that reads the lines. It may dispose this process, which waits for the
    /// last line.
    /// </remarks>
    public async Task<Match> WaitForLine(string pattern)
    {
        try
        {
            return await lines.Select(line => Regex.Match(line, pattern)).FirstAsync(match => match.Success)
                .Timeout(Timeout).ObserveOn(TaskPoolScheduler.Default).ToTask().ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is TimeoutException or InvalidOperationException)
        {
            throw new TimeoutException($"The process never printed '{pattern}', but this:\n{GetText()}");
        }
    }

    /// <summary>Returns all lines of standard output and standard error so far.</summary>
    public IReadOnlyList<string> GetLines()
    {
        var printedLines = new ConcurrentQueue<string>();
        lines.Subscribe(printedLines.Enqueue).Dispose();        // the subject replays all earlier lines immediately
        return [.. printedLines];
    }

    /// <summary>Returns <see cref="GetLines"/> as one text.</summary>
    public string GetText() => string.Join('\n', GetLines());

    /// <summary>Sends SIGKILL, unless the process has ended. Does not wait.</summary>
    public void Kill(bool entireProcessTree = false)
    {
        try
        {
            process?.Kill(entireProcessTree);
        }
        catch (InvalidOperationException)
        {
            // CliWrap has disposed the process, because it has ended.
        }
    }

    /// <summary>Waits for the end of the process, and returns its exit code.</summary>
    /// <exception cref="TimeoutException">It still runs after minutes.</exception>
    public Task<int> WaitForExit() => Exited.WaitAsync(Timeout);

    /// <summary>Kills the process if it still runs, and waits for its end.</summary>
    public void Dispose()
    {
        Kill();
        Exited.Wait(Timeout);
    }

    private T Inspect<T>(Func<Process, T> read)
    {
        using var running = Process.GetProcessById(Id);
        return read(running);
    }

    private void HandleOutput(string line)
    {
        output.Writer.TryWrite(line);
        lines.OnNext(line);
    }

    private async Task WriteInputAsync(Stream stream, CancellationToken cancellationToken)
    {
        await foreach (var line in input.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            await stream.WriteAsync(Encoding.UTF8.GetBytes($"{line}\n"), cancellationToken).ConfigureAwait(false);
            await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<int> CompleteAsync(CommandTask<CommandResult> run)
    {
        try
        {
            return (await run.ConfigureAwait(false)).ExitCode;
        }
        finally
        {
            output.Writer.Complete();
            lines.OnCompleted();
        }
    }
}
