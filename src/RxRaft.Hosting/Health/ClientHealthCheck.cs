using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RxRaft.Links;

namespace RxRaft.Hosting;

/// <summary>Checks the readiness of a process without a node: each of its remote clients must reach a node that serves.</summary>
/// <remarks>It is degraded while that node says that commands fail or wait.</remarks>
internal sealed class ClientHealthCheck(IEnumerable<RegisteredClient> clients, HealthStatus failureStatus) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var results = clients.Select(client => Check(client.Sender)).ToList();
        return Task.FromResult<HealthCheckResult>(results.Count == 0
            ? new(context.Registration.FailureStatus, "The application has no cluster: call AddRaft or AddRaftClient on its services")
            : new(results.Min(result => result.Status), string.Join("; ", results.Select(result => result.Description))));
    }

    private HealthCheckResult Check(RequestSender sender)
    {
        var cluster = sender.Options.Cluster;
        if (sender.Pool.Closed.IsCancellationRequested || sender.Pool.State.Best.Case is not OpenLink { Status: { Leader: > 0 } node })
            return new(failureStatus, $"{cluster}: no leader is known: {sender.DescribeDelay()}");

        return !node.IsReady ? new(failureStatus, $"{cluster}: all connected nodes are stopping, or have stopped applying")
            : node.Problem != "" ? HealthCheckResult.Degraded($"{cluster}: at {node.Node}, {node.Problem}")
            : HealthCheckResult.Healthy($"{cluster}: {new Leadership(new NodeId(node.Leader), new(node.Term))}");
    }
}
