using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>Disks that are short of space: commands are rejected, everything else continues, and no node halts.</summary>
public class SpaceShortageTests
{
    private static readonly InstallSnapshot WholeSnapshot = new(T(3), R(2), new Snapshot(At(3, 9), ClusterOf(3), 4), 0, new byte[4]);
    private static readonly Input Stored = new Input.SnapshotChunkEnded(IsStored: true, IsAwaited: true);

    private readonly TestCluster cluster = new(Given.SettingsWith(new() { MaxInflightAppends = 2 }), S1, S2, S3);
    private readonly NodeId leader;
    private readonly NodeId[] followers;

    public SpaceShortageTests()
    {
        leader = cluster.ElectLeader();
        followers = [.. ClusterOf(3).MemberSet.Remove(leader)];
    }

    private static NodeState StoringSnapshot =>
        Given.FollowerOf(S2).Process(new Input.DiskSpaceChanged(DiskSpace.Sufficient)).State.Receive(S2, WholeSnapshot).State;

    [Fact]
    public void Only_essential_commands_pass_while_the_reserve_is_in_use()
    {
        SetSpace(DiskSpace.Low, S1, S2, S3);

        cluster.ProposeCommands(1);

        Assert.Equal("b", cluster.GetReplicatedState(leader).State);
        foreach (var node in new[] { leader, followers[0] })
        {
            Assert.Null(SpaceShortage.FindRefusal(cluster[node], isEssential: true));
            Assert.Equal(RejectionCause.LowDiskSpace, SpaceShortage.FindRefusal(cluster[node], isEssential: false)?.Cause);
        }
    }

    [Fact]
    public void Leader_without_a_reserve_rejects_commands_until_there_is_space_again()
    {
        SetSpace(DiskSpace.Critical, S1, S2, S3);
        cluster.ProposeCommands(1);
        Assert.Equal(AlarmKind.LowDiskSpace, Assert.Single(cluster[leader].Alarms).Kind);

        SetSpace(DiskSpace.Sufficient, S1, S2, S3);
        cluster.ProposeCommands(1);

        AssertOneRejection("S1 S2 S3;");
        Assert.Equal("c", cluster.GetReplicatedState(leader).State);
        Assert.Empty(cluster[leader].Alarms);
    }

    [Fact]
    public void Follower_rejects_commands_itself_while_its_leader_does()
    {
        SetSpace(DiskSpace.Critical, S1, S2, S3);

        cluster.Process(followers[0], new Input.Propose(Seq1(ClientScenario.CreateProposal(1))));

        AssertOneRejection($"the leader {leader}");
    }

    [Fact]
    public void Forwarded_command_is_not_reported_as_rejected_because_a_copy_may_succeed()
    {
        var low = ClientScenario.CreateLeader().Process(new Input.DiskSpaceChanged(DiskSpace.Critical)).State;

        var after = low.Receive(S2, new Forward(T(4), Seq1(ClientScenario.CreateProposal(1))));

        Assert.IsType<RequestOutcome.Unknown>(after.Reply<ForwardReply>().Outcome);
    }

    [Fact]
    public void Commands_are_rejected_while_no_quorum_has_space()
    {
        SetSpace(DiskSpace.Critical, followers);
        cluster.ProposeCommands(1);
        SetSpace(DiskSpace.Sufficient, followers[0]);
        cluster.ProposeCommands(1);

        AssertOneRejection($"{followers[0]} {followers[1]};");
        Assert.Equal("c", cluster.GetReplicatedState(leader).State);
    }

    [Fact]
    public void Rejection_does_not_name_a_learner_because_no_command_needs_its_space()
    {
        var sent = ClientScenario.CreateLeader(cluster: new ClusterConfiguration.Simple(NodeSet.Of(S1, S2), NodeSet.Of(S3)))
            .TickAtDeadline().State;
        var reply = Messages.AppendSucceeded(sent) with { Shortage = Shortage.Disk };

        var rejection = SpaceShortage.FindRefusal(sent.Receive(S2, reply).State.Receive(S3, reply).State, isEssential: false);

        Assert.StartsWith("too little disk space at S2;", rejection?.Reason);
    }

    [Fact]
    public void Space_of_a_follower_that_is_down_does_not_count_for_long()
    {
        SetSpace(DiskSpace.Critical, followers[0]);
        cluster.Stop(followers[1]);

        for (var i = 0; i < 3; i++)
        {
            cluster.ProposeCommands(1);
            cluster.Run(10);
        }

        AssertOneRejection($"{followers[0]};");
    }

    [Fact]
    public void Follower_with_a_full_disk_stores_no_commands_and_catches_up_later()
    {
        SetSpace(DiskSpace.Exhausted, followers[0]);
        cluster.ProposeCommands(3);
        cluster.Run(100);
        cluster.SentMessages.Clear();
        cluster.Run(200);
        Assert.Equal(Index(1), cluster[followers[0]].LastLog.Index);
        Assert.DoesNotContain(cluster.SentMessages, sent => sent.Message is AppendEntries { Entries.IsEmpty: false });

        SetSpace(DiskSpace.Sufficient, followers[0]);

        Assert.Equal("bcd", cluster.GetReplicatedState(followers[0]).State);
    }

    [Fact]
    public void Elections_reads_and_membership_changes_work_with_full_disks()
    {
        cluster.ProposeCommands(1);
        cluster.Run(100);
        SetSpace(DiskSpace.Exhausted, S1, S2, S3);
        cluster.Stop(leader);

        cluster.Process(cluster.ElectLeader(), new Input.Read(Seq1(Samples.Request(7))));
        cluster.Process(cluster.Leader, new Input.ChangeMembership(Samples.Request(90), new MembershipChange.Remove(leader)));

        Assert.Equal("b", Assert.Single(cluster.ServedReads).State);
        Assert.IsType<RequestOutcome.Done>(Assert.Single(cluster.Answers).Outcome);
    }

    [Fact]
    public void Shortage_starts_one_snapshot_to_free_the_log()
    {
        SetSpace(DiskSpace.Low, followers[0]);
        cluster.ProposeCommands(3);
        cluster.Run(100);

        Assert.Equal(followers[0], Assert.Single(cluster.Reasons, each => each.Reason is Reason.LogCompacted).Node);
    }

    [Fact]
    public void Snapshot_that_may_not_fit_is_installed_only_when_it_is_stored()
    {
        var after = StoringSnapshot.Process(Stored);

        Assert.Equal((Index(0), Index(9)), (StoringSnapshot.CommitIndex, after.State.CommitIndex));
        Assert.True(after.Reply<InstallSnapshotReply>().Installed);
    }

    [Fact]
    public void Snapshot_that_does_not_fit_is_requested_again_after_a_backoff()
    {
        var dropped = StoringSnapshot.Process(new Input.SnapshotChunkEnded(IsStored: false, IsAwaited: true)).State;

        var early = dropped.Receive(S2, WholeSnapshot, afterMs: 899);
        var installed = early.State.Receive(S2, WholeSnapshot).State.Process(Stored).State;

        Assert.Equal(AlarmKind.IncomingSnapshotDropped, Assert.Single(dropped.Alarms).Kind);
        Assert.Equal(0, early.Reply<InstallSnapshotReply>().ReceivedBytes);
        Assert.Equal((Index(9), 0), (installed.CommitIndex, installed.Alarms.Count));
    }

    [Fact]
    public void Result_for_the_snapshot_of_an_earlier_leader_installs_nothing()
    {
        var next = StoringSnapshot.Receive(S3, WholeSnapshot with { Term = T(4) });

        Assert.Empty(next.Effects.OfType<Effect.WriteSnapshotChunk>());
        Assert.Equal(Index(0), next.State.Process(Stored).State.CommitIndex);
    }

    [Fact]
    public void Leader_whose_snapshots_fail_rejects_commands_when_its_log_has_no_reserve()
    {
        var settings = Given.Settings with { Snapshots = new() { MaxLogBytes = 1_000 } };
        var failing = ClientScenario.CreateLeader(cluster: ClusterOf(1), settings: settings)
            .RaiseAlarm(AlarmKind.SnapshotFailed, "a problem").State;

        var full = failing.Propose(1_000).State.Propose(500);

        Assert.Empty(full.Answers());
        Assert.Equal(RejectionCause.LogFull, full.State.Propose(1).Answer<RequestOutcome.Rejected>().Cause);
    }

    private void SetSpace(DiskSpace space, params NodeId[] nodes)
    {
        foreach (var node in nodes) cluster.Process(node, new Input.DiskSpaceChanged(space));
        cluster.Run(120);
    }

    private void AssertOneRejection(string nodes) => Assert.Contains(
        $"too little disk space at {nodes}", Assert.IsType<RequestOutcome.Rejected>(Assert.Single(cluster.Answers).Outcome).Reason);
}
