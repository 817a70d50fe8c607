using System.Diagnostics;
using System.IO;
using System.IO.Pipelines;
using System.Threading.Tasks;
using CliWrap;
using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>A node in a child process. The child ends when this process ends.</summary>
/// <param name="options">The options of the node.</param>
/// <param name="report">Receives lines about the process and the results of its commands. Called on any thread.</param>
/// <remarks>
/// The child stops when its standard input ends. The operating system closes it even if this process is killed, so no child
/// remains. Only processes that this class has started are killed.
/// </remarks>
internal sealed class ChildProcess(NodeOptions options, Action<string, Severity> report)
{
    private volatile Run? current;

    public NodeId Node => options.Self;

    public bool IsRunning => current is { Exit.IsCompleted: false };

    /// <summary>Returns the node and the process id, such as <c>S2 4711</c> or <c>S2 4711 exited 137</c>.</summary>
    public override string ToString() => current switch
    {
        null => $"{Node} not started",
        { Exit.IsCompleted: false } running => Invariant($"{Node} {running.ProcessId}"),
        var ended => Invariant($"{Node} {ended.ProcessId} exited {ended.Exit.Result.ExitCode}"),
    };

    /// <summary>Starts the process, unless it is running.</summary>
    /// <param name="commands">The first commands for the node.</param>
    public void Start(Seq<NodeCommand> commands)
    {
        if (IsRunning) return;

        var input = new Pipe();
        var started = ThisProgram.CreateCommand(typeof(ChildProcess).Assembly, options.ToChildArguments())
            .WithStandardInputPipe(PipeSource.FromStream(input.Reader.AsStream()))
            .WithStandardOutputPipe(PipeTarget.ToDelegate(HandleOutput))
            .WithStandardErrorPipe(PipeTarget.ToDelegate(HandleError))
            .ExecuteAsync();
        current = new(started.ProcessId, started.Task, new(input.Writer.AsStream()) { AutoFlush = true });
        report(Invariant($"{Node}: process {started.ProcessId} started"), Severity.Information);
        _ = ReportExitAsync(current);
        commands.Iter(Send);
    }

    /// <summary>Sends a command to the node. The result is reported later.</summary>
    public void Send(NodeCommand command)
    {
        if (IsRunning) current!.Input.WriteLine($"{command}");
        else report($"{Node} is not running, so it cannot execute this: {command}", Severity.Warning);
    }

    /// <summary>Kills the process immediately, like <c>kill -9</c>. A cancellation of CliWrap would hide its exit code.</summary>
    public void Kill()
    {
        if (!IsRunning) return;

        try
        {
            using var process = Process.GetProcessById(current!.ProcessId);
            process.Kill();
        }
        catch (ArgumentException)
        {
            // The process has just ended.
        }
    }

    /// <summary>Closes standard input, so that the node stops. Kills the process if it still runs after the timeout.</summary>
    public async Task StopAsync(TimeSpan timeout)
    {
        if (!IsRunning) return;

        current!.Input.Close();
        await ((Task)current.Exit).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Kill();
    }

    private async Task ReportExitAsync(Run run)
    {
        var result = await run.Exit.ConfigureAwait(false);
        report(Invariant($"{Node}: process {run.ProcessId} exited with code {result.ExitCode}"), Severity.Failure);
    }

    /// <summary>Reports the results of commands, and ignores the other events of the node.</summary>
    private void HandleOutput(string line)
    {
        if (line.IndexOf("=>", StringComparison.Ordinal) is >= 0 and var result)
            report($"{Node} {line[result..]}", Severity.Information);
    }

    private void HandleError(string line)
    {
        if (!string.IsNullOrWhiteSpace(line)) report($"{Node}: {line}", Severity.Failure);
    }

    private sealed record Run(int ProcessId, Task<CommandResult> Exit, StreamWriter Input);
}
