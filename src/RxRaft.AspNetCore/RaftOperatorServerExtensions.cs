using System.Linq;
using Microsoft.Extensions.Hosting;
using RxRaft.AspNetCore;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a web server for operators to a node.</summary>
public static class RaftOperatorServerExtensions
{
    /// <summary>Serves the endpoints of <c>MapRaft</c>, the dashboard and probes at <see cref="RaftOptions.OperatorListen"/>.</summary>
    /// <param name="builder">From <c>AddRaft</c>, in any kind of host.</param>
    /// <remarks>
    /// The server uses the certificates of the node, and admits only nodes, and clients that <see cref="RaftOptions.Clients"/> names as
    /// operators. Without TLS it admits nobody, except callers on this machine in the environment Development. The probes
    /// <c>/live</c>, <c>/ready</c> and <c>/can-stop</c> are open, and answer only with a status code. The first two run the
    /// application's health checks with the tags <c>live</c> and <c>ready</c>, including the node's checks. The server shares no middleware
    /// with the application, and answers even while the application waits for a quorum. A simulation leaves the server out.
    /// </remarks>
    public static RaftBuilder AddOperatorServer(this RaftBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        if (services.Any(service => !service.IsKeyedService && service.ImplementationType == typeof(OperatorServer))) return builder;

        services.Configure<RaftOptions>(options => options.HasOperatorServer = true);
        services.AddHealthChecks().AddRaft("raft-node", tags: "ready");

        // First, because the settings wait for a quorum in the same phase of the start.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService, OperatorServer>());
        return builder;
    }
}
