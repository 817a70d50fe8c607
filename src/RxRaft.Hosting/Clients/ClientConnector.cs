using System.Collections.Generic;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>The only place where a host connects a remote client.</summary>
internal static class ClientConnector
{
    /// <param name="services">Those of the application.</param>
    /// <param name="options">Already validated.</param>
    public static RaftClient Connect(IServiceProvider services, RaftClientOptions options, IEnumerable<RaftStateMachine> stateMachines)
    {
        var logger = services.GetRequiredService<ILoggerFactory>().CreateExceptionSafeLogger(LogMessages.HostingCategory);
        var hosted = options with
        {
            Network = services.GetRequiredService<IProcessEnvironment>().Network,
            OnConnectionChanged = LogChange,
            OnObserverFailed = (stream, failure) => logger.ObserverFailed(failure, stream),
            OnCertificateProblem = problem => logger.ClientCertificateProblem(options.Cluster, problem),
        };
        return new(hosted, stateMachines);

        void LogChange(ConnectionStatus change)
        {
            if (change.Problem is { } problem) logger.ClientDisconnected(options.Cluster, change.Address, problem);
            else logger.ClientConnected(options.Cluster, change.Address);
        }
    }
}

/// <summary>The connections of one call of <c>AddRaftClient</c>.</summary>
internal sealed record RegisteredClient(RequestSender Sender);
