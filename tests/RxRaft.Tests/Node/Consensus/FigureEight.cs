using System.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>The five servers of §3.6.2, Figure 3.7 (Figure 8 of the paper), and the steps (a) to (e) of the figure.</summary>
/// <remarks>
/// The entry of each term is the leader's no-op. An append carries one entry, and the next one waits for its reply. In (c) S2 is
/// a follower of S1 and still does not receive the entry of term 4: its state machine applies nothing, so its backlog is full.
/// </remarks>
internal sealed class FigureEight : IDisposable
{
    public static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3), S4 = new(4), S5 = new(5);

    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Func<NodeState, Input, Transition> step;
    private bool isApplyPausedOnS2 = true;

    /// <summary>Runs the cluster to the state before (a): all servers have committed the entry of term 1.</summary>
    /// <param name="seed">The seed of the cluster.</param>
    /// <param name="step">The algorithm.</param>
    public FigureEight(ulong seed, Func<NodeState, Input, Transition> step)
    {
        this.step = step;
        Cluster = new SimulatedCluster(SimulatedClusterOptions.Create(5, seed).WithStateMachine(KeyValueStateMachine.Instance) with
        {
            Step = Step,
            Network = NetworkFaults.None with { MinLatency = Latency, MaxLatency = Latency },
            Protocol = ProtocolOptions.Paper with
            {
                HoldUpgrades = true,        // at the first library level, the first entry is a no-op like the others
                Limits = new() { MaxAppendBytes = 1, MaxInflightAppends = 1, MaxBacklogBytes = GetSize(entries: 2) - 1 },
            },
        }, new TestScheduler());
        Cluster.Start();
        Elect(S1, S2, S3, S4, S5);
        RunUntil(() => Cluster.Nodes.ForAll(node => Cluster.GetState(node).CommitIndex == new LogIndex(1)), "the first entry is committed");
    }

    public SimulatedCluster Cluster { get; }

    public void Dispose() => Cluster.Dispose();

    /// <summary>(a) S1 is leader and partially replicates the log entry at index 2.</summary>
    public void RunStepA()
    {
        Cluster.PowerOff(S1);
        Cluster.Restart(S1);
        Elect(S1, S2, S3);
        ConnectOnly(S1, S2);                                                // the append to S3 is lost
        RunUntil(() => GetMatchIndex(S1, S2) == new LogIndex(2), "S2 has the entry");
    }

    /// <summary>(b) S1 crashes; S5 is elected leader with votes from S3, S4 and itself, and accepts a different entry at index 2.</summary>
    public void RunStepB()
    {
        Cluster.PowerOff(S1);
        Elect(S5, S3, S4);
        ConnectOnly(S5);
        RunUntil(() => Cluster.GetDurableState(S5).Log.LastIndex == new LogIndex(2), "S5 has the entry");
    }

    /// <summary>(c) S5 crashes; S1 restarts, is elected leader, and continues replication.</summary>
    public void RunStepC()
    {
        Cluster.PowerOff(S5);
        Cluster.Restart(S1);
        Elect(S1, S2, S3);
        RunUntil(
            () => GetMatchIndex(S1, S2) == new LogIndex(2) && GetMatchIndex(S1, S3) == new LogIndex(2),
            "S1 has replicated the entry to a majority");
        ConnectOnly(S1);                                                    // the append of the next entry to S3 is lost
        isApplyPausedOnS2 = false;
    }

    /// <summary>(d) S1 crashes; S5 is elected leader with votes from S2, S3 and S4, and overwrites the entry with its own.</summary>
    public void RunStepD()
    {
        Cluster.PowerOff(S1);
        Cluster.Restart(S5);
        Elect(S5, S2, S3, S4);
        RunUntil(() => Cluster.GetState(S5).CommitIndex == new LogIndex(3), "S5 replicates its log");
        Cluster.Restart(S1);
        Cluster.Network.HealAll();
        RunUntil(() => Logs.Distinct().Count() == 1, "all servers have the same log");
    }

    /// <summary>(e) S1 replicates an entry from its current term on a majority of the servers before crashing.</summary>
    public void RunStepE()
    {
        ConnectOnly(S1, S2, S3);
        RunUntil(() => Cluster.GetState(S1).CommitIndex == new LogIndex(3), "S1 commits its own entry");
    }

    /// <summary>After (e): S1 crashes, and S5 requests votes from the other servers for 3 s.</summary>
    public void CampaignWithS5()
    {
        Cluster.PowerOff(S1);
        Cluster.Restart(S5);
        ConnectOnly(S5, S2, S3, S4);
        Cluster.RunFor(TimeSpan.FromSeconds(3));
    }

    /// <summary>The durable logs as in the figure: for each server, the terms of its entries.</summary>
    public string[] Logs => [.. toSeq(Cluster.Nodes).Map(node =>
        string.Join(' ', Cluster.GetDurableState(node).Log.EntriesAfter(LogIndex.Zero).Map(entry => entry.Term.Value)))];

    /// <summary>The only leader, and its term.</summary>
    public (NodeId Leader, ulong Term) Leader =>
        (Cluster.NodesInLeaderRole.Single(), Cluster.GetState(Cluster.NodesInLeaderRole.Single()).CurrentTerm.Value);

    /// <summary>The highest commit index of all running servers.</summary>
    public ulong CommitIndex => Cluster.RunningNodes.Max(node => Cluster.GetState(node).CommitIndex.Value);

    private static long GetSize(int entries) => entries * (long)new LogEntry(LogPosition.Zero, Payload.Noop.Instance).Size;

    private Transition Step(NodeState state, Input input) =>
        state.Self != S2 ? step(state, input)
        : !isApplyPausedOnS2 ? step(Raft.Step(state, new Input.Applied(state.CommitIndex) { At = input.At }).State, input)
        : input is Input.Applied ? state.ToTransition()
        : step(state, input);

    /// <summary>Makes one server the leader: no other can reach a majority.</summary>
    private void Elect(NodeId candidate, params NodeId[] voters)
    {
        ConnectOnly(candidate, voters);
        RunUntil(() => Cluster.GetState(candidate).Role is Role.Leader, $"{candidate} becomes leader");
    }

    /// <summary>Connects one server with some others, and cuts all other links.</summary>
    private void ConnectOnly(NodeId server, params NodeId[] others)
    {
        foreach (var from in Cluster.Nodes)
            foreach (var to in Cluster.Nodes)
                if ((from == server && others.Contains(to)) || (to == server && others.Contains(from))) Cluster.Network.HealLink(from, to);
                else Cluster.Network.BlockLink(from, to);
    }

    private LogIndex GetMatchIndex(NodeId leader, NodeId follower) =>
        Cluster.GetState(leader).Role is Role.Leader role ? role.Followers[follower].MatchIndex : LogIndex.Zero;

    private void RunUntil(Func<bool> condition, string description) =>
        Assert.True(Cluster.TryRunUntil(_ => condition(), Timeout), $"did not happen: {description}, seed {Cluster.Seed}");
}
