using System.IO;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Exceptions of a logging provider affect neither the node nor its host.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed class ExceptionSafeLoggerTests
{
    [Fact]
    public async Task Node_and_leader_services_run_and_stop_normally_although_the_log_throws()
    {
        var (provider, service) = (new ThrowingLoggerProvider(), new ServiceState());
        var dataDirectory = Directory.CreateTempSubdirectory("rxraft-hosting-").FullName;
        await using var hosts = HostCluster.Create(1, (builder, raft) =>
        {
            builder.Services.AddSingleton(service);
            builder.Services.AddRaft(raft).AddStateMachine(ListStateMachine.Instance).AddLeaderService<FailsOnce>();
            builder.Logging.AddProvider(provider);
        }, $"DataDirectory={dataDirectory}");

        await hosts.StartFirstAndPropose();
        await service.HasRunAgain.Task.WaitAsync(MaxWait);
        await hosts.First.StopAsync().WaitAsync(MaxWait);

        Assert.True(provider.Exceptions > 10);
        FileStorage.Open(dataDirectory, new ClusterName("test"), new NodeId(1)).Dispose();        // throws if it is still in use
        Directory.Delete(dataDirectory, recursive: true);
    }

    [Fact]
    public async Task Halted_node_stops_its_host_although_the_log_throws()
    {
        using var restore = Disposable.Create(() => Environment.ExitCode = 0);
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) =>
        {
            builder.Services.AddRaft(raft).AddStateMachine(ListStateMachine.Instance);
            builder.Logging.AddProvider(new ThrowingLoggerProvider());
        });

        await Assert.ThrowsAnyAsync<Exception>(
            () => hosts.GetListNode().ProposeAsync(ListStateMachine.HaltingCommand).WaitAsync(MaxWait));
        await hosts.GetService<RaftHost>().Monitoring.WaitAsync(MaxWait);

        Assert.True(hosts.GetService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        Assert.Equal(1, Environment.ExitCode);
    }

    private sealed class ServiceState
    {
        public int Runs { get; set; }

        public TaskCompletionSource HasRunAgain { get; } = new();
    }

    private sealed class FailsOnce(ServiceState state) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            if (++state.Runs == 1) throw new InvalidOperationException("once");
            state.HasRunAgain.TrySetResult();
            return Task.CompletedTask;
        }
    }

    /// <summary>Creates loggers that throw for the categories of this library. The host itself needs a working logger.</summary>
    private sealed class ThrowingLoggerProvider : ILoggerProvider
    {
        private int exceptions;

        public int Exceptions => exceptions;

        public ILogger CreateLogger(string categoryName) =>
            new ThrowingLogger(this, categoryName.StartsWith("RxRaft", StringComparison.Ordinal));

        public void Dispose() { }

        private sealed class ThrowingLogger(ThrowingLoggerProvider provider, bool isEnabled) : ILogger
        {
            public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

            public bool IsEnabled(LogLevel logLevel) => isEnabled;

            public void Log<TState>(
                LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
            {
                if (!isEnabled) return;

                Interlocked.Increment(ref provider.exceptions);
                throw new InvalidOperationException("the disk of the log is full");
            }
        }
    }
}
