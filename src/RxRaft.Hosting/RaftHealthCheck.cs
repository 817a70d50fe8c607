using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>
/// Checks whether the node runs, has a leader and no alarm, applies entries fast enough, and has a storage that completes its writes.
/// </summary>
internal sealed class RaftHealthCheck(RaftHost raft, IOptions<RaftOptions> options) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(CheckNode(context.Registration.FailureStatus));

    private HealthCheckResult CheckNode(HealthStatus failureStatus)
    {
        if (raft.Running is not { } running) return new(failureStatus, "The node has not started");

        var (node, completion) = (running.Node, running.Node.Completion);
        var data = GetData(node.State, running.Storage.CurrentWriteDuration);
        if (completion.Exception?.InnerException is { } failure)
            return new(failureStatus, $"{node.Id} has halted: {failure.Message}", failure, data);
        if (completion.IsCompleted) return new(failureStatus, $"{node.Id} has stopped", data: data);
        if (raft.IsStopping) return new(failureStatus, $"{node.Id} is stopping", data: data);

        return FindProblem(node.State, running.Storage.CurrentWriteDuration, options.Value.Health).Match(
            problem => HealthCheckResult.Degraded(problem, data: data),
            () => HealthCheckResult.Healthy($"{new Leadership(node.State.LeaderId, node.State.CurrentTerm)}", data));
    }

    /// <summary>Finds the reason why a running node is degraded; none if it is healthy.</summary>
    internal static Option<string> FindProblem(NodeState state, TimeSpan currentWrite, RaftHealthOptions options)
    {
        if (!state.Alarms.IsEmpty) return string.Join("; ", state.Alarms.Map(alarm => $"Alarm {alarm.Kind}: {alarm.Message}"));

        var unappliedEntries = NodeGauges.CountUnappliedEntries(state);
        var joinProblem = state.Identity?.Discovery.Problem is { Length: > 0 } problem ? $": {problem}" : "";
        return state.LeaderId.IsNone ? $"{state.Self} has no leader in {state.CurrentTerm}{joinProblem}"
            : joinProblem != "" ? $"{state.Self} is waiting to join{joinProblem}"
            : unappliedEntries > options.MaxUnappliedEntries
                ? TextFormat.Invariant(
                    $"{state.Self} has {unappliedEntries} unapplied entries, more than {options.MaxUnappliedEntries}")
            : currentWrite > options.MaxWriteTime
                ? $"The storage of {state.Self} has been writing for {currentWrite}, longer than {options.MaxWriteTime}"
            : None;
    }

    /// <summary>Returns details for the health report.</summary>
    internal static Dictionary<string, object> GetData(NodeState state, TimeSpan currentWrite)
    {
        var data = new Dictionary<string, object>
        {
            ["node"]                = state.Self.Value,
            ["role"]                = TextFormat.Name(state.Role),
            ["term"]                = state.CurrentTerm.Value,
            ["commitIndex"]         = state.CommitIndex.Value,
            ["appliedIndex"]        = state.LastApplied.Value,
            ["unappliedEntries"]    = NodeGauges.CountUnappliedEntries(state),
            ["currentWriteSeconds"] = currentWrite.TotalSeconds,
        };
        state.LeaderId.IfSome(leader => data["leader"] = leader.Value);
        if (!state.Alarms.IsEmpty) data["alarms"] = string.Join(",", state.Alarms.Map(alarm => alarm.Kind));
        return data;
    }
}
