using System.Diagnostics;
using System.Threading.Tasks;
using RxRaft.Samples.Launcher;
using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>A node in a child process. The child ends when this process ends.</summary>
/// <param name="options">The options of the node.</param>
/// <param name="report">Receives lines about the process and the results of its commands. Called on any thread.</param>
/// <remarks>
/// The child stops when its standard input ends. The operating system closes it even if this process is killed, so no child
/// remains. Only processes that this class has started are killed.
/// </remarks>
internal sealed class ChildNode(NodeOptions options, Action<string, Severity> report)
{
    private volatile ChildProcess? current;

    public NodeId Node => options.Self;

    public bool IsRunning => current is { IsRunning: true };

    /// <summary>Returns the node and the process id, such as <c>S2 4711</c> or <c>S2 4711 exited 137</c>.</summary>
    public override string ToString() => current switch
    {
        null => $"{Node} not started",
        { IsRunning: true } running => Invariant($"{Node} {running.Id}"),
        var ended => Invariant($"{Node} {ended.Id} exited {ended.Exit.Result}"),
    };

    /// <summary>Starts the process, unless it is running.</summary>
    /// <param name="commands">The first commands for the node.</param>
    public void Start(Seq<NodeCommand> commands)
    {
        if (IsRunning) return;

        var started = new ChildProgram(typeof(ChildNode).Assembly, options.ToChildArguments()) { OnLine = HandleLine }.Start();
        current = started;
        report(Invariant($"{Node}: process {started.Id} started"), Severity.Information);
        _ = ReportExitAsync(started);
        commands.Iter(Send);
    }

    /// <summary>Sends a command to the node. The result is reported later.</summary>
    public void Send(NodeCommand command)
    {
        if (IsRunning) current!.SendLine($"{command}");
        else report($"{Node} is not running, so it cannot execute this: {command}", Severity.Warning);
    }

    /// <inheritdoc cref="ChildProcess.Kill"/>
    public void Kill() => current?.Kill();

    /// <inheritdoc cref="ChildProcess.StopAsync"/>
    public Task StopAsync(TimeSpan timeout) => current?.StopAsync(timeout) ?? Task.CompletedTask;

    private async Task ReportExitAsync(ChildProcess process)
    {
        var exitCode = await process.Exit.ConfigureAwait(false);
        report(Invariant($"{Node}: process {process.Id} exited with code {exitCode}"), Severity.Failure);
    }

    private void HandleLine(ProcessOutputLine line)
    {
        if (line.StandardError) HandleError(line.Content);
        else HandleOutput(line.Content);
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
}
