using System.Reactive.Concurrency;

namespace RxRaft.Samples;

/// <summary>The three election tests of the MIT 6.824 Raft lab, part 2A, in virtual time.</summary>
/// <remarks>
/// Like the lab, these tests find the leader by waiting about half a second and then reading the state of all nodes.
/// Therefore durations and the numbers of RPCs and bytes can be compared with published runs.
/// </remarks>
internal sealed class MitRaftLab
{
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(450);
    private static readonly TimeSpan ShortLeaderPollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RoundDuration = TimeSpan.FromMilliseconds(460);
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(2);     // two election timeouts of the lab
    private readonly SimulatedCluster cluster;
    private readonly SeededRandom random;

    private MitRaftLab(SimulatedCluster cluster) => (this.cluster, random) = (cluster, new SeededRandom(cluster.Seed).Fork());

    /// <summary>The timing of the lab: election timeouts of 150-300 ms, and at most 10 heartbeats per second.</summary>
    public static readonly ProtocolOptions Settings =
        ProtocolOptions.Paper with { HeartbeatInterval = TimeSpan.FromMilliseconds(130) };

    /// <summary>
    /// Three nodes elect a leader and agree on the term. Without faults, leader and term do not change afterwards.
    /// </summary>
    /// <param name="seed">The seed of the simulated cluster.</param>
    /// <param name="networkFaults">The latency and faults of the network.</param>
    /// <param name="scheduler">A virtual-time scheduler.</param>
    public static LabResult RunInitialElection(ulong seed, NetworkFaults networkFaults, IScheduler scheduler) =>
        RunTest("initial election", 3, seed, networkFaults, scheduler, TimeSpan.FromSeconds(3.1), lab => lab.CheckInitialElection());

    /// <summary>
    /// The leader of three nodes is isolated and reconnected. Without a quorum no node leads; with a quorum again, one does.
    /// </summary>
    /// <inheritdoc cref="RunInitialElection(ulong, NetworkFaults, IScheduler)"/>
    public static LabResult RunElectionAfterNetworkFailure(ulong seed, NetworkFaults networkFaults, IScheduler scheduler) =>
        RunTest("election after network failure", 3, seed, networkFaults, scheduler, TimeSpan.FromSeconds(4.6),
            lab => lab.CheckElectionAfterFailure());

    /// <summary>
    /// In each round three random nodes of seven are isolated, the others have or elect a leader, and the three are reconnected.
    /// </summary>
    /// <param name="rounds">The number of rounds.</param>
    /// <inheritdoc cref="RunInitialElection(ulong, NetworkFaults, IScheduler)"/>
    public static LabResult RunMultipleElections(int rounds, ulong seed, NetworkFaults networkFaults, IScheduler scheduler) =>
        RunTest("multiple elections", 7, seed, networkFaults, scheduler, TimeSpan.FromSeconds(5.6),
            lab => lab.CheckRepeatedElections(rounds));

    private static LabResult RunTest(
        string testName, int nodeCount, ulong seed, NetworkFaults networkFaults, IScheduler scheduler, TimeSpan minDuration,
        Action<MitRaftLab> check)
    {
        var options = SimulatedClusterOptions.Create(nodeCount, seed) with
        {
            Protocol = Settings,
            Network = networkFaults,
            SkipIdleTime = false,
        };
        using var cluster = new SimulatedCluster(options, scheduler);
        cluster.Start();
        var failure = RunCheck(cluster, minDuration, check);
        var maxCommitIndex = toSeq(cluster.Nodes).Map(node => cluster.GetState(node).CommitIndex.Value).Max();
        return new(testName, nodeCount, cluster.Now, cluster.Network.Traffic, maxCommitIndex, failure);
    }

    private static Option<string> RunCheck(SimulatedCluster cluster, TimeSpan minDuration, Action<MitRaftLab> check)
    {
        try
        {
            check(new MitRaftLab(cluster));
            if (cluster.Now < minDuration) cluster.RunFor(minDuration - cluster.Now);       // as long as the published run
            return None;
        }
        catch (Exception failure) when (failure is LabFailureException or PropertyViolationException)
        {
            return $"{failure.Message}, seed {cluster.Seed}";
        }
    }

    private void CheckInitialElection()
    {
        var leader = AwaitLeader();
        cluster.RunFor(TimeSpan.FromMilliseconds(50));
        var term = GetAgreedTerm();

        cluster.RunFor(QuietPeriod);
        var (laterLeader, laterTerm) = (AwaitLeader(), GetAgreedTerm());
        if (cluster.Network.Faults == NetworkFaults.None)
            Require(laterLeader == leader && laterTerm == term,
                $"{leader} of {term} was replaced by {laterLeader} of {laterTerm} without a fault");
    }

    private void CheckElectionAfterFailure()
    {
        var first = AwaitLeader();
        cluster.Network.IsolateNode(first);
        var second = AwaitLeader();
        Require(second != first, $"{first} leads although it is isolated");

        var term = cluster.GetState(second).CurrentTerm;
        cluster.Network.ReconnectNode(first);
        var third = AwaitLeader();
        if (cluster.Network.Faults == NetworkFaults.None)
            Require(third == second && cluster.GetState(third).CurrentTerm == term,
                $"{second} lost its leadership when {first} was reconnected");

        var other = ChooseOtherNode(third);
        cluster.Network.IsolateNode(third);
        cluster.Network.IsolateNode(other);
        cluster.RunFor(QuietPeriod);
        Require(cluster.NodesInLeaderRole.Count == 0, $"{string.Join(' ', cluster.NodesInLeaderRole)} leads without a quorum");

        var connected = cluster.Nodes.Find(node => node != third && node != other).IfNone(other);
        cluster.Network.ReconnectNode(other);
        AwaitLeader(Seq(other, connected), LeaderPollInterval);

        cluster.Network.ReconnectNode(third);
        AwaitLeader();
    }

    private void CheckRepeatedElections(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            var end = cluster.Now + RoundDuration;
            var isolated = ChooseThree(toSeq(cluster.Nodes));
            isolated.Iter(cluster.Network.IsolateNode);
            AwaitLeader(toSeq(cluster.Nodes).Filter(node => !isolated.Contains(node)).Strict(), ShortLeaderPollInterval);

            cluster.Network.HealAll();
            if (cluster.Now < end) cluster.RunFor(end - cluster.Now);
            AwaitLeader(toSeq(cluster.Nodes), ShortLeaderPollInterval);
        }
    }

    private NodeId AwaitLeader() => AwaitLeader(toSeq(cluster.Nodes).Filter(IsConnected).Strict(), LeaderPollInterval);

    /// <summary>Waits for a leader among connected nodes, for at most 5 s. Of several leaders it returns the latest.</summary>
    private NodeId AwaitLeader(Seq<NodeId> connected, TimeSpan pollInterval)
    {
        for (var end = cluster.Now + TimeSpan.FromSeconds(5); cluster.Now < end;)
        {
            cluster.RunFor(pollInterval);
            var leaders = connected.Filter(node => cluster.GetState(node).Role is Role.Leader).Strict();
            var latest = leaders.OrderByDescending(node => cluster.GetState(node).CurrentTerm).ToSeq().HeadOrNone();
            if (latest.Case is NodeId leader) return leader;
        }

        throw new LabFailureException($"no leader among {string.Join(' ', connected)} at {cluster.Now}");
    }

    private Term GetAgreedTerm()
    {
        var terms = toSeq(cluster.Nodes).Map(node => cluster.GetState(node).CurrentTerm).Distinct().ToSeq();
        Require(terms.Count == 1 || cluster.Network.Faults != NetworkFaults.None,
            $"nodes disagree on the term: {string.Join(' ', terms)}");
        return terms.Max();
    }

    private bool IsConnected(NodeId node) => !cluster.Network.IsIsolated(node);

    private NodeId ChooseOtherNode(NodeId node)
    {
        var others = toSeq(cluster.Nodes).Filter(other => other != node).Strict();
        return others[random.NextInt(others.Count)];
    }

    private Seq<NodeId> ChooseThree(Seq<NodeId> nodes)
    {
        var remaining = nodes;
        while (remaining.Count > nodes.Count - 3)
        {
            var chosen = remaining[random.NextInt(remaining.Count)];
            remaining = remaining.Filter(node => node != chosen).Strict();
        }

        return nodes.Filter(node => !remaining.Contains(node)).Strict();
    }

    private static void Require(bool holds, string failure)
    {
        if (!holds) throw new LabFailureException(failure);
    }

    private sealed class LabFailureException(string message) : Exception(message);
}
