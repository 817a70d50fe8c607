using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Testing;

/// <summary>Makes the calls of simulated clients, turns their exceptions into outcomes, and checks when they end.</summary>
/// <remarks>A call must end when its node stops, and at the node's request timeout, but must not time out before that.</remarks>
internal sealed class ClientCalls<TState>
{
    /// <summary>A node counts its timeouts in ticks. This is more than two of them.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(50);

    private readonly SimulatedCluster cluster;
    private readonly TimeSpan patience;
    private readonly Dictionary<NodeId, TimeSpan> asleepUntil = [];

    /// <param name="cluster">The cluster.</param>
    /// <param name="patience">After this time a client cancels its call.</param>
    public ClientCalls(SimulatedCluster cluster, TimeSpan patience)
    {
        (this.cluster, this.patience) = (cluster, patience);
        cluster.Events.OfType<SimulationEvent.Paused>().Subscribe(pause =>
        {
            var earlier = asleepUntil.GetValueOrDefault(pause.Node);
            asleepUntil[pause.Node] = (earlier > pause.At ? earlier : pause.At) + pause.Duration;
        });
    }

    /// <summary>The first call that has ended at a wrong time, or whatever was passed to <see cref="Fail"/> before.</summary>
    public Option<SimulationFailure> Failure { get; private set; }

    public Task<RequestOutcome<object?>> Read(NodeId target, Func<TState, object?> query) =>
        Call(target, (node, token) => ToOutcome(node.ReadAsync(query, token)));

    public Task<RequestOutcome<object?>> Propose(NodeId target, ICommand<TState> command) =>
        Call(target, (node, token) => ToOutcome(node.Client.ProposeAsync(command, token)));

    /// <param name="lifetime">The shortest lifetime of keys at any node. A call may time out after a third of it, by a fast clock.</param>
    public Task<RequestOutcome<object?>> Propose(NodeId target, ICommand<TState> command, string key, TimeSpan lifetime) =>
        Call(target, (node, token) => ToOutcome(node.Client.ProposeAsync(command, key, token)), earliestTimeout: lifetime / 4);

    public Task<RequestOutcome<object?>> TryPropose(NodeId target, ICommand<TState> command) =>
        Call(target, async (node, token) =>
            (await node.Client.TryProposeAsync(command, token).ContinueInline()).Map(result => result.Value));

    public void Fail(string detail) =>
        Failure |= new SimulationFailure(SimulationFailure.RequestOutcome, $"{detail}, at {Transcript.FormatTime(cluster.Now)}");

    private static async Task<RequestOutcome<object?>> ToOutcome(Task<object?> call) =>
        new RequestOutcome<object?>.Applied(await call.ContinueInline());

    private async Task<RequestOutcome<object?>> Call(
        NodeId target, Func<StateMachineNode<TState>, CancellationToken, Task<RequestOutcome<object?>>> send,
        TimeSpan? earliestTimeout = null)
    {
        var (node, start) = (cluster.GetStateMachine<TState>(target), cluster.Now);
        using var cancellation = new CancellationTokenSource();
        using var timer = cluster.Schedule(patience, cancellation.Cancel);
        RequestOutcome<object?> outcome = new RequestOutcome<object?>.Unknown();
        var hasTimedOut = false;
        try
        {
            outcome = await send(node, cancellation.Token).ContinueInline();
            hasTimedOut = outcome is RequestOutcome<object?>.Unknown { TimeoutCause: not null };
        }
        catch (RaftRequestException failure)
        {
            // The checks of the history then verify what IsRetrySafe promises.
            if (failure.IsRetrySafe) outcome = new RequestOutcome<object?>.Rejected(failure.Cause, failure.Message);
            hasTimedOut = failure.TimeoutCause is not null || failure.Cause == RejectionCause.IdempotencyKeyExpired;
        }
        catch (ResultLostException failure)
        {
            outcome = new RequestOutcome<object?>.ResultLost(failure.Message);
        }
        catch (CommandFailedException failure) when (ChangedRuleException.IsCauseOf(failure))
        {
            outcome = new RequestOutcome<object?>.Failed(failure.ExceptionType, failure.Message);
        }
        catch (OperationCanceledException)
        {
            if (node.Completion.IsCompleted) Fail($"a request at {target} still waited after that node had stopped");
        }
        catch (ObjectDisposedException)
        {
            // The node has stopped, so the outcome is unknown.
        }

        CheckDuration(node, start, hasTimedOut, earliestTimeout);
        return outcome;
    }

    private void CheckDuration(StateMachineNode node, TimeSpan start, bool hasTimedOut, TimeSpan? earliestTimeout)
    {
        var (duration, options) = ((cluster.Now - start) * cluster.GetClockRate(node.Id), node.Runtime.Options);
        var timeout = RequestTimeouts.FindLimit(options.RequestTimeout);
        if (hasTimedOut && !(duration >= timeout || duration >= earliestTimeout))
            Fail($"a request at {node.Id} timed out after only {Transcript.FormatTime(duration)}");

        // The backoff before a retry is not cut short.
        var latestEnd = timeout + options.Protocol.HeartbeatInterval + Tolerance;
        if (duration > latestEnd && asleepUntil.GetValueOrDefault(node.Id) <= start)
            Fail($"a request at {node.Id} took {Transcript.FormatTime(duration)}, in spite of its RequestTimeout");
    }
}
