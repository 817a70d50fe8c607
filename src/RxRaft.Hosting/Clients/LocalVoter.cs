using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>A cluster of one node in memory, for one client in the same process. The client reaches it over loopback.</summary>
/// <remarks>It has services of its own, so the application sees the same services as with a real cluster. Thread-safe.</remarks>
internal sealed class LocalVoter(LocalVoter.Setup setup, IServiceProvider application) : IAsyncDisposable, IDisposable
{
    private ServiceProvider? services;

    public bool HasStarted => services is not null;

    /// <summary>Adds the voter with its state machines to services of its own. Also gets the services of the application.</summary>
    public delegate void Setup(IServiceCollection voter, Action<RaftOptions> configure, IServiceProvider application);

    /// <summary>Returns the reason for a local voter; null if the client needs a cluster.</summary>
    public static string? FindReason(RaftClientOptions options, IHostEnvironment? host) =>
        OpenApiBuild.IsRunning ? OpenApiBuild.Reason
        : options.UsesLocalVoter ? "UseInMemoryRaft was called"
        : host?.IsDevelopment() == true && !MentionsCluster(options)
            ? "The Raft client has no Cluster and no Addresses, and the environment is Development"
        : null;

    /// <summary>Starts the node, and returns the options with which the client reaches it.</summary>
    /// <param name="reason">For the warning in the log.</param>
    public RaftClientOptions Start(RaftClientOptions client, string reason)
    {
        var cluster = SingleNode.CreateUniqueName();
        var voter = new ServiceCollection();
        voter.AddSingleton(application.GetRequiredService<ILoggerFactory>());
        voter.AddSingleton<IHostApplicationLifetime, NoLifetime>();
        if (application.GetService<IHostEnvironment>() is { } environment) voter.AddSingleton(environment);
        setup(voter, Configure, application);

        services = voter.BuildServiceProvider();
        var host = services.GetRequiredService<RaftHost>();
        host.Start();
        var address = ((TcpTransport)host.Resources.Transport).LocalEndPoint;
        return client.Copy().Redirect(cluster, $"{address}");

        void Configure(RaftOptions options)
        {
            SingleNode.DescribeInMemory(options, cluster);
            options.SingleNodeReason = reason;
            options.RequiresOutboxHandlers = false;     // only the application of the real nodes has them
        }
    }

    public ValueTask DisposeAsync() => services?.DisposeAsync() ?? default;

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <remarks>Incomplete options are never completed: replicas that only lack their addresses would each hold every lock.</remarks>
    private static bool MentionsCluster(RaftClientOptions options) =>
        !string.IsNullOrEmpty(options.Cluster) || options.Addresses is { Count: > 0 } || options.Tls is not null;

    /// <summary>The voter serves until it is disposed, because the application needs it during its shutdown.</summary>
    private sealed class NoLifetime : IHostApplicationLifetime
    {
        public CancellationToken ApplicationStarted => CancellationToken.None;

        public CancellationToken ApplicationStopping => CancellationToken.None;

        public CancellationToken ApplicationStopped => CancellationToken.None;

        public void StopApplication() { }
    }
}
