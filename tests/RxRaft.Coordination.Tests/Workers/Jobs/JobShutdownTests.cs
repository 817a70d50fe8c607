using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;

namespace RxRaft.Coordination;

/// <summary>What happens to a running job when its host stops.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class JobShutdownTests : JobScenario
{
    [Fact]
    public void Run_that_returns_because_of_its_token_is_not_complete()
    {
        Work = (_, time, stop) => Task.WhenAny(Task.Delay(TimeSpan.FromSeconds(8), time, stop));
        Configure = job => job.GracePeriod = TimeSpan.Zero;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);
        Cluster.Stop(Owner);
        Fleet.Advance(15);

        Assert.Equal("1.3#1, 1.3#2", Runs);
    }

    [Fact]
    public void Run_may_finish_within_the_grace_period_of_a_shutdown()
    {
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);
        var owner = Owner;
        Cluster.Stop(owner);
        Fleet.Advance(9);

        Assert.Equal(("1.3#1", "1 completed", false), (Runs, History, Cluster.IsRunning(owner)));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Hosted_service_runs_until_the_attempt_has_ended(bool isAddedFirst)
    {
        var (sender, sent) = (new Sender(), 0);
        Work = async (_, time, stop) =>
        {
            for (var mail = 0; mail < 10; mail++)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, stop);
                if (!sender.Stopped.Task.IsCompleted) sent++;
            }
        };
        Add("a", raft =>
        {
            if (isAddedFirst) raft.Services.AddHostedService(_ => sender);
            raft.AddJob<Report>("report", "0 3 * * *");
            if (!isAddedFirst) raft.Services.AddHostedService(_ => sender);
        });
        Skip(hours: 3, seconds: 3);

        Cluster.Stop(Owner);
        Fleet.Advance(11);

        Assert.Equal((10, "1 completed", false), (sent, History, Cluster.IsRunning(Owner)));
    }

    [Fact]
    public void Attempt_that_outlasts_its_grace_period_neither_delays_hosted_services_nor_completes()
    {
        var sender = new Sender();
        Work = (_, _, _) => sender.Stopped.Task;
        Add("a", raft => raft.AddJob<Report>("report", "0 3 * * *").Services.AddHostedService(_ => sender));
        Skip(hours: 3, seconds: 3);

        Cluster.Stop(Owner);
        Fleet.Advance(21);

        Assert.Equal(("", false), (History, Cluster.IsRunning(Owner)));
    }

    [Fact]
    public void Grace_period_ends_when_the_host_no_longer_waits()
    {
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);

        Cluster.Invoke(Owner, services => services.GetRequiredService<IHost>().StopAsync(new CancellationToken(canceled: true)));
        Fleet.Advance(15);

        Assert.Equal("1.3#1, 1.3#2", Runs);
    }

    [Theory]
    [InlineData("cut"), InlineData("revocation")]
    public void Lost_lease_cancels_an_attempt_in_its_grace_period_before_the_next_one_starts(string fault)
    {
        List<string> events = [];
        Work = (process, time, stop) =>
        {
            events.Add($"{process} starts");
            stop.Register(() => events.Add($"{process} is cancelled"));
            return Task.Delay(Timeout.InfiniteTimeSpan, time, stop);
        };
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);
        var holder = Cluster.Invoke(Owner, services => services.GetRequiredKeyedService<LeaseKeeper>("workers").Holder);
        Cluster.Stop(Owner);
        Fleet.Advance(1);

        if (fault == "cut") Cluster.Isolate(Owner);
        else Fleet.Operate(operations => operations.RevokeLeaseAsync("workers", new(holder, 1)));
        Fleet.Advance(15);

        Assert.Equal(["a starts", "a is cancelled", "b starts"], events);
    }

    [Fact]
    public void Transfer_of_leadership_does_not_wait_for_a_job()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices(AddJob);
        using var voters = new SimulatedCluster(options, new TestScheduler());
        voters.Start().RunUntil(_ => Starts.Count > 0, TimeSpan.FromMinutes(2));
        var owner = voters.Nodes.Single(node => $"{node}" == Starts[0].Process);
        if (voters.Leader!.Value != owner) voters.Await(voters[voters.Leader!.Value].TransferLeadershipAsync(owner));

        voters.Stop(owner);
        voters.RunFor(TimeSpan.FromSeconds(2));

        Assert.True(voters.IsRunning(owner));
        Assert.NotEqual(owner, voters.Leader!.Value);

        void AddJob(NodeId node, IServiceCollection services) => services
            .AddScoped(own => new Report(this, $"{node}", own.GetRequiredService<TimeProvider>()))
            .AddRaft(_ => { }).AddJob<Report>("report", "* * * * *");
    }

    [Fact]
    public void Grace_period_ends_within_the_timeout_of_the_host()
    {
        Work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(60), time, stop);
        foreach (var name in new[] { "a", "b" })
            Add(name, raft => raft.AddJob<Report>("report", "0 3 * * *")
                .Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(6)));
        Skip(hours: 3, seconds: 3);
        Cluster.Stop(Owner);
        Fleet.Advance(5);

        Assert.Equal("1.3#1, 1.3#2", Runs);
    }

    [Fact]
    public void Run_that_is_marked_as_completed_counts_after_its_cancellation()
    {
        Work = async (_, time, _) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(26), time, CancellationToken.None);
            Starts[^1].Run.MarkCompleted();
        };
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);
        Cluster.Stop(Owner);
        Fleet.Advance(40);

        Assert.Equal(("1.3#1", "1 completed"), (Runs, History));
    }

    private sealed class Sender : IHostedService
    {
        public TaskCompletionSource Stopped { get; } = new();

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            Stopped.SetResult();
            return Task.CompletedTask;
        }
    }
}
