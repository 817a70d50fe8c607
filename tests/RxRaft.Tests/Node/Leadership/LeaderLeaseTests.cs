using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Work that runs only on the leader (<c>RunWhileLeaderAsync</c>) never runs on two nodes at once.</summary>
public sealed class LeaderLeaseTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Leader_work_is_cancelled_before_an_ordinary_election_ends()
    {
        var terms = 0;
        for (var seed = 1UL; seed <= 100; seed++) terms += RunWithLeaderWork(seed).TermCount;

        Assert.True(terms > 300, $"only {terms} terms in which work ran");
    }

    [Fact]
    public void Leader_work_is_cancelled_before_it_starts_at_an_early_leader()
    {
        var work = new LeaderWork();
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(3, seed: 1), new TestScheduler());
        work.Attach(cluster, allowsEarlyElections: true);
        cluster.Start().RunFor(TimeSpan.FromSeconds(1));
        var old = cluster.NodesInLeaderRole[0];

        cluster.Network.IsolateNode(old);
        foreach (var node in cluster.Nodes) cluster.Network.RefuseConnection(node, old);

        cluster.RunFor(TimeSpan.FromMilliseconds(30));
        Assert.Equal((2, 1), (cluster.NodesInLeaderRole.Count, work.TermCount));
        cluster.RunFor(TimeSpan.FromMilliseconds(130));
        Assert.Equal(2, work.TermCount);
        Assert.Empty(work.Overlaps);
    }

    [Fact]
    public void Lease_that_is_longer_than_the_election_timeout_is_detected()
    {
        var seeds = toSeq(Range(1, 50)).Map(seed => (ulong)seed).Strict();

        Assert.All(seeds, seed => Assert.True(IsolateLeader(seed, Raft.Step).IsNone));
        Assert.Equal("Lease Safety", seeds.Map(seed => IsolateLeader(seed, UseTooLongLease)).Somes().Head.Property);
    }

    [Fact]
    public void Vote_right_after_a_restart_breaks_leases_and_is_detected()
    {
        var seeds = toSeq(Range(1, 50)).Map(seed => (ulong)seed).Strict();

        Assert.All(seeds, seed => Assert.True(RestartVoterRepeatedly(seed, Raft.Step).IsNone));
        Assert.Equal("Lease Safety", seeds.Map(seed => RestartVoterRepeatedly(seed, VoteRightAfterStart)).Somes().Head.Property);
    }

    [Theory]
    [InlineData(false, "none")]
    [InlineData(true, "Lease Safety")]
    public void Suspend_breaks_the_lease_only_if_the_clock_stands_still(bool stopsClock, string violation)
    {
        using var cluster = StartWithLeader(nodes: 3, seed: 1, Raft.Step);
        cluster.RunFor(TimeSpan.FromMilliseconds(200));

        cluster.Suspend(cluster.NodesInLeaderRole[0], TimeSpan.FromSeconds(11), stopsClock);

        Assert.Equal(violation, CatchViolation(() => cluster.RunFor(TimeSpan.FromSeconds(12))).Match(found => found.Property, "none"));
    }

    [Fact]
    public void Leader_work_is_cancelled_within_10_ms_after_a_suspend()
    {
        using var cluster = StartWithLeader(nodes: 3, seed: 1, Raft.Step);
        var (leader, cancelled) = (cluster.NodesInLeaderRole[0], new TaskCompletionSource());
        _ = cluster[leader].RunWhileLeaderAsync((_, leadershipLost) =>
        {
            leadershipLost.Register(cancelled.SetResult);
            return cancelled.Task;
        });
        cluster.RunFor(TimeSpan.FromMilliseconds(215));             // the next heartbeat is more than 30 ms away
        cluster.Network.IsolateNode(leader);

        cluster.Suspend(leader, TimeSpan.FromSeconds(2));

        cluster.RunFor(TimeSpan.FromSeconds(2));
        Assert.False(cancelled.Task.IsCompleted);                   // its timers have stood still
        cluster.RunFor(TimeSpan.FromMilliseconds(10));
        Assert.True(cancelled.Task.IsCompleted);
    }

    /// <summary>The node behaves as if it had started long ago.</summary>
    private static Transition VoteRightAfterStart(NodeState state, Input input) => Raft.Step(
        state.HasNoLeaderContact
            ? state with { LastLeaderContact = new(TimeSpan.FromSeconds(-1)), Identity = state.Identity with { PromiseEnd = default } }
            : state,
        input);

    /// <summary>The link between the leader and one follower is cut. The third node, connected to both, restarts repeatedly.</summary>
    private static Option<PropertyViolationException> RestartVoterRepeatedly(ulong seed, Func<NodeState, Input, Transition> step)
    {
        using var cluster = StartWithLeader(nodes: 3, seed, step);
        cluster.RunFor(TimeSpan.FromMilliseconds(200));
        var leader = cluster.Leader ?? new NodeId(1);
        var others = toSeq(cluster.Nodes).Filter(node => node != leader).Strict();
        cluster.Network.BlockLink(leader, others[0]);
        cluster.Network.BlockLink(others[0], leader);
        return CatchViolation(() =>
        {
            for (var restart = 0; restart < 10; restart++)
            {
                cluster.PowerOff(others[1]);
                cluster.Restart(others[1]);
                cluster.RunFor(TimeSpan.FromMilliseconds(100));
            }
        });
    }

    /// <summary>The lease lasts almost twice the minimum election timeout.</summary>
    private static Transition UseTooLongLease(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        return step with { State = step.State with { Options = step.State.Options with { ClockDriftBound = -0.9 } } };
    }

    private static Option<PropertyViolationException> IsolateLeader(ulong seed, Func<NodeState, Input, Transition> step)
    {
        using var cluster = StartWithLeader(nodes: 5, seed, step);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        cluster.Leader.IfSome(cluster.Network.IsolateNode);
        return CatchViolation(() => cluster.RunFor(TimeSpan.FromSeconds(1)));
    }

    private static SimulatedCluster StartWithLeader(int nodes, ulong seed, Func<NodeState, Input, Transition> step)
    {
        var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes, seed) with { Step = step }, new TestScheduler());
        cluster.Start();
        cluster.RunUntil(current => current.Leader is not null, TimeSpan.FromSeconds(5));
        return cluster;
    }

    private static Option<PropertyViolationException> CatchViolation(Action run)
    {
        try
        {
            run();
            return None;
        }
        catch (PropertyViolationException violation)
        {
            return violation;
        }
    }

    private static LeaderWork RunWithLeaderWork(ulong seed)
    {
        var work = new LeaderWork();
        using var cluster = Campaign.RunWithFaults(Raft.Step, seed, prepare: created => work.Attach(created, allowsEarlyElections: false));
        if (cluster.Violation is { } violation) throw violation;
        Assert.Empty(work.Overlaps);
        return work;
    }

    /// <summary>Starts work on every node that becomes leader, and records when two nodes work at once.</summary>
    private sealed class LeaderWork
    {
        private readonly Dictionary<NodeId, (long Term, CancellationToken LeadershipLost)> running = [];
        private readonly System.Collections.Generic.HashSet<long> terms = [];

        /// <summary>The number of terms in which work ran.</summary>
        public int TermCount => terms.Count;

        public List<string> Overlaps { get; } = [];

        public void Attach(SimulatedCluster cluster, bool allowsEarlyElections)
        {
            cluster.Events.OfType<SimulationEvent.Started>().Subscribe(started => cluster[started.Node].RunWhileLeaderAsync(
                (work, leadershipLost) =>
                {
                    var term = work.FencingToken;
                    RecordOverlaps(cluster, started.Node);
                    terms.Add(term);
                    running[started.Node] = (term, leadershipLost);
                    var cancelled = new TaskCompletionSource();
                    leadershipLost.Register(cancelled.SetResult);
                    return cancelled.Task;
                }));
            if (allowsEarlyElections) return;

            cluster.Events.OfType<SimulationEvent.Stepped>()
                .Where(stepped => stepped.Transition.State.Role is Role.Leader && stepped.StateBefore.Role is not Role.Leader)
                .Subscribe(elected => RecordOverlaps(cluster, elected.Node));
        }

        private void RecordOverlaps(SimulatedCluster cluster, NodeId leader)
        {
            foreach (var (node, (term, leadershipLost)) in running)
            {
                if (node != leader && !leadershipLost.IsCancellationRequested)
                    Overlaps.Add($"{node} works in {term} at {cluster.Now} while {leader} is leader (seed {cluster.Seed})");
            }
        }
    }
}
