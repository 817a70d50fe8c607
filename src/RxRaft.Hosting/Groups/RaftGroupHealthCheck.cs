using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Hosting;

/// <summary>Checks that this process reaches a leader of each of its groups, and that its own nodes are ready.</summary>
internal sealed class RaftGroupHealthCheck(IEnumerable<RaftGroup> groups) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var results = await Task.WhenAll(groups.Select(async group =>
            (group.Key, Result: await CheckAsync(group, context, cancellationToken).ConfigureAwait(false)))).ConfigureAwait(false);
        return results.Length == 0
            ? new(context.Registration.FailureStatus, "The application has no group: for a node of its own, use AddRaftReadiness")
            : new(results.Min(group => group.Result.Status),
                string.Join("; ", results.Select(group => $"{group.Key}: {group.Result.Description}")));
    }

    private static Task<HealthCheckResult> CheckAsync(RaftGroup group, HealthCheckContext context, CancellationToken cancellationToken) =>
        group.NodeServices is { } node
            ? ActivatorUtilities.CreateInstance<RaftHealthCheck>(node).CheckHealthAsync(context, cancellationToken)
            : Task.FromResult(group.Sender.Route is { Leader: > 0 } route
                ? HealthCheckResult.Healthy($"{new Leadership(new NodeId(route.Leader), new(route.Term))}")
                : new(context.Registration.FailureStatus, $"no leader is known: {group.Sender.DescribeDelay()}"));
}
