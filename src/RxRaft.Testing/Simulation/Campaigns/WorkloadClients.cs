using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Testing;

/// <summary>
/// Simulated clients of a replicated state machine. Each client sends one request after another to random nodes. All
/// requests and results are recorded in a history, which can be checked for linearizability.
/// </summary>
/// <param name="cluster">The cluster that serves the clients.</param>
/// <param name="definition">The commands that the clients send.</param>
/// <param name="random">Chooses the commands, the nodes and the times.</param>
internal sealed class WorkloadClients<TState>(
    StateMachineCluster<TState> cluster, Workload<TState> definition, SeededRandom random)
{
    private readonly List<Task> clientTasks = [];
    private int clientCount;
    private int commandCount;
    private bool isStopping;

    /// <summary>How long a client waits for a result. After that the outcome of the request is unknown. By default 1 s.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The state machine of the nodes, if it records their commands. It learns what clients were told. By default null.</summary>
    public AppliedCommandCheck<TState>? CommandCheck { get; init; }

    /// <summary>The shortest lifetime of idempotency keys at any node. By default null: clients use no keys.</summary>
    public TimeSpan? KeyLifetime { get; init; }

    /// <summary>Whether some commands are sent without retries, so that clients see the outcomes of single attempts.</summary>
    public bool HasSingleAttempts { get; init; }

    /// <summary>Whether the clients wait before their next requests.</summary>
    public bool IsPaused { get; set; }

    /// <summary>The first call that has ended at a wrong time, or with another result than an earlier one with the same key.</summary>
    public Option<SimulationFailure> Failure => Calls.Failure;

    /// <summary>The exception that has ended a client, such as one of the workload's own functions.</summary>
    public Option<SimulationFailure> Crash =>
        Optional(clientTasks.Find(client => client.IsFaulted)?.Exception?.InnerException).Map(SimulationFailure.FromException);

    /// <summary>The recorded requests and results.</summary>
    public History<ICommand<TState>, object?> History { get; private set; } = History<ICommand<TState>, object?>.Empty;

    /// <summary>The number of results that clients have received.</summary>
    public int AnswerCount { get; private set; }

    private ClientCalls<TState> Calls => field ??= new(cluster.Cluster, RequestTimeout);

    /// <summary>Starts more clients. They send requests until <see cref="StopClients"/>.</summary>
    /// <param name="count">The number of clients.</param>
    public WorkloadClients<TState> StartClients(int count)
    {
        for (var i = 0; i < count; i++) clientTasks.Add(RunClient(++clientCount));
        return this;
    }

    /// <summary>Starts a client that sends short streams of commands with <c>ProposeInOrder</c>, until <see cref="StopClients"/>.</summary>
    public void StartStreams() => clientTasks.Add(RunStreams());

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
                    if (request.IsCompleted && AnswerCount == previousAnswerCount && current.Leader is { } leader)
                    {
                        CommandCheck?.AddCommand(command);
                        request = SendRequest(clientCount, leader, command);
                    }

                    return AnswerCount > previousAnswerCount;
                },
                TimeSpan.FromSeconds(5), $"answer to {command}");
        }
    }

    /// <summary>Checks whether the recorded history is linearizable. That needs a model, or the <see cref="CommandCheck"/>.</summary>
    public LinearizabilityResult<ICommand<TState>, object?> CheckLinearizability() =>
        CommandCheck?.CheckLinearizability(History, definition)
        ?? LinearizabilityChecker.Check(History, new WorkloadModel<TState>(definition.Model!));

    private async Task RunClient(int client)
    {
        while (!isStopping)
        {
            if (KeyLifetime is { } lifetime && random.NextBool(0.25)) clientTasks.Add(SendWithKey(++clientCount, lifetime));

            var previousAnswerCount = AnswerCount;
            if (cluster.Cluster.RunningNodes.Count > 0)
                await SendRequest(client, cluster.ChooseRunningNode(random), GenerateCommand()).ContinueInline();

            // Without a result, continue at the leader: if the nodes do not forward requests, only the leader serves them.
            if (AnswerCount == previousAnswerCount && !isStopping && cluster.Cluster.Leader is { } leader)
                await SendRequest(client, leader, GenerateCommand()).ContinueInline();
            await Rest(TimeSpan.FromMilliseconds(40)).ContinueInline();
        }
    }

    private async Task Rest(TimeSpan longest)
    {
        await cluster.Delay(random.NextBetween(TimeSpan.Zero, longest)).ContinueInline();
        while (IsPaused) await cluster.Delay(longest).ContinueInline();
    }

    private async Task SendRequest(int client, NodeId target, ICommand<TState> command)
    {
        History = History.AddInvocation(client, command, cluster.Cluster.Now);
        if (definition.QueryFor(command) is { } query && random.NextBool(0.8))
        {
            EndOperation(client, await Calls.Read(target, query).ContinueInline());
            return;
        }

        var call = HasSingleAttempts && random.NextBool(0.3) ? Calls.TryPropose(target, command) : Calls.Propose(target, command);
        var outcome = await call.ContinueInline();
        EndOperation(client, outcome);
        CommandCheck?.AddRequest(command, isCertain: outcome.IsApplied, isPossible: !HadNoEffect(outcome));
    }

    /// <summary>Sends one request several times, to any nodes, whether or not the earlier calls have ended. It is one operation.</summary>
    private async Task SendWithKey(int client, TimeSpan lifetime)
    {
        var (command, repeatsEnd) = (GenerateCommand(), cluster.Cluster.Now + lifetime / 2);
        var (calls, outcomes) = (new List<Task>(), new List<RequestOutcome<object?>>());
        History = History.AddInvocation(client, command, cluster.Cluster.Now);
        for (var remaining = 2 + random.NextInt(3); remaining > 0 && !isStopping; remaining--)
        {
            if (cluster.Cluster.RunningNodes.Count > 0) calls.Add(Call(cluster.ChooseRunningNode(random)));
            if (remaining > 1) await cluster.Delay(random.NextBetween(TimeSpan.Zero, repeatsEnd - cluster.Cluster.Now)).ContinueInline();
        }

        foreach (var call in calls) await call.ContinueInline();
        var isPossible = !outcomes.All(HadNoEffect) && !outcomes.Any(outcome => outcome is RequestOutcome<object?>.Failed);
        if (!outcomes.Any(HasResult)) EndWithoutResult(client, isPossible);
        CommandCheck?.AddRequest(command, isCertain: outcomes.Any(outcome => outcome.IsApplied), isPossible);

        async Task Call(NodeId target)
        {
            var outcome = await Calls.Propose(target, command, TextFormat.Invariant($"{client}"), lifetime).ContinueInline();
            if (HasResult(outcome) && outcomes.Find(HasResult) is { } first
                && !ValueComparer<RequestOutcome<object?>>.Default.Equals(first, outcome))
                Calls.Fail($"{command} with one key was answered with {first}, and then by {target} with {outcome}");
            if (HasResult(outcome) && !outcomes.Any(HasResult)) EndOperation(client, outcome);
            outcomes.Add(outcome);
        }
    }

    private static bool HasResult(RequestOutcome<object?> outcome) => outcome is RequestOutcome<object?>.Applied;

    private static bool HadNoEffect(RequestOutcome<object?> outcome) =>
        outcome is RequestOutcome<object?>.Failed || outcome.HadNoEffect;

    private void EndOperation(int client, RequestOutcome<object?> outcome)
    {
        if (outcome is not RequestOutcome<object?>.Applied(var result))
        {
            EndWithoutResult(client, isPossible: !HadNoEffect(outcome));
            return;
        }

        History = History.AddReturn(client, result, cluster.Cluster.Now);
        AnswerCount++;
    }

    private void EndWithoutResult(int client, bool isPossible) =>
        History = isPossible ? History.AddUnknownOutcome(client, cluster.Cluster.Now) : History.AddRejection(client, cluster.Cluster.Now);

    private async Task RunStreams()
    {
        while (!isStopping)
        {
            // Gaps arise on the way from a follower to the leader, so most streams begin at a follower.
            var followers = cluster.Cluster.RunningNodes.Where(IsFollowerWithLeader).ToList();
            if (followers.Count > 0 && random.NextBool(0.8)) await SendStream(followers[random.NextInt(followers.Count)]).ContinueInline();
            else if (cluster.Cluster.Leader is { } leader) await SendStream(leader).ContinueInline();
            await Rest(TimeSpan.FromMilliseconds(20)).ContinueInline();
        }
    }

    private bool IsFollowerWithLeader(NodeId node) => cluster.Cluster.GetState(node).Role is Role.Follower { LeaderId.IsSome: true };

    /// <summary>In the history, each command of a stream has a client of its own, because they are pending together.</summary>
    private async Task SendStream(NodeId target)
    {
        ICommand<TState>[] commands = [.. Enumerable.Range(0, 3 + random.NextInt(4)).Select(_ => GenerateCommand())
            .Where(command => definition.QueryFor(command) is null)];
        var firstClient = clientCount + 1;
        foreach (var command in commands) History = History.AddInvocation(++clientCount, command, cluster.Cluster.Now);

        var (certain, possible, ended) = (0, commands.Length, new TaskCompletionSource());
        using (cluster.Cluster.Schedule(RequestTimeout, () => ended.TrySetResult()))
        using (cluster[target].Client.ProposeInOrder(Emit(commands)).Subscribe(OnResult, OnError, () => ended.TrySetResult()))
            await ended.Task.ContinueInline();

        for (var number = certain; number < commands.Length; number++)
            EndWithoutResult(firstClient + number, isPossible: number < possible);
        CommandCheck?.AddStream(commands, certain, possible);

        void OnResult(object? result) => History = History.AddReturn(firstClient + certain++, result, cluster.Cluster.Now);

        void OnError(Exception failure)
        {
            if (failure is not CommandStreamException end || !IsExpected(end.InnerException))
            {
                ended.TrySetException(failure);
                return;
            }

            possible = (int)end.AppliedCount + end.UncertainCount;
            ended.TrySetResult();
        }
    }

    private static bool IsExpected(Exception? cause) => cause is RaftRequestException or ObjectDisposedException or ResultLostException
        || (cause is CommandFailedException failed && ChangedRuleException.IsCauseOf(failed));

    /// <summary>With short pauses, so that the commands travel in several messages, which can be lost or overtake each other.</summary>
    private IObservable<ICommand<TState>> Emit(ICommand<TState>[] commands) => commands
        .Select(command => Observable.Create<ICommand<TState>>(observer =>
            cluster.Cluster.Schedule(random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(5)), () =>
            {
                observer.OnNext(command);
                observer.OnCompleted();
            })))
        .Concat();

    private ICommand<TState> GenerateCommand()
    {
        var state = cluster.LatestStates.Values.Select(latest => latest.State).DefaultIfEmpty(definition.StateMachine.InitialState).First();
        var command = definition.GenerateCommand(random, ++commandCount, state)
            ?? throw new InvalidOperationException($"{nameof(definition.GenerateCommand)} of the workload has returned null");
        CommandCheck?.AddCommand(command);
        return command;
    }
}
