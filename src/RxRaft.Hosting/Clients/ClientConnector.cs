using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>The only place where a host connects a remote client.</summary>
internal static class ClientConnector
{
    /// <param name="services">Those of the application.</param>
    /// <param name="options">Already validated.</param>
    /// <param name="version">Describes this process as a client.</param>
    public static RequestSender Connect(IServiceProvider services, RaftClientOptions options, ClientVersion version)
    {
        var logger = services.GetRequiredService<ILoggerFactory>().CreateExceptionSafeLogger(LogMessages.HostingCategory);
        var hosted = options with
        {
            Network = services.GetRequiredService<IProcessEnvironment>().Network,
            OnConnectionChanged = LogChange,
            OnObserverFailed = (stream, failure) => logger.ObserverFailed(failure, stream),
            OnCertificateProblem = problem => logger.ClientCertificateProblem(options.Cluster, problem),
        };
        return new(hosted, version);

        void LogChange(ConnectionStatus change)
        {
            if (change.Problem is { } problem) logger.ClientDisconnected(options.Cluster, change.Address, problem);
            else logger.ClientConnected(options.Cluster, change.Address);
        }
    }
}
