using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Aspire.Hosting.Dotnet;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>An RxRaft cluster in an app host. It counts as running while a majority of its nodes is running and healthy.</summary>
public sealed class RaftClusterResource : Resource
{
    internal RaftClusterResource(string name, IReadOnlyList<DotnetProjectResource> nodes) : base(name) => Nodes = nodes;

    /// <summary>The nodes, in the order of their ids. The first has the id 1.</summary>
    public IReadOnlyList<DotnetProjectResource> Nodes { get; }

    /// <summary>Derives the state of the cluster from that of its nodes, for the dashboard and for <c>WaitFor</c>.</summary>
    internal async Task PublishStatesAsync(ResourceNotificationService notifications, CancellationToken cancellationToken)
    {
        var healthy = new HashSet<IResource>();
        await foreach (var change in notifications.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            if (!Nodes.Contains(change.Resource)) continue;

            // Only a running resource has a health status.
            if (change.Snapshot.HealthStatus == HealthStatus.Healthy) healthy.Add(change.Resource);
            else healthy.Remove(change.Resource);

            var state = healthy.Count > Nodes.Count / 2 ? KnownResourceStates.Running : KnownResourceStates.Waiting;
            await notifications.PublishUpdateAsync(this, snapshot => snapshot with { State = state }).ConfigureAwait(false);
        }
    }
}
