using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Hosting;

/// <summary>Checks liveness: fails only if the node has ended, so that nothing but a restart brings it back.</summary>
/// <remarks>A lost quorum or a command that hangs affects all nodes at once. Restarting all of them would only make that worse.</remarks>
internal sealed class RaftLivenessCheck(RaftHost? raft = null) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(raft is null ? HealthCheckResult.Healthy("The process has no node")
            : raft.Running is not { Node: var node } ? HealthCheckResult.Healthy("The node is starting")
            : DescribeEnd(node) is { } end ? new(context.Registration.FailureStatus, end, node.Completion.Exception?.InnerException)
            : HealthCheckResult.Healthy($"{node.Id} is running"));

    /// <summary>Says how a node has ended; null while it runs.</summary>
    public static string? DescribeEnd(RaftNode node) => !node.Completion.IsCompleted ? null
        : node.Completion.Exception?.InnerException is { } failure ? $"{node.Id} has halted: {failure.Message}"
        : $"{node.Id} has stopped";
}
