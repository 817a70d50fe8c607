using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>An application can dispose the node of its host at any time, also while the host stops it.</summary>
public sealed class NodeDisposalTests
{
    [Fact]
    public async Task Node_can_be_disposed_several_times_before_its_host_stops()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));
        var node = hosts.GetNode();

        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => node.DisposeAsync().AsTask())).WaitAsync(MaxWait);

        Assert.True(node.Completion.IsCompletedSuccessfully);
        await hosts.First.StopAsync().WaitAsync(MaxWait);
    }

    [Fact]
    public async Task Leader_service_can_dispose_its_node()
    {
        await using var hosts = await HostCluster.StartNew(
            1, (builder, raft) => builder.Services.AddRaft(raft).AddLeaderService<DisposesNode>());

        await hosts.GetNode().Completion.WaitAsync(MaxWait);
        await hosts.First.StopAsync().WaitAsync(MaxWait);

        AssertStoppedInTime(hosts);
    }

    [Fact]
    public async Task State_machine_can_start_the_disposal_of_its_node()
    {
        var stateMachine = new DisposingStateMachine();
        await using var hosts = await HostCluster.StartNew(
            1, (builder, raft) => builder.Services.AddRaft(raft).AddStateMachine(stateMachine));
        var node = hosts.GetService<PlainNode<int, int, int>>();
        stateMachine.Dispose = () => node.DisposeAsync().AsTask();

        var proposal = node.ProposeAsync(1);

        await node.Node.Completion.WaitAsync(MaxWait);
        await stateMachine.Disposal.WaitAsync(MaxWait);
        await Task.WhenAny(proposal).WaitAsync(MaxWait);
        await hosts.First.StopAsync().WaitAsync(MaxWait);
        AssertStoppedInTime(hosts);
    }

    [Fact]
    public async Task Leader_work_can_dispose_its_node_while_the_host_stops()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));
        var node    = hosts.GetNode();
        var started = new TaskCompletionSource();
        var work    = node.RunWhileLeaderAsync(async (_, leadershipLost) =>
        {
            var cancelled = new TaskCompletionSource();
            await using var registration = leadershipLost.Register(cancelled.SetResult);
            started.SetResult();
            await cancelled.Task;
            await node.DisposeAsync();
        });
        await started.Task.WaitAsync(MaxWait);

        await hosts.First.StopAsync().WaitAsync(MaxWait);

        await work.WaitAsync(MaxWait);
        AssertStoppedInTime(hosts);
    }

    [Fact]
    public async Task Host_stops_within_its_shutdown_timeout_while_the_application_disposes_the_node()
    {
        var hosts    = await StartWithEndlessWork(leadershipTransferTimeout: "23:00:00");
        var disposal = hosts.GetNode().DisposeAsync().AsTask();

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(0.5));
        await hosts.First.StopAsync(timeout.Token).WaitAsync(MaxWait);

        await disposal.WaitAsync(MaxWait);
        await hosts.DisposeAsync();
    }

    [Fact]
    public async Task Disposal_waits_no_longer_than_its_timeout_while_the_host_stops()
    {
        var hosts = await StartWithEndlessWork(leadershipTransferTimeout: "00:00:00.050");
        using var timeout = new CancellationTokenSource();
        var stop = hosts.GetService<RaftHost>().StoppedAsync(timeout.Token);       // directly, so that it comes before the disposal

        await hosts.GetNode().DisposeAsync().AsTask().WaitAsync(MaxWait);

        Assert.False(stop.IsCompleted);
        await timeout.CancelAsync();
        await stop.WaitAsync(MaxWait);
        await hosts.DisposeAsync();
    }

    [Fact]
    public async Task Host_can_be_disposed_after_an_observer_of_the_node_has_failed()
    {
        var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));
        using var subscription = hosts.GetService<IRaftNode>().Role
            .Subscribe(_ => { }, () => throw new InvalidOperationException("observer"));

        await hosts.First.StopAsync();

        // Observers run outside the node, so the failure may be logged after the stop.
        await WaitUntil(() => hosts.GetLogRecords().Any(record => record.Exception?.Message == "observer"));
        Assert.Single(hosts.GetLogRecords(), record => record.Exception?.Message == "observer");
        await ((IAsyncDisposable)hosts.First).DisposeAsync().AsTask().WaitAsync(MaxWait);
    }

    /// <summary>Starts a host whose node has work for the leader that never returns.</summary>
    private static async Task<HostCluster> StartWithEndlessWork(string leadershipTransferTimeout)
    {
        var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft),
            $"LeadershipTransferTimeout={leadershipTransferTimeout}");
        var started = new TaskCompletionSource();
        _ = hosts.GetNode().RunWhileLeaderAsync((_, _) =>
        {
            started.SetResult();
            return new TaskCompletionSource().Task;
        });
        await started.Task.WaitAsync(MaxWait);
        return hosts;
    }

    private static void AssertStoppedInTime(HostCluster hosts) => Assert.DoesNotContain(hosts.GetLogRecords(),
        record => record.Message.Contains("did not stop in time", StringComparison.Ordinal)
            || record.Message.Contains("has stopped without waiting", StringComparison.Ordinal)
            || record.Message.Contains("did not return within", StringComparison.Ordinal));

    private sealed class DisposesNode(IServiceProvider services) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken) => await services.GetNode().DisposeAsync();
    }

    private sealed class DisposingStateMachine : PlainStateMachine<int, int, int>
    {
        public Func<Task> Dispose { get; set; } = () => Task.CompletedTask;

        public Task Disposal { get; private set; } = Task.CompletedTask;

        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context)
        {
            Disposal = Dispose();
            return (state + command, state + command);
        }
    }
}
