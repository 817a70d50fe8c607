using System.IO;
using System.Net;
using System.Threading;
using System.Threading.Tasks;
using CliWrap;

namespace RxRaft.Samples.KeyValue;

/// <summary>A node that runs in a child process.</summary>
/// <remarks>
/// The child stops when its standard input ends. The operating system closes that however this process ends, so that no child
/// is left running.
/// </remarks>
internal sealed class ChildNodeProcess : IDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource inputEnd = new();
    private readonly CancellationTokenSource kill = new();
    private readonly CommandTask<CommandResult> run;

    /// <summary>Starts the process.</summary>
    /// <param name="password">Passed in the environment, because other users of the host can see arguments.</param>
    /// <param name="onError">Receives the lines of standard error, on any thread.</param>
    public ChildNodeProcess(
        NodeId nodeId, IPEndPoint clientEndPoint, Seq<string> arguments, Option<string> password, Action<string> onError)
    {
        (NodeId, ClientEndPoint) = (nodeId, clientEndPoint);
        run = ThisProgram.CreateCommand(typeof(ChildNodeProcess).Assembly, arguments)
            .WithEnvironmentVariables(variables => variables.Set(CommandLine.PasswordVariable, password.Case as string))
            .WithStandardInputPipe(PipeSource.Create((_, cancellationToken) => inputEnd.Task.WaitAsync(cancellationToken)))
            .WithStandardOutputPipe(PipeTarget.ToStream(Stream.Null))
            .WithStandardErrorPipe(PipeTarget.ToDelegate(onError))
            .ExecuteAsync(kill.Token);
    }

    public NodeId NodeId { get; }

    /// <summary>Where the node listens for clients.</summary>
    public IPEndPoint ClientEndPoint { get; }

    public int ProcessId => run.ProcessId;

    /// <summary>Ends with the process. Cancelled if <see cref="StopAsync"/> has killed it.</summary>
    public Task<CommandResult> Exit => run.Task;

    /// <summary>Stops the process in order, and kills it if that takes too long.</summary>
    public async Task StopAsync()
    {
        inputEnd.SetResult();
        kill.CancelAfter(StopTimeout);
        await ((Task)Exit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => kill.Dispose();
}
