using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

[Trait(Category.Name, Category.Integration)]
public sealed class LeaderServiceHostTests
{
    private readonly ServiceRuns runs = new();

    [Fact]
    public async Task Leader_service_runs_on_one_node_and_moves_when_its_host_stops()
    {
        await using var hosts = await StartHosts<RunsUntilCancelled>(3);

        var first = await runs.WaitForNext();
        await hosts.GetHost(first.Leader!.Value).StopAsync();
        Assert.Contains(first, runs.Ended);                     // the service returned before its host had stopped
        var second = await runs.WaitForNext();

        Assert.NotEqual(first.Leader, second.Leader);
        Assert.True(second.Term > first.Term);                  // so that the term can be used as a fencing token
        Assert.Equal(1, runs.MaxConcurrentRuns);
        Assert.Contains(hosts.GetLogRecords(first.Leader!.Value), record => record.Message.Contains("transfers leadership"));
    }

    [Fact]
    public async Task Leader_service_is_cancelled_by_its_host_while_the_node_is_still_the_leader()
    {
        await using var hosts = await StartHosts<RunsUntilCancelled>(1, "LeadershipTransferTimeout=23:00:00");
        var started     = await runs.WaitForNext();
        var serviceHost = hosts.GetService<IEnumerable<IHostedService>>().OfType<LeaderServiceHost<RunsUntilCancelled>>().Single();

        await serviceHost.StopAsync(default).WaitAsync(MaxWait);

        Assert.Equal(started, Assert.Single(runs.Ended));
        Assert.IsType<Role.Leader>(hosts.GetNode().State.Role);
        Assert.False(hosts.GetNode().Completion.IsCompleted);
    }

    [Fact]
    public async Task Failed_leader_service_is_logged_and_runs_again_in_a_new_scope()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) =>
        {
            builder.Services.AddSingleton(runs);
            builder.Services.AddRaft(raft).AddLeaderService<FailsOnce>();
            builder.Services.Configure<HostOptions>(options => options.ServicesStartConcurrently = true);
        });

        var (first, second) = (await runs.WaitForNext(), await runs.WaitForNext());

        Assert.Equal(first, second);
        Assert.Equal(2, runs.InstanceCount);
        var record = Assert.Single(hosts.GetLogRecords(), record => record.Level is LogLevel.Error);
        Assert.Contains("The work of FailsOnce in T", record.Message, StringComparison.Ordinal);
        Assert.Equal("once", record.Exception?.Message);
    }

    [Fact]
    public async Task Leader_service_that_fails_to_dispose_is_logged_and_runs_again()
    {
        await using var hosts = await StartHosts<FailsToDisposeOnce>(1);

        Assert.Equal(await runs.WaitForNext(), await runs.WaitForNext());
        Assert.Single(hosts.GetLogRecords(), record => record.Exception?.Message == "still busy");
    }

    [Fact]
    public async Task Host_stops_although_a_leader_service_does_not_return()
    {
        var hosts = await StartHosts<NeverReturns>(1, "LeadershipTransferTimeout=00:00:00.050");
        await runs.WaitForNext();

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await hosts.First.StopAsync(timeout.Token).WaitAsync(MaxWait);

        var messages = hosts.GetLogRecords().Select(record => record.Message).ToList();
        Assert.Contains(messages, message => message.StartsWith("NeverReturns did not return within", StringComparison.Ordinal));
        Assert.Contains(messages, message => message.StartsWith("S1 has stopped without waiting longer", StringComparison.Ordinal));
        Assert.True(hosts.GetNode().Completion.IsCompleted);
        await ((IAsyncDisposable)hosts.First).DisposeAsync().AsTask().WaitAsync(MaxWait);
    }

    /// <summary>A host is disposed without a stop if another service does not start.</summary>
    [Fact]
    public async Task Host_can_be_disposed_without_a_stop_although_a_leader_service_does_not_return()
    {
        var hosts = await StartHosts<NeverReturns>(1, "LeadershipTransferTimeout=00:00:00.050");
        await runs.WaitForNext();
        var node = hosts.GetNode();               // the container disposes only what was requested from it

        await ((IAsyncDisposable)hosts.First).DisposeAsync().AsTask().WaitAsync(MaxWait);

        Assert.True(node.Completion.IsCompleted);
    }

    private Task<HostCluster> StartHosts<TService>(int count, params string[] options)
        where TService : class, IHostedService => HostCluster.StartNew(count, (builder, raft) =>
        {
            builder.Services.AddSingleton(runs);
            builder.Services.AddRaft(raft).AddLeaderService<TService>();
        }, options);

    /// <summary>Records the runs of the leader services of all hosts.</summary>
    private sealed class ServiceRuns
    {
        private readonly Channel<Leadership> started = Channel.CreateUnbounded<Leadership>();
        private readonly ConcurrentDictionary<object, int> instances = new();
        private int running;

        public ConcurrentQueue<Leadership> Ended { get; } = new();

        public int MaxConcurrentRuns { get; private set; }

        public int InstanceCount => instances.Count;

        /// <summary>Waits until the next run has started.</summary>
        public async Task<Leadership> WaitForNext() => await started.Reader.ReadAsync().AsTask().WaitAsync(MaxWait);

        public void RecordStart(object service, Leadership leadership)
        {
            MaxConcurrentRuns = Math.Max(MaxConcurrentRuns, Interlocked.Increment(ref running));
            instances.TryAdd(service, 0);
            started.Writer.TryWrite(leadership);
        }

        public void RecordEnd(Leadership leadership)
        {
            Interlocked.Decrement(ref running);
            Ended.Enqueue(leadership);
        }
    }

    private sealed class RunsUntilCancelled(ServiceRuns runs, IRaftNode node, WorkContext work) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var leadership = new Leadership(node.Id, Term.FromFencingToken(work.FencingToken));
            runs.RecordStart(this, leadership);
            var cancelled = new TaskCompletionSource();
            await using var _ = stoppingToken.Register(cancelled.SetResult);
            await cancelled.Task;
            await Observable.Timer(TimeSpan.FromMilliseconds(50));      // cleanup, for which the host must wait
            runs.RecordEnd(leadership);
        }
    }

    private sealed class FailsOnce(ServiceRuns runs, IRaftNode node, WorkContext work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var leadership = new Leadership(node.Id, Term.FromFencingToken(work.FencingToken));
            runs.RecordStart(this, leadership);
            return runs.InstanceCount == 1 ? throw new InvalidOperationException("once") : Task.CompletedTask;
        }
    }

    private sealed class FailsToDisposeOnce(ServiceRuns runs, IRaftNode node, WorkContext work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var leadership = new Leadership(node.Id, Term.FromFencingToken(work.FencingToken));
            runs.RecordStart(this, leadership);
            return runs.InstanceCount == 1 ? throw new FormatException() : Task.CompletedTask;
        }

        public override void Dispose()
        {
            base.Dispose();
            if (runs.InstanceCount == 1) throw new InvalidOperationException("still busy");
        }
    }

    private sealed class NeverReturns(ServiceRuns runs, IRaftNode node, WorkContext work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var leadership = new Leadership(node.Id, Term.FromFencingToken(work.FencingToken));
            runs.RecordStart(this, leadership);
            return new TaskCompletionSource().Task;
        }
    }
}
