using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Hosting;

/// <summary>Checks liveness: fails only if nothing but a restart helps: the node has ended, work hangs, or a cluster is gone.</summary>
/// <remarks>A lost quorum or a command that hangs affects all nodes at once. Restarting all of them would only make that worse.</remarks>
/// <param name="maxStoppingTime">How long work may ignore its cancellation; null for any time.</param>
internal sealed class RaftLivenessCheck(
    RaftHost? raft, IEnumerable<StoppingWork> work, IEnumerable<RegisteredClient> clients, TimeSpan? maxStoppingTime) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult((FindStuckWork() ?? FindReplacedCluster()) is { } problem ? new(context.Registration.FailureStatus, problem)
            : raft is null ? HealthCheckResult.Healthy("The process has no node")
            : raft.Running is not { Node: var node } ? HealthCheckResult.Healthy("The node is starting")
            : DescribeEnd(node) is { } end ? new(context.Registration.FailureStatus, end, node.Completion.Exception?.InnerException)
            : HealthCheckResult.Healthy($"{node.Id} is running"));

    /// <summary>Says how a node has ended; null while it runs.</summary>
    public static string? DescribeEnd(RaftNode node) => !node.Completion.IsCompleted ? null
        : node.Completion.Exception?.InnerException is { } failure ? $"{node.Id} has halted: {failure.Message}"
        : $"{node.Id} has stopped";

    /// <remarks>Not in the process of a node: another cluster must not restart all voters of this one.</remarks>
    private string? FindReplacedCluster() =>
        raft is null && clients.FirstOrDefault(client => client.Sender.Pool.State.Replacement.IsSome) is { Sender: var sender }
            ? $"Another cluster has replaced {sender.Options.Cluster}: {sender.Pool.State.Problems}"
            : null;

    private string? FindStuckWork() =>
        maxStoppingTime is not { } limit ? null
        : work.Any(one => one.GetLongestTime() > limit) ? $"Work under a lease still runs {limit} after its cancellation"
        : raft?.Running?.Node.Runtime.LeaderWork.LongestStoppingTime > limit ? $"Leader work still runs {limit} after its cancellation"
        : null;
}

/// <summary>Work that runs in this process on behalf of a state machine.</summary>
/// <param name="GetLongestTime">Returns the longest time for which an execution has ignored its cancellation; zero if none does.</param>
internal sealed record StoppingWork(Func<TimeSpan> GetLongestTime);
