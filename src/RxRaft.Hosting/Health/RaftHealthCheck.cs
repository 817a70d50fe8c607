using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Checks readiness: whether the node takes part in its cluster. A ready node that needs attention is degraded.</summary>
internal sealed class RaftHealthCheck(RaftHost raft, IOptions<RaftOptions> options) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var failureStatus = context.Registration.FailureStatus;
        if (raft.Running is not { Node: var node } running) return new(failureStatus, "The node has not started");

        var canServe = !raft.IsStopping && MayServe(node.State) && await TryReadAsync(node, cancellationToken).ConfigureAwait(false);
        var state = node.State;
        var data = GetData(state, running.Storage.CurrentWriteDuration);
        if (RaftLivenessCheck.DescribeEnd(node) is { } end) return new(failureStatus, end, node.Completion.Exception?.InnerException, data);
        if (raft.IsStopping) return new(failureStatus, $"{node.Id} is stopping", data: data);
        if (!canServe)
        {
            var advice = QuorumLoss.Describe(state).Match(text => $". {text}", "");
            return new(failureStatus, $"{node.Id} cannot serve: {node.DescribeDelay()}{advice}", data: data);
        }

        var problems = FindProblem(state, running.Storage.CurrentWriteDuration, options.Value.Health).ToSeq()
            .ConcatStrict(FailureTolerance.Of(state).Filter(tolerance => tolerance.IsReduced).Map(tolerance => tolerance.Describe()));
        return problems.IsEmpty
            ? HealthCheckResult.Healthy($"{new Leadership(state.LeaderId.ToNullable(), state.CurrentTerm)}", data)
            : HealthCheckResult.Degraded(string.Join(". ", problems), data: data);
    }

    /// <summary>False if the state alone shows that the node does not take part.</summary>
    /// <remarks>The alarm <see cref="AlarmKind.IdentityRejected"/> does not show that: a foreign node can raise it everywhere.</remarks>
    internal static bool MayServe(NodeState state) =>
        state.LeaderId.IsSome && DelayCauses.IsAcceptedMember(state) && !state.IsServicePaused
        && !state.HasAlarm(AlarmKind.ApplyStopped) && !state.HasAlarm(AlarmKind.StateMachineStalled)
        && state.StateMachine.Stall.IsNone;

    /// <summary>
    /// Tries a linearizable read. Heartbeats are not enough: a leader also sends them to a node from which it receives nothing. A
    /// linearizable read completes only if the leader answers this node and has a quorum, and this node has received and applied all that
    /// was committed.
    /// </summary>
    private async Task<bool> TryReadAsync(RaftNode node, CancellationToken cancellationToken)
    {
        using var timeout = new LinkedTimeout(options.Value.Health.ReadTimeout, raft.Time, cancellationToken);
        var token = timeout.Token;
        try
        {
            // On another thread, because the thread that submits a request may have to run a state machine that hangs.
            return await Task.Run(() => node.TryReadAsync(token), token).WaitAsync(token).ConfigureAwait(false)
                is RequestOutcome<bool>.Applied;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Finds the reason why a ready node is degraded; none if it is healthy.</summary>
    internal static Option<string> FindProblem(NodeState state, TimeSpan currentWrite, RaftHealthOptions options)
    {
        if (!state.Alarms.IsEmpty) return string.Join("; ", state.Alarms.Map(alarm => alarm.DescribeForClients()));

        var unappliedEntries = NodeGauges.CountUnappliedEntries(state);
        var joinProblem = state.Identity.Discovery.Problem is { Length: > 0 } problem ? $": {problem}" : "";
        return !state.IsVoter ? $"{state.Self} is a learner, and counts in no quorum{joinProblem}"
            : unappliedEntries > options.MaxUnappliedEntries
                ? TextFormat.Invariant(
                    $"{state.Self} has {unappliedEntries} unapplied entries, more than {options.MaxUnappliedEntries}")
            : currentWrite > options.MaxWriteTime
                ? TextFormat.Invariant($"The storage of {state.Self} has been writing for {currentWrite.TotalSeconds:0.0#} s, ")
                    + TextFormat.Invariant($"longer than {options.MaxWriteTime.TotalSeconds:0.###} s")
            : None;
    }

    /// <summary>Returns details for the health report.</summary>
    internal static Dictionary<string, object> GetData(NodeState state, TimeSpan currentWrite)
    {
        var data = new Dictionary<string, object>
        {
            ["node"]                = state.Self.Value,
            ["role"]                = state.Role.Name,
            ["term"]                = state.CurrentTerm.Value,
            ["commitIndex"]         = state.CommitIndex.Value,
            ["appliedIndex"]        = state.LastApplied.Value,
            ["unappliedEntries"]    = NodeGauges.CountUnappliedEntries(state),
            ["currentWriteSeconds"] = currentWrite.TotalSeconds,
        };
        state.LeaderId.IfSome(leader => data["leader"] = leader.Value);
        FailureTolerance.Of(state).IfSome(tolerance => data["failureTolerance"] = tolerance.Current);
        if (!state.Alarms.IsEmpty) data["alarms"] = string.Join(",", state.Alarms.Map(alarm => alarm.Kind));
        return data;
    }
}
