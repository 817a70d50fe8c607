using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.DistributedLock;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>A command from work under a lease is applied only while that lease holds. The work here ignores its token.</summary>
public sealed class FencedWorkTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Script script = new();

    public enum Kind { Partition, Job, RestartedSingleton, StartOnceSingleton }

    [Theory]
    [InlineData(Kind.Partition)]
    [InlineData(Kind.Job)]
    [InlineData(Kind.RestartedSingleton)]
    public void Former_owner_in_a_client_has_no_effect(Kind kind)
    {
        using var till = new Till();
        var client = till.AddClient(raft => Add(raft, kind));

        till.CutOff(client);
        till.Cluster.Invoke(client, _ => script.Continue());

        till.AssertFenced(script.Outcome);
        Assert.Equal(0, till.Payments);
    }

    [Theory]
    [InlineData(Kind.Partition)]
    [InlineData(Kind.Job)]
    [InlineData(Kind.RestartedSingleton)]
    [InlineData(Kind.StartOnceSingleton)]
    public void Owner_proposes_also_after_a_change_of_the_leader(Kind kind)
    {
        using var till = new Till();
        var client = till.AddClient(raft => Add(raft, kind));

        till.Cluster.KillProcess(till.Cluster.AwaitLeader());
        till.Cluster.RunFor(5 * Second);
        till.Cluster.Invoke(client, _ => script.Continue());

        till.Cluster.Await(script.Outcome);
        Assert.Equal(1, till.Payments);
        Assert.Equal("workers", Assert.Single(FindFences(till)).Machine);
    }

    [Theory]
    [InlineData(Kind.Partition)]
    [InlineData(Kind.Job)]
    [InlineData(Kind.RestartedSingleton)]
    [InlineData(Kind.StartOnceSingleton)]
    public void Owner_proposes_while_it_hands_its_work_over(Kind kind)
    {
        using var till = new Till();
        var client = till.AddClient(raft => Add(raft, kind));

        till.Cluster.Stop(client);
        till.Cluster.RunFor(2 * Second);
        till.Cluster.Invoke(client, _ => script.Continue());

        till.Cluster.Await(script.Outcome);
        Assert.Equal(1, till.Payments);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Replay_of_a_backup_applies_a_command_only_if_the_cluster_has(bool losesLease, int payments)
    {
        using var till = new Till();
        var client = till.AddClient(raft => Add(raft, Kind.Partition));
        if (losesLease) till.CutOff(client);
        till.Cluster.Invoke(client, _ => script.Continue());
        till.Cluster.RunFor(5 * Second);

        Assert.NotEmpty(FindFences(till));
        Assert.Equal((payments, payments), (till.Payments, await till.ReplayPaymentsAsync()));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Replay_of_a_backup_knows_whether_a_lock_was_held(bool losesLock, int payments)
    {
        using var till = new Till();
        var client = till.AddClient();
        var payment = new TaskCompletionSource();
        _ = till.Cluster.Invoke(client, async services =>
        {
            var held = await services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("till");
            await payment.Task;
            await Till.PayAsync(services, held.HandleLostToken);
        });
        till.Cluster.RunFor(2 * Second);
        till.Cluster.Isolate(client);
        till.Cluster.Invoke(client, _ => payment.SetResult());
        till.Cluster.RunFor(losesLock ? Till.Outage : Second);
        till.Cluster.Reconnect(client);
        till.Cluster.RunFor(5 * Second);

        Assert.Equal((payments, payments), (till.Payments, await till.ReplayPaymentsAsync()));
    }

    [Fact]
    public void Former_owner_in_a_node_has_no_effect()
    {
        using var till = new Till(raft => Add(raft, Kind.Partition));
        var owner = script.Services.GetRequiredService<IRaftNode>().Id;

        till.CutOff(owner);
        till.Cluster.Invoke(owner, _ => script.Continue());

        till.AssertFenced(script.Outcome);
    }

    [Fact]
    public void Former_leader_has_no_effect()
    {
        using var till = RunAsFormerLeader();

        till.AssertFenced(script.Outcome);
        Assert.Equal(0, till.Payments);
    }

    [Theory]
    [InlineData(Kind.Job)]
    [InlineData(Kind.RestartedSingleton)]
    public void Shared_consumer_that_the_work_has_resolved_first_does_not_depend_on_its_lease(Kind kind)
    {
        using var till = new Till();
        var payment = new TaskCompletionSource();
        Task? consumer = null;
        var client = till.AddClient(raft =>
        {
            Add(raft, kind);
            raft.Services.AddSingleton(services =>
            {
                consumer = ConsumeAsync(services);
                return new Actor(script, services);
            });
        });

        till.CutOff(client);
        till.Cluster.Invoke(client, _ => payment.SetResult());

        till.Cluster.Await(consumer!);
        Assert.Equal(1, till.Payments);

        async Task ConsumeAsync(IServiceProvider services)
        {
            await payment.Task;
            await Till.PayAsync(services);
        }
    }

    [Fact]
    public void Leader_service_proposes_while_its_host_stops()
    {
        using var till = new Till(AddLeaderService);
        var leader = till.Cluster.AwaitLeader();

        till.Cluster.Stop(leader);
        till.Cluster.RunFor(Second / 2);
        till.Cluster.Invoke(leader, _ => script.Continue());

        till.Cluster.Await(script.Outcome);
    }

    [Fact]
    public void Rejection_is_certain_although_an_earlier_attempt_has_an_unknown_outcome()
    {
        using var till = new Till(AddLeaderService);
        var leader = till.Cluster.AwaitLeader();
        till.Cluster.Await(till.Cluster.Invoke(leader, services => Till.PayAsync(services)));       // opens the session

        till.Cluster.Network.IsolateNode(leader);
        till.Cluster.Invoke(leader, _ => script.Continue());
        till.Cluster.RunFor(5 * Second);
        till.Cluster.Network.HealAll();

        till.AssertFenced(script.Outcome);
        Assert.Equal(1, till.Payments);
    }

    [Fact]
    public void Retry_gets_the_result_of_an_attempt_that_was_applied_while_the_lease_held()
    {
        using var till = new Till(AddLeaderService);
        var leader = till.Cluster.AwaitLeader();
        till.Cluster.Await(till.Cluster.Invoke(leader, services => Till.PayAsync(services)));
        var follower = till.Cluster.Nodes.First(node => node != leader);

        till.Cluster.Invoke(leader, _ => script.Continue());
        till.Cluster.RunUntil(_ => GetFences(till.Cluster.GetState(follower).Log).Length > 0, Second);
        till.Cluster.Network.IsolateNode(leader);
        till.Cluster.RunFor(5 * Second);
        Assert.False(script.Outcome.IsCompleted);
        till.Cluster.Network.HealAll();

        till.Cluster.Await(script.Outcome);
        Assert.Equal(2, till.Payments);
    }

    [Fact]
    public void Known_key_gets_its_result_after_the_lease_has_ended()
    {
        script.Before = script.After = services => Till.GetClient(services).ProposeAsync(new Till.Pay(), "january");

        using var till = RunAsFormerLeader();

        till.Cluster.Await(script.Outcome);
        Assert.Equal(1, till.Payments);
    }

    [Fact]
    public void Key_of_a_rejected_command_stays_free_for_the_next_holder()
    {
        script.After = services => Till.GetClient(services).ProposeAsync(new Till.Pay(), "january");
        using var till = RunAsFormerLeader();
        till.AssertFenced(script.Outcome);

        till.Cluster.Await(till.Cluster.Invoke(till.Cluster.AwaitLeader(), script.After));

        Assert.Equal(1, till.Payments);
    }

    [Fact]
    public void Stream_of_a_former_leader_has_no_effect_and_says_so()
    {
        script.After = async services =>
            await Till.GetClient(services).ProposeInOrder(AsyncEnumerable.Repeat(new Till.Pay(), 3)).ToListAsync();

        using var till = RunAsFormerLeader();

        var failure = Assert.Throws<CommandStreamException>(() => till.Cluster.Await(script.Outcome));
        Assert.Equal((0, 0, 0), (failure.AppliedCount, failure.UncertainCount, till.Payments));
        Assert.Equal(RejectionCause.LeaseEnded, Assert.IsType<RaftRequestException>(failure.InnerException).Cause);
    }

    [Fact]
    public void Observable_of_a_command_keeps_its_lease_in_a_later_subscription()
    {
        IObservable<int>? payment = null;
        script.After = services => Task.FromResult(payment = Till.GetClient(services).Propose(new Till.Pay()));
        using var till = RunAsFormerLeader();
        till.Cluster.Await(script.Outcome);

        var outcome = new TaskCompletionSource();
        payment!.Subscribe(_ => outcome.SetResult(), outcome.SetException);

        till.AssertFenced(outcome.Task);
    }

    [Fact]
    public void Observer_of_the_state_within_the_work_depends_on_its_lease()
    {
        using var till = new Till();
        var leader = till.Cluster.AwaitLeader();
        using var work = till.Cluster.Invoke(leader, services => services.GetRequiredService<IRaftNode>()
            .WhileLeader(_ => Till.GetClient(services).States.Where(takings => takings.Count == 1).Take(1)
                .SelectMany(_ => Till.GetClient(services).Propose(new Till.Pay()))
                .Concat(Observable.Never<int>()))
            .Subscribe());
        till.Cluster.RunFor(Second);

        till.Cluster.Await(till.Cluster.Invoke(leader, services => Till.PayAsync(services)));
        till.Cluster.RunFor(Second);

        Assert.True(Assert.Single(FindFences(till)).IsOfLeader());
    }

    [Fact]
    public void Observer_of_leader_work_depends_on_its_lease_although_the_value_comes_from_outside()
    {
        using var till = new Till();
        using var orders = new Subject<int>();
        var leader = till.Cluster.AwaitLeader();
        using var work = till.Cluster.Invoke(leader, services => services.GetRequiredService<IRaftNode>()
            .WhileLeader(_ => orders)
            .Subscribe(order => _ = Till.PayAsync(services)));
        till.Cluster.RunFor(Second);

        till.Cluster.Invoke(leader, _ => orders.OnNext(1));
        till.Cluster.RunFor(Second);

        Assert.True(Assert.Single(FindFences(till)).IsOfLeader());
    }

    [Fact]
    public void Task_that_outlives_the_work_that_has_started_it_is_not_rejected()
    {
        var item = new TaskCompletionSource();
        Task? consumer = null;
        script.Before = services => Task.FromResult(consumer = ConsumeAsync(services));
        script.After = _ => Task.CompletedTask;
        using var till = RunAsFormerLeader();
        till.Cluster.RunFor(Second);

        till.Cluster.Invoke(script.Services.GetRequiredService<IRaftNode>().Id, _ => item.SetResult());

        till.Cluster.Await(consumer!);
        Assert.Equal(1, till.Payments);

        async Task ConsumeAsync(IServiceProvider services)
        {
            await item.Task;
            await Till.PayAsync(services);
        }
    }

    [Fact]
    public void Other_caller_of_the_same_client_is_not_rejected_while_the_work_still_runs()
    {
        script.Before = services => Till.PayAsync(services);
        using var till = new Till(AddLeaderService);
        var leader = till.Cluster.AwaitLeader();
        till.CutOff(leader);

        Assert.Equal(2, till.Cluster.Await(till.Cluster.Invoke(leader, services => Till.PayAsync(services))));
    }

    [Fact]
    public void Former_leader_still_releases_its_lock()
    {
        RaftLockHandle? handle = null;
        script.Before = async services => handle = await services.GetRequiredService<RaftLockProvider>().CreateLock("a").AcquireAsync();
        script.After = _ => handle!.DisposeAsync().AsTask();

        using var till = RunAsFormerLeader();

        till.Cluster.Await(script.Outcome);
        Assert.Empty(FindFences(till));
    }

    [Fact]
    public void Lease_means_nothing_in_another_cluster()
    {
        using var till = new Till();
        var own = till.Cluster.GetState(till.Cluster.AwaitLeader()).Configuration.Metadata.Identity;
        var foreign = new HeldLease(Fence.ForLeader(new(1)), () => new(own.Value + 1));
        var client = till.AddClient();

        till.Cluster.Await(till.Cluster.Invoke(client, PayUnderForeignLease));
        till.Cluster.Await(till.Cluster.Invoke(till.Cluster.AwaitLeader(), PayUnderForeignLease));

        Assert.Equal(2, till.Payments);

        Task<int> PayUnderForeignLease(IServiceProvider services)
        {
            using var scope = new LeaseScope(foreign);
            return Till.PayAsync(services);
        }
    }

    [Fact]
    public void At_library_level_1_a_command_has_an_entry_that_the_first_release_reads()
    {
        using var till = new Till(AddLeaderService, holdsLevel1: true);

        till.Cluster.Invoke(till.Cluster.AwaitLeader(), _ => script.Continue());

        till.Cluster.Await(script.Outcome);
        Assert.Empty(FindFences(till));
    }

    [Fact]
    public void Replay_of_the_log_rejects_the_same_command()
    {
        using var till = new Till();
        var client = till.AddClient(raft => Add(raft, Kind.Partition));
        till.CutOff(client);
        till.Cluster.Invoke(client, _ => script.Continue());
        till.AssertFenced(script.Outcome);

        foreach (var node in till.Cluster.Nodes) till.Cluster.PowerOff(node);
        foreach (var node in till.Cluster.Nodes) till.Cluster.Restart(node);
        till.Cluster.RunFor(5 * Second);

        Assert.Equal(0, till.Payments);
    }

    private static Fence[] FindFences(Till till) => GetFences(till.Cluster.GetState(till.Cluster.AwaitLeader()).Log);

    private static Fence[] GetFences(RaftLog log) =>
    [
        .. Enumerable.Range(1, (int)log.LastIndex.Value)
            .SelectMany(index => (log[new LogIndex((ulong)index)].Payload as Payload.Command)?.Fences ?? []),
    ];

    private Till RunAsFormerLeader()
    {
        var till = new Till(AddLeaderService);
        var leader = till.Cluster.AwaitLeader();
        till.CutOff(leader);
        till.Cluster.Invoke(leader, _ => script.Continue());
        return till;
    }

    private void AddLeaderService(RaftBuilder raft) => Register(raft).AddLeaderService<Service>();

    private void Add(RaftBuilder raft, Kind kind)
    {
        Register(raft);
        if (kind == Kind.Partition) raft.Services.AddHostedService<Member>();
        else if (kind == Kind.Job) raft.AddJob<Job>("payday", "* * * * * *");
        else raft.AddSingletonService<Service>(kind == Kind.RestartedSingleton ? OnLeaseLost.Restart : OnLeaseLost.Exit, "payday");
    }

    private RaftBuilder Register(RaftBuilder raft)
    {
        raft.Services.AddSingleton(services => new Actor(script, services));
        return raft;
    }

    /// <summary>What the first execution does, before and after a wait that the test ends. Later executions do nothing.</summary>
    private sealed class Script
    {
        private readonly TaskCompletionSource mayContinue = new(), outcome = new();

        public Func<IServiceProvider, Task> Before { get; set; } = _ => Task.CompletedTask;

        public Func<IServiceProvider, Task> After { get; set; } = services => Till.PayAsync(services);

        /// <summary>Those of the process that runs the first execution.</summary>
        public IServiceProvider Services { get; private set; } = null!;

        public Task Outcome => outcome.Task;

        public void Continue() => mayContinue.SetResult();

        public async Task RunAsync(IServiceProvider services)
        {
            if (Services is not null) return;

            Services = services;
            await Before(services);
            await mayContinue.Task;
            var call = After(services);
            await Task.WhenAny(call);
            outcome.SetFromTask(call);
        }
    }

    /// <param name="services">The root of its process, which outlasts an execution.</param>
    private sealed class Actor(Script script, IServiceProvider services)
    {
        public Task RunAsync() => script.RunAsync(services);
    }

    private sealed class Service(Actor actor) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => actor.RunAsync();
    }

    private sealed class Job(Actor actor) : IScheduledJob
    {
        public Task ExecuteAsync(JobContext context, CancellationToken cancellationToken) => actor.RunAsync();
    }

    private sealed class Member(Actor actor, RaftWorkers workers) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            workers.Join("pay/day", partitions: 1).RunWhileOwnerAsync((_, _) => actor.RunAsync(), stoppingToken);
    }
}
