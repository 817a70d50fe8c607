using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting;

/// <summary>What an application injects can be used before its host has started the node.</summary>
public sealed class EarlyUseTests : IAsyncDisposable
{
    private static readonly Counter Counter = new();

    private readonly HostCluster hosts = Create(1, (builder, section) => builder.Services.AddRaft(section).AddStateMachine(Counter));

    private IRaftNode Node => hosts.GetService<IRaftNode>();

    public ValueTask DisposeAsync() => hosts.DisposeAsync();

    [Fact]
    public void Node_has_its_id_and_the_status_of_a_follower_without_members()
    {
        Assert.Equal((S1, S1, NodeRole.Follower, null), (Node.Id, Node.Status.Id, Node.Status.Role, Node.Status.Leader));
        Assert.Empty(Node.Status.Membership.Voters);
        Assert.Null(hosts.GetService<RaftHost>().Running);
    }

    [Fact]
    public void Node_returns_the_injected_client_and_names_its_states()
    {
        Assert.Same(hosts.GetService<IRaftClient<int>>(), Node.GetClient<int>());
        Assert.Contains("The states are: Int32", Assert.Throws<InvalidOperationException>(Node.GetClient<string>).Message);
    }

    [Fact]
    public async Task Observables_and_work_wait_for_the_start()
    {
        var worked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = Node.RunWhileLeaderAsync((_, _) => Task.FromResult(worked.TrySetResult()));
        Task[] firsts = [worked.Task, .. ObserveAll(Node).Select(values => values.FirstAsync().ToTask(ContinuationScheduler))];
        Assert.DoesNotContain(firsts, first => first.IsCompleted);

        await hosts.First.StartAsync();

        await Task.WhenAll(firsts).WaitAsync(MaxWait);
    }

    [Fact]
    public async Task Disposal_without_a_start_completes_observables_and_work()
    {
        var (node, runs) = (Node, 0);
        var work = node.RunWhileLeaderAsync((_, _) => Task.FromResult(++runs));
        var counts = Task.WhenAll(ObserveAll(node).Select(values => values.Count().ToTask(ContinuationScheduler)));

        await hosts.Stop(S1);

        await Task.WhenAll(work, node.Completion).WaitAsync(MaxWait);
        Assert.All([runs, .. await counts.WaitAsync(MaxWait)], count => Assert.Equal(0, count));
        Assert.Equal((S1, NodeRole.Follower), (node.Id, node.Status.Role));
    }

    [Fact]
    public async Task Work_that_is_cancelled_before_the_start_ends_without_an_error()
    {
        using var cancellation = new CancellationTokenSource();
        var work = Node.RunWhileLeaderAsync((_, _) => Task.CompletedTask, cancellationToken: cancellation.Token);

        await cancellation.CancelAsync();

        Assert.Null(await Xunit.Record.ExceptionAsync(() => work.WaitAsync(MaxWait)));
    }

    [Fact]
    public async Task Operation_starts_the_node()
    {
        var operations = hosts.GetService<RaftOperations>();

        Assert.Equal(S1.Value, (await operations.GetStatusAsync()).Node.Id);
        Assert.Equal(2, await operations.ProposeAsync(Counter.Wrap(2)));
        await hosts.First.StartAsync();
        Assert.Equal(2, await Node.GetClient<int>().ReadStateAsync());
    }

    [Fact]
    public async Task Operation_after_a_disposal_without_a_start_fails()
    {
        var operations = hosts.GetService<RaftOperations>();

        await hosts.Stop(S1);

        await Assert.ThrowsAsync<ObjectDisposedException>(() => operations.GetStatusAsync());
    }

    [Fact]
    public async Task Request_does_not_start_the_node_of_a_stopped_host()
    {
        var client = hosts.GetService<IRaftClient<int>>();

        await hosts.First.StopAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.ReadStateAsync());
        Assert.Null(hosts.GetService<RaftHost>().Running);
    }

    [Fact]
    public async Task Failure_of_the_start_reaches_all_who_wait_for_it()
    {
        await using var own = Create(1, (builder, section) =>
            builder.Services.AddRaft(section).AddStateMachine(Counter).AddStateMachine(ListStateMachine.Instance));
        var node = own.GetService<IRaftNode>();
        Task[] waits =
        [
            node.Completion, node.RunWhileLeaderAsync((_, _) => Task.CompletedTask),
            .. ObserveAll(node).Select(values => values.FirstAsync().ToTask(ContinuationScheduler)),
        ];

        var failure = await Assert.ThrowsAsync<ArgumentException>(() => own.First.StartAsync());

        foreach (var wait in waits) Assert.Same(failure, await Xunit.Record.ExceptionAsync(() => wait.WaitAsync(MaxWait)));
    }

    [Fact]
    public async Task Logger_can_inject_the_node()
    {
        await using var own = await StartNew(1, (builder, section) =>
            builder.Services.AddSingleton<ILoggerProvider, NodeLogs>().AddRaft(section).AddStateMachine(Counter));

        Assert.Equal(1, await own.GetService<IRaftClient<int>>().ProposeAsync(Counter.Wrap(1)));
        Assert.Equal(NodeRole.Leader, own.GetService<IEnumerable<ILoggerProvider>>().OfType<NodeLogs>().Single().Node.Status.Role);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Constructor_of_a_hosted_service_uses_the_node_its_client_and_the_operations(bool isAddedFirst)
    {
        await using var own = await StartNew(1, (builder, section) =>
        {
            if (isAddedFirst) builder.Services.AddHostedService<EagerService>();
            builder.Services.AddRaft(section).AddStateMachine(Counter).Services.AddHostedService<EagerService>();
        });
        var service = own.GetService<IEnumerable<IHostedService>>().OfType<EagerService>().Single();

        await service.Calls.WaitAsync(MaxWait);

        Assert.Equal((S1, 3), (service.Id, await own.GetService<IRaftClient<int>>().ReadStateAsync()));
    }

    private static IObservable<object?>[] ObserveAll(IRaftNode node) =>
    [
        Box(node.StatusChanges), Box(node.Lease), Box(node.Leadership), Box(node.Role), Box(node.Membership), Box(node.Alarms),
        Box(node.WhileLeader(work => Observable.Return(work.FencingToken))),
    ];

    private static IObservable<object?> Box<T>(IObservable<T> values) => values.Select(value => (object?)value);

    private sealed record NodeLogs(IRaftNode Node) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => NullLogger.Instance;

        public void Dispose() { }
    }

    private sealed class EagerService(IRaftNode node, IRaftClient<int> client, RaftOperations operations) : BackgroundService
    {
        public NodeId Id { get; } = node.Status.Id;

        public Task Calls { get; } = Task.WhenAll(
        [
            client.ProposeAsync(Counter.Wrap(1)), operations.ProposeAsync(Counter.Wrap(2)), operations.GetStatusAsync(),
            .. ObserveAll(node).Select(values => values.FirstAsync().ToTask(ContinuationScheduler)),
        ]);

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
