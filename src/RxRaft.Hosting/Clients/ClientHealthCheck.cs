using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RxRaft.Client;

namespace RxRaft.Hosting;

/// <summary>The connections of one call of <c>AddRaftClient</c>.</summary>
internal sealed record RegisteredClient(RequestSender Sender);

/// <summary>Checks the readiness of a process without a node: each of its remote clients must know a leader.</summary>
internal sealed class ClientHealthCheck(IEnumerable<RegisteredClient> clients) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var failureStatus = context.Registration.FailureStatus;
        var results = clients.Select(client => Check(client.Sender, failureStatus)).ToList();
        return Task.FromResult<HealthCheckResult>(results.Count == 0
            ? new(failureStatus, "The application has no cluster: call AddRaft or AddRaftClient on its services")
            : new(results.Min(result => result.Status), string.Join("; ", results.Select(result => result.Description))));
    }

    private static HealthCheckResult Check(RequestSender sender, HealthStatus failureStatus) => sender.Route is { Leader: > 0 } route
        ? HealthCheckResult.Healthy($"{sender.Options.Cluster}: {new Leadership(new NodeId(route.Leader), new(route.Term))}")
        : new(failureStatus, $"{sender.Options.Cluster}: no leader is known: {sender.DescribeDelay()}");
}
