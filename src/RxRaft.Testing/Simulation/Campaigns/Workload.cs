using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Testing;

/// <summary>
/// Simulated clients of a replicated state machine. Each client sends one request after another to random nodes. All
/// requests and results are recorded in a history, which can be checked for linearizability.
/// </summary>
/// <param name="cluster">The cluster that serves the clients.</param>
/// <param name="definition">The commands that the clients send.</param>
/// <param name="random">Chooses the commands, the nodes and the times.</param>
internal sealed class Workload<TState, TCommand, TResult>(
    StateMachineCluster<TState, TCommand, TResult> cluster, WorkloadDefinition<TState, TCommand, TResult> definition, SeededRandom random)
{
    private readonly List<Task> clientTasks = [];
    private int clientCount;
    private int commandCount;
    private bool isStopping;

    /// <summary>How long a client waits for a result. After that the outcome of the request is unknown. By default 1 s.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The recorded requests and results.</summary>
    public History<TCommand, TResult> History { get; private set; } = History<TCommand, TResult>.Empty;

    /// <summary>The number of results that clients have received.</summary>
    public int AnswerCount { get; private set; }

    /// <summary>Starts more clients. They send requests until <see cref="StopClients"/>.</summary>
    /// <param name="count">The number of clients.</param>
    public Workload<TState, TCommand, TResult> StartClients(int count)
    {
        for (var i = 0; i < count; i++) clientTasks.Add(RunClient(++clientCount));
        return this;
    }

    /// <summary>Stops all clients, and runs the cluster until their last requests have completed or timed out.</summary>
    /// <exception cref="Exception">The unexpected exception that a client received, if one did.</exception>
    public void StopClients()
    {
        isStopping = true;
        cluster.Cluster.RunFor(RequestTimeout + TimeSpan.FromMilliseconds(1));
        foreach (var client in clientTasks.Where(client => client.IsFaulted)) client.GetAwaiter().GetResult();
    }

    /// <summary>Sends the final commands of the definition to the leader, one after another, until each has a result.</summary>
    /// <exception cref="LivenessException">A command has no result within 5 s.</exception>
    public void RunFinalCommands()
    {
        clientCount++;
        foreach (var command in definition.FinalCommands)
        {
            var (previousAnswerCount, request) = (AnswerCount, Task.CompletedTask);
            cluster.ExpectWithin(
                current =>
                {
                    if (request.IsCompleted && AnswerCount == previousAnswerCount && current.Leader.Case is NodeId leader)
                        request = SendRequest(clientCount, leader, command);
                    return AnswerCount > previousAnswerCount;
                },
                TimeSpan.FromSeconds(5), $"answer to {command}");
        }
    }

    /// <summary>Checks whether the recorded history is linearizable.</summary>
    public LinearizabilityResult<TCommand, TResult> CheckLinearizability() => LinearizabilityChecker.Check(History, definition.Model);

    private async Task RunClient(int client)
    {
        while (!isStopping)
        {
            var previousAnswerCount = AnswerCount;
            if (cluster.Cluster.RunningNodes.Count > 0)
                await SendRequest(client, cluster.ChooseRunningNode(random), GenerateCommand()).ContinueInline();

            // Without a result, continue at the leader: if the nodes do not forward requests, only the leader serves them.
            if (AnswerCount == previousAnswerCount && !isStopping && cluster.Cluster.Leader.Case is NodeId leader)
                await SendRequest(client, leader, GenerateCommand()).ContinueInline();
            await cluster.Delay(random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(40))).ContinueInline();
        }
    }

    private async Task SendRequest(int client, NodeId target, TCommand command)
    {
        var node = cluster[target];
        using var cancellation = new CancellationTokenSource();
        using var timeout = cluster.Cluster.Schedule(RequestTimeout, cancellation.Cancel);
        History = History.AddInvocation(client, command, cluster.Cluster.Now);
        try
        {
            var result = definition.QueryFor(command).Case is Func<TState, TResult> query && random.NextBool(0.8)
                ? await node.ReadAsync(query, cancellation.Token).ContinueInline()
                : await node.ProposeAsync(command, cancellation.Token).ContinueInline();
            History = History.AddReturn(client, result, cluster.Cluster.Now);
            AnswerCount++;
        }
        catch (RaftRequestException failure) when (failure.Outcome is RequestOutcome.Rejected)
        {
            History = History.AddRejection(client, cluster.Cluster.Now);
        }
        catch (Exception failure) when (
            failure is OperationCanceledException or ObjectDisposedException or RaftRequestException)
        {
            History = History.AddUnknownOutcome(client, cluster.Cluster.Now);
        }
    }

    private TCommand GenerateCommand()
    {
        var state = cluster.LatestStates.Values.Select(latest => Some(latest.State)).FirstOrDefault();
        return definition.GenerateCommand(random, ++commandCount, state.IfNone(definition.StateMachine.InitialState));
    }
}
