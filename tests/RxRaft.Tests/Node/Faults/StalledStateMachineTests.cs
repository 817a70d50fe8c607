using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Frozen and slow state machines, in a cluster with election timeouts of 1 to 2 s.</summary>
public sealed class StalledStateMachineTests : IDisposable
{
    private static readonly TimeSpan Forever = TimeSpan.FromDays(1);

    private readonly List<Reason> reasons = [];
    private readonly KeyValueCluster store;
    private readonly NodeId leader;
    private Func<NodeId, double> getMillisecondsPerEntry = _ => 0;

    public StalledStateMachineTests()
    {
        store = KeyValueCluster.StartWithLeader(SimulatedClusterOptions.Create(3, seed: 1) with
        {
            Protocol = ProtocolOptions.Paper with
            {
                MinElectionTimeout = TimeSpan.FromSeconds(1),
                MaxElectionTimeout = TimeSpan.FromSeconds(2),
                HeartbeatInterval  = TimeSpan.FromSeconds(0.25),
            },
            CustomizeNode = SlowDown,
        });
        leader = store.Leader;
        foreach (var node in Cluster.Nodes) store.Cluster.Await(store.Put(node, "opens", "the session"));
        store.WaitUntilCaughtUp();
        Cluster.Events.OfType<SimulationEvent.Stepped>().Subscribe(step => reasons.AddRange(step.Transition.Reasons));
    }

    private SimulatedCluster Cluster => store.Cluster;

    private Seq<NodeId> Followers => toSeq(Cluster.Nodes).Filter(node => node != leader);

    private IEnumerable<Reason.LeaderImpaired> Transfers => reasons.OfType<Reason.LeaderImpaired>();

    public void Dispose() => store.Dispose();

    [Fact]
    public void Frozen_leader_is_replaced_within_3_s_by_the_voter_that_still_applies()
    {
        Cluster.FreezeStateMachine(leader, Forever);
        Cluster.FreezeStateMachine(Followers[0], Forever);
        _ = store.Put(leader, "key", "poison");

        store.RunForMilliseconds(2_500);

        Assert.Equal(Followers[1], store.Leader);
        Assert.Matches(@"stalled by the command at #\d+", Assert.Single(Transfers).Problem);
    }

    [Fact]
    public void Command_that_hangs_everywhere_is_named_by_all_nodes_and_moves_no_leadership()
    {
        Cluster.Nodes.Iter(node => Cluster.FreezeStateMachine(node, Forever));
        _ = store.Put(leader, "key", "poison");

        store.RunForMilliseconds(30_000);

        Assert.Empty(Transfers);
        var messages = Cluster.Nodes.Select(node => Assert.Single(Cluster.GetState(node).Alarms).Message).ToList();
        Assert.All(messages, message => Assert.Matches($"the command at {Cluster.GetState(leader).CommitIndex} ", message));
        Assert.All(messages, message => Assert.DoesNotMatch("poison", message));
        Assert.Equal(3, reasons.OfType<Reason.AlarmRaised>().Count());
    }

    [Fact]
    public void Slow_command_that_ends_a_little_earlier_at_followers_moves_no_leadership()
    {
        getMillisecondsPerEntry = node => node == leader ? 4_500 : 3_000;

        store.Cluster.Await(store.Put(leader, "key", "slow"));
        store.RunForMilliseconds(10_000);

        Assert.Empty(Transfers);
    }

    [Fact]
    public void Leader_that_stops_applying_is_replaced_within_three_heartbeats()
    {
        var failing = Followers[0];
        Cluster.Redeploy(failing, () => Cluster.SetStateMachine(failing, new StateMachineWithLittleMemory()));
        store.RunForMilliseconds(2_000);
        Assert.IsType<RequestOutcome.Done>(store.Cluster.Await(store.Cluster[leader].Operators.TryTransferLeadership(failing)));

        _ = store.Append(failing, "key", "value");
        store.RunForMilliseconds(750);
        Assert.NotEqual(failing, store.Leader);
        store.RunForMilliseconds(5_000);

        Assert.Equal("its state machine has stopped applying", Assert.Single(Transfers).Problem);
        Assert.Equal(AlarmKind.ApplyStopped, Assert.Single(reasons.OfType<Reason.AlarmRaised>()).Alarm.Kind);
    }

    [Fact]
    public void Alarm_names_a_read_and_ends_with_the_stall()
    {
        Cluster.FreezeStateMachine(Followers[0], TimeSpan.FromSeconds(3));

        store.Cluster.Await(store.Get(Followers[0], "key"));
        store.RunForMilliseconds(100);

        Assert.Matches("stalled by a read", Assert.Single(reasons.OfType<Reason.AlarmRaised>()).Alarm.Message);
        Assert.Empty(Cluster.GetState(Followers[0]).Alarms);
    }

    [Fact]
    public void Pause_of_the_whole_process_is_no_stall()
    {
        getMillisecondsPerEntry = _ => 500;
        _ = store.Put(leader, "key", "value");
        store.RunForMilliseconds(200);

        Cluster.Pause(leader, TimeSpan.FromSeconds(10));
        store.RunForMilliseconds(12_000);

        Assert.Empty(reasons.OfType<Reason.AlarmRaised>());
    }

    [Theory]
    [InlineData(20, 32)]
    [InlineData(500, 1)]
    [InlineData(1_500, 1)]
    public void Leader_that_is_far_slower_is_replaced_within_3_s(int milliseconds, int clients)
    {
        getMillisecondsPerEntry = node => node == leader ? milliseconds : 1;

        RunClients(clients, seconds: 3);

        Assert.NotEqual(leader, store.Leader);
        Assert.Equal("its state machine is far slower", Assert.Single(Transfers).Problem);
        if (milliseconds < 1_000) Assert.Equal(StateMachineLoad.Saturated, Cluster.GetState(leader).StateMachine.Load);
    }

    /// <summary>A preferred leader gets no leadership while it counts as saturated, which it is whenever it has to catch up.</summary>
    [Fact]
    public void Saturation_is_forgotten_after_10_s()
    {
        var slow = Followers[0];
        getMillisecondsPerEntry = node => node == slow ? 500 : 0;
        RunClients(count: 1, seconds: 3);
        Assert.Equal(StateMachineLoad.Saturated, Cluster.GetState(slow).StateMachine.Load);

        getMillisecondsPerEntry = _ => 0;
        Cluster.RunFor(TimeSpan.FromSeconds(12));

        Assert.Equal(StateMachineLoad.Low, Cluster.GetState(slow).StateMachine.Load);
    }

    [Theory]
    [InlineData(50)]
    [InlineData(25)]
    public void Saturation_of_similar_nodes_causes_no_transfer_and_no_alarm(int followerMilliseconds)
    {
        getMillisecondsPerEntry = node => node == leader ? 50 : followerMilliseconds;

        RunClients(count: 100, seconds: 30);        // each command waits for 5 s

        Assert.True(Cluster.GetState(leader).StateMachine.IsSaturated);
        Assert.Empty(Transfers);
        Assert.Empty(reasons.OfType<Reason.AlarmRaised>());
    }

    [Fact]
    public void Load_that_follows_the_leader_tries_each_node_at_most_once()
    {
        getMillisecondsPerEntry = node => Cluster.Leader == node ? 200 : 0;

        RunClients(count: 4, seconds: 700);

        Assert.InRange(Transfers.Count(), 1, 3);
    }

    [Fact]
    public void Exception_of_an_observer_of_the_simulation_still_fails_the_run()
    {
        Cluster.Events.OfType<SimulationEvent.Stepped>().Subscribe(_ => throw new InvalidOperationException("own check"));

        Assert.Matches("own check", Assert.Throws<PropertyViolationException>(() => store.RunForMilliseconds(500)).Message);
    }

    private void RunClients(int count, int seconds)
    {
        var requests = Enumerable.Repeat(Task.CompletedTask, count).ToArray();
        for (var elapsed = 0; elapsed < seconds * 1_000; elapsed += 10)
        {
            for (var i = 0; i < count; i++)
                if (requests[i].IsCompleted) requests[i] = store.Put(Cluster.Leader ?? leader, "key", "value");
            store.RunForMilliseconds(10);
        }
    }

    /// <summary>Virtual time passes only between work items, so each entry becomes a work item of its own.</summary>
    private RaftNodeOptions SlowDown(RaftNodeOptions options) => options with
    {
        Simulation = options.Simulation with
        {
            InterceptEffects = perform => effect => effect is Effect.Apply(var entries)
                ? toSeq(entries).Map(entry => perform(new Effect.Apply(Seq1(entry)))).Strict().Last
                : perform(effect),
            Threads = requests =>
            {
                var threads = options.Simulation.Threads!(requests);
                var delayed = new DelayingScheduler(threads.StateMachine, () => getMillisecondsPerEntry(options.Id));
                return new VirtualThreads(threads.Node, requests) { StateMachine = delayed };
            },
        },
    };

    private sealed class StateMachineWithLittleMemory() : StateMachineWrapper<StringMap>(KeyValueStateMachine.Instance)
    {
        internal override (StringMap State, RaftResult Result) Apply(StringMap state, ICommand<StringMap> command, ApplyContext context) =>
            command is KeyValueCommand.Append ? throw new InsufficientMemoryException() : base.Apply(state, command, context);
    }

    private sealed class DelayingScheduler(IScheduler inner, Func<double> getMilliseconds) : LocalScheduler
    {
        public override IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action) =>
            inner.Schedule(state, dueTime + TimeSpan.FromMilliseconds(getMilliseconds()), (_, scheduled) => action(this, scheduled));
    }
}
