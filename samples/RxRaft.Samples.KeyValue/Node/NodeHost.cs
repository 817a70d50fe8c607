using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using RxRaft.Hosting;

namespace RxRaft.Samples.KeyValue;

/// <summary>Builds the .NET host of one node with all its services.</summary>
/// <remarks>
/// The node runs before clients are accepted, and they have their replies before it stops. The server is added first, so that it binds
/// its port before the node starts, and sends the last errors after the node has stopped.
/// </remarks>
internal static class NodeHost
{
    /// <param name="shutdownRequested">The host stops when this task completes.</param>
    public static IHost Build(StoreOptions options, Task shutdownRequested)
    {
        // The collections of the store make LanguageExt scan all types once, for 0.6 s. The first command must not wait for that.
        LanguageExt.ClassInstances.ClassInstancesAssembly.Initialise();

        var builder  = Host.CreateEmptyApplicationBuilder(new());       // all configuration comes from the command line
        var services = builder.Services;

        services.AddSingleton(options);
        services.AddSingleton<StoreNode>();
        services.AddSingleton<RespServer>();
        services.AddHostedService(provider => provider.GetRequiredService<RespServer>());
        services.AddRaft(raft => Configure(raft, options)).AddStateMachine(new StoreStateMachine());
        services.AddHealthChecks().AddRaft();
        services.AddHostedService<FailoverWarmup>();
        services.AddSingleton<IHostLifetime>(provider =>
            new ShutdownSignalLifetime(shutdownRequested, provider.GetRequiredService<IHostApplicationLifetime>()));

        options.MinLogLevel.Iter(level => AddConsoleLog(builder.Logging, level));
        return builder.Build();
    }

    private static void Configure(RaftOptions raft, StoreOptions options)
    {
        raft.Cluster        = options.Cluster.Name;
        raft.Id             = options.NodeId.Value;
        raft.Listen         = $"{options.RaftEndPoint}";
        raft.Join           = options.Join;
        raft.DataDirectory  = options.DataDirectory;
        raft.AllowPlaintext = options.AllowPlaintext;
        raft.Tls            = options.Tls.Case is TlsFiles files
            ? new() { CertificatePath = files.Certificate, PrivateKeyPath = files.Key, CertificateAuthorityPath = files.Authority }
            : null;
        foreach (var (node, address) in options.RaftAddresses) raft.Peers.Add($"{node.Value}", Address.Format(address));

        raft.Protocol       = options.Settings;
        raft.RequestTimeout = Timeout.InfiniteTimeSpan;    // StoreRequests has a timeout that also covers the wait for a leader

        // A local cluster is a demo. Separate nodes wait for RAFT BOOTSTRAP, so that lost disks do not become an empty store.
        if (options.StopsWithParent) raft.IsDataDisposable = true;

        // Nodes with a parent all stop together, so that no node is left to take over.
        raft.TransferLeadershipOnShutdown = !options.StopsWithParent;
        raft.LeadershipTransferTimeout    = 2 * options.Settings.MaxElectionTimeout;
    }

    /// <summary>Logs to standard error. Standard output is for the messages of the program.</summary>
    private static void AddConsoleLog(ILoggingBuilder logging, LogLevel minLevel) => logging
        .SetMinimumLevel(minLevel)
        .AddConsole(console => (console.FormatterName, console.LogToStandardErrorThreshold) = (nameof(LogFormatter), LogLevel.Trace))
        .AddConsoleFormatter<LogFormatter, ConsoleFormatterOptions>();

    private sealed class ShutdownSignalLifetime(Task shutdownRequested, IHostApplicationLifetime host) : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken)
        {
            shutdownRequested.ContinueWith(
                _ => host.StopApplication(), cancellationToken, TaskContinuationOptions.None, TaskScheduler.Default);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
