using System.IO;
using System.Linq;
using System.Net;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>A node starts and stops with its host, and can be injected.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed class RaftHostTests : IDisposable
{
    private readonly string dataDirectory = Directory.CreateTempSubdirectory("rxraft-hosting-").FullName;

    public void Dispose() => Directory.Delete(dataDirectory, recursive: true);

    [Fact]
    public async Task Three_hosts_elect_a_leader_and_provide_their_node_and_transport()
    {
        await using var hosts = await HostCluster.StartNew(3, (builder, raft) => builder.Services.AddRaft(raft));

        var leader = await hosts.WaitForLeader();

        Assert.Contains(leader, hosts.Ids);
        Assert.All(hosts.Ids, id => Assert.Equal((id, id), (hosts.GetNode(id).Id, hosts.GetService<TcpTransport>(id).NodeId)));
    }

    [Fact]
    public async Task Command_proposed_on_one_host_can_be_read_on_another()
    {
        await using var hosts = await HostCluster.StartNew(3, ListNodes.Register);
        var nodes = hosts.Ids.Select(id => hosts.GetListNode(id)).ToList();

        Assert.Equal(1, await nodes[0].ProposeAsync("a").WaitAsync(MaxWait));
        Assert.Equal("a", await nodes[2].ReadAsync(state => state[0]).WaitAsync(MaxWait));
        Assert.Equal(nodes[0].Id, hosts.GetService<IRaftNode>(hosts.Ids[0]).Id);
    }

    [Fact]
    public async Task State_machine_can_be_created_from_other_services()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) =>
        {
            builder.Services.AddSingleton(new ListStateMachine { First = Array("first") });
            builder.Services.AddRaft(raft).AddStateMachine(services => services.GetRequiredService<ListStateMachine>());
        });

        Assert.Equal(2, await hosts.GetListNode().ProposeAsync("second").WaitAsync(MaxWait));
    }

    [Theory]
    [InlineData("true", 0, true, 1)]
    [InlineData("true", 7, true, 7)]                        // an exit code that the application has set stays
    [InlineData("false", 0, false, 0)]
    public async Task Halted_node_is_logged_as_critical_and_stops_its_host_unless_disabled(
        string stopHostOnFailure, int initialExitCode, bool isHostStopped, int exitCode)
    {
        Environment.ExitCode = initialExitCode;
        using var restore = Disposable.Create(() => Environment.ExitCode = 0);
        await using var hosts = await HostCluster.StartNew(1, ListNodes.Register, $"StopHostOnFailure={stopHostOnFailure}");

        await Assert.ThrowsAnyAsync<Exception>(
            () => hosts.GetListNode().ProposeAsync(ListStateMachine.HaltingCommand).WaitAsync(MaxWait));
        await hosts.GetService<RaftHost>().Monitoring.WaitAsync(MaxWait);

        var record = Assert.Single(hosts.GetLogRecords(), record => record.Level is LogLevel.Critical);
        Assert.Contains(ListStateMachine.HaltingCommand, record.Message, StringComparison.Ordinal);
        Assert.Equal(isHostStopped, hosts.GetService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        Assert.Equal(exitCode, Environment.ExitCode);
    }

    [Fact]
    public async Task Injected_streams_fail_after_a_truthful_value_when_the_node_halts_although_its_host_continues()
    {
        await using var hosts = await HostCluster.StartNew(1, ListNodes.Register, "StopHostOnFailure=false");
        var node    = hosts.GetService<IRaftNode>();
        var roles   = Record(node.Role);
        var leaders = Record(node.Leadership.Select(leadership => leadership.Leader));
        var leases  = Record(node.Lease);
        var work    = Record(node.WhileLeader(run => Observable.Return(run.FencingToken)));

        await Assert.ThrowsAnyAsync<Exception>(
            () => hosts.GetListNode().ProposeAsync(ListStateMachine.HaltingCommand).WaitAsync(MaxWait));

        Assert.Null((await leaders)[^2].Value);
        Assert.Null((await leases)[^2].Value);
        Exception?[] errors = [(await roles)[^1].Exception, (await leaders)[^1].Exception, (await leases)[^1].Exception];
        var reason = hosts.GetNode().Completion.Exception?.InnerException;
        Assert.All([.. errors, (await work)[^1].Exception], error => Assert.Same(reason, error));

        static async Task<System.Reactive.Notification<T>[]> Record<T>(IObservable<T> stream) =>
            await stream.Materialize().ToArray().Timeout(MaxWait).ToTask(ContinuationScheduler);
    }

    [Fact]
    public async Task Services_can_observe_the_lease_and_run_leader_work_before_the_node_has_started()
    {
        await using var hosts = HostCluster.Create(1, ListNodes.Register);
        var node = hosts.GetService<IRaftNode>();
        var lease = node.Lease.FirstAsync(term => term is not null).ToTask(ContinuationScheduler);
        var work = node.WhileLeader(run => Observable.Return((node.Id, run.FencingToken))).FirstAsync().ToTask(ContinuationScheduler);

        await hosts.First.StartAsync();

        var leased = await lease.WaitAsync(MaxWait);
        var current = hosts.GetListNode().Status.Term;
        Assert.Equal(current, leased);
        Assert.Equal((new NodeId(1), current.ToFencingToken()), await work.WaitAsync(MaxWait));
    }

    [Fact]
    public async Task Observer_that_throws_is_logged_also_after_the_node_has_stopped()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));
        var node = hosts.GetNode();
        await node.DisposeAsync();

        using var subscription = node.Role.Subscribe(_ => throw new InvalidOperationException("observer"));

        var record = Assert.Single(hosts.GetLogRecords(), record => record.Exception?.Message == "observer");
        Assert.Equal((LogLevel.Warning, "An observer of Role threw an exception and was unsubscribed"), (record.Level, record.Message));
    }

    [Fact]
    public async Task Node_that_stops_with_its_host_does_not_change_the_exit_code()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));

        await hosts.First.StopAsync();
        await hosts.GetService<RaftHost>().Monitoring.WaitAsync(MaxWait);

        Assert.Equal(0, Environment.ExitCode);
    }

    [Fact]
    public async Task Injected_observable_completes_when_the_node_stops()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));
        var role = hosts.GetService<IRaftNode>().Role.LastAsync().ToTask(ContinuationScheduler);

        await hosts.First.StopAsync();

        Assert.Equal(NodeRole.Follower, await role.WaitAsync(MaxWait));
    }

    [Fact]
    public async Task Options_can_be_set_in_code()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) =>
            builder.Services.AddRaft(options => raft.Bind(options)).AddStateMachine(ListStateMachine.Instance));

        Assert.Equal(1, await hosts.GetListNode().ProposeAsync("a").WaitAsync(MaxWait));
    }

    [Fact]
    public async Task Invalid_options_that_were_set_in_code_are_rejected_at_the_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddRaft(options => (options.Id, options.Listen) = (1, "here"));
        using var host = builder.Build();

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains("Listen is 'here': it must be an IP address", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Applied_commands_are_recovered_after_a_restart()
    {
        foreach (var (command, count) in new[] { ("a", 1), ("b", 2) })
        {
            await using var hosts = await HostCluster.StartNew(1, ListNodes.Register, $"DataDirectory={dataDirectory}");
            Assert.Equal(count, await hosts.GetListNode().ProposeAsync(command).WaitAsync(MaxWait));
        }
    }

    [Fact]
    public async Task Recovery_is_logged_with_a_warning_if_an_incomplete_write_was_removed()
    {
        await using (var hosts = await HostCluster.StartNew(
            1, (builder, raft) => builder.Services.AddRaft(raft), $"DataDirectory={dataDirectory}"))
        {
            await hosts.WaitForLeader();
            Assert.Single(hosts.GetLogRecords(), record => record.Message.EndsWith("new storage: True", StringComparison.Ordinal));
            await hosts.First.StopAsync();
        }

        AppendIncompleteWrite(Directory.GetFiles(dataDirectory, "log-*").Order().First());

        await using var restarted = await HostCluster.StartNew(
            1, (builder, raft) => builder.Services.AddRaft(raft), $"DataDirectory={dataDirectory}");
        var records = restarted.GetLogRecords();
        Assert.Single(records, record => record.Message.EndsWith("new storage: False", StringComparison.Ordinal));
        var warning = Assert.Single(records, record => record.Message.Contains("removed an incomplete write", StringComparison.Ordinal));
        Assert.Equal(LogLevel.Warning, warning.Level);
    }

    [Fact]
    public async Task Node_without_a_data_directory_logs_a_warning()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));

        var warning = Assert.Single(hosts.GetLogRecords(), record => record.Level is LogLevel.Warning);
        Assert.Contains("S1 has no DataDirectory", warning.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_start_releases_the_storage_and_the_port()
    {
        await using var hosts = HostCluster.Create(1, (builder, raft) => builder.Services.AddRaft(raft)
            .AddStateMachine<Arr<string>>(_ => throw new InvalidOperationException("no state machine")),
            $"DataDirectory={dataDirectory}");
        var options = hosts.GetService<IOptions<RaftOptions>>().Value;

        await Assert.ThrowsAsync<InvalidOperationException>(() => hosts.First.StartAsync());

        using var storage = FileStorage.Open(dataDirectory, new ClusterName("test"), new NodeId(1));
        await using var transport = TcpTransport.Start(new(new("test"), new NodeId(1), IPEndPoint.Parse(options.Listen)));
    }

    [Fact]
    public void Second_node_cannot_be_added_to_the_same_services()
    {
        var services = new ServiceCollection();
        var section  = new ConfigurationBuilder().Build();
        services.AddRaft(section);

        Assert.Throws<InvalidOperationException>(() => services.AddRaft(section));
    }

    /// <summary>Writes some bytes behind the end of the log, as if the beginning of their frame had not been written.</summary>
    private static void AppendIncompleteWrite(string path)
    {
        var end = File.ReadAllBytes(path).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        using var file = File.OpenWrite(path);
        file.Position = end + 8_192;
        file.Write([1, 2, 3]);
    }
}
