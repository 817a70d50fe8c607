using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§5.1: snapshot installation in a simulated cluster, with lost messages and crashes.</summary>
public class SnapshotInstallationClusterTests
{
    private static readonly ProtocolOptions SmallSnapshots = Given.Settings with
    {
        Limits = new() { SnapshotChunkBytes = 16, MaxInflightChunks = 2 },
        Snapshots = new() { Entries = 8, TrailingEntries = 0 },
    };

    [Fact]
    public void Leader_with_empty_log_can_add_a_member()
    {
        var cluster = new TestCluster(SmallSnapshots, S1, S2, S3);
        var leader = cluster.ElectLeader();
        for (var written = 0; cluster[leader].Log.Base != cluster[leader].LastLog; written++)
            if (written < 100) cluster.ProposeCommands(1); else Assert.Fail("the log never becomes empty");

        cluster.StartBlank(S4);
        cluster.Process(leader, new Input.ChangeMembership(Samples.Request(90), new MembershipChange.Add(S4)));
        cluster.Run(500);

        Assert.Equal(new RequestOutcome.Done(), Assert.Single(cluster.Answers).Outcome);
        Assert.True(cluster[S4].IsVoter);
        Assert.Equal(cluster.GetReplicatedState(leader), cluster.GetReplicatedState(S4));
    }

    [Fact]
    public void Replication_continues_after_installation_without_another_snapshot()
    {
        var (cluster, leader, lagging) = CreateClusterWithLaggingFollower(missingEntries: 30);

        cluster.Run(200);
        cluster.ProposeCommands(7);                                       // not enough for the next snapshot
        cluster.Run(200);

        Assert.Single(cluster.Reasons, entry => entry.Reason is Reason.SnapshotInstalled);
        Assert.Single(cluster.Reasons, entry => entry.Node == leader && entry.Reason is Reason.SnapshotNeeded);
        Assert.Equal(cluster.GetReplicatedState(leader), cluster.GetReplicatedState(lagging));
    }

    [Fact]
    public void Installation_completes_despite_lost_messages()
    {
        for (var seed = 1ul; seed <= 10; seed++)
        {
            var (cluster, leader, lagging) = CreateClusterWithLaggingFollower(missingEntries: 60);
            var random = new Randomness(seed);
            cluster.IsLost = (_, _, message) =>
            {
                (var drawn, random) = random.NextBelow(3);
                return drawn == 0 && message is InstallSnapshot or InstallSnapshotReply;
            };

            cluster.Run(3_000);

            Assert.True(cluster.GetReplicatedState(leader).Equals(cluster.GetReplicatedState(lagging)), $"seed {seed}");
        }
    }

    [Fact]
    public void Installation_recovers_from_crash_of_follower_at_any_point()
    {
        var crashPoints = 0;
        for (var installed = false; !installed; crashPoints++)
        {
            var (cluster, leader, lagging) = CreateClusterWithLaggingFollower(missingEntries: 30);
            cluster.CrashPoint = (lagging, crashPoints);

            cluster.Run(100);
            installed = cluster.CrashPoint is not null;              // the installation was complete before the crash point
            cluster.CrashPoint = null;
            cluster.Run(1_000);

            Assert.Equal(cluster.GetReplicatedState(leader), cluster.GetReplicatedState(lagging));
            Assert.Equal(cluster[leader].CommitIndex, cluster[lagging].CommitIndex);
        }

        Assert.InRange(crashPoints, 10, 1_000);
    }

    [Fact]
    public void Installation_recovers_from_crash_of_leader_at_any_point()
    {
        var crashPoints = 0;
        for (var installed = false; !installed; crashPoints++)
        {
            var (cluster, leader, lagging) = CreateClusterWithLaggingFollower(missingEntries: 30);
            cluster.CrashPoint = (leader, crashPoints);

            cluster.Run(150);
            installed = cluster.CrashPoint is not null;
            cluster.CrashPoint = null;
            cluster.Run(2_000);

            Assert.Equal(cluster.GetReplicatedState(cluster.Leader), cluster.GetReplicatedState(lagging));
            Assert.Equal("bcdefghijklmnopqrstuvwxyzabcde", cluster.GetReplicatedState(lagging).State);
        }

        Assert.InRange(crashPoints, 10, 1_000);
    }

    [Fact]
    public void Leader_stays_in_its_term_during_long_installation()
    {
        var (cluster, leader, lagging) = CreateClusterWithLaggingFollower(missingEntries: 300);
        var term = cluster[leader].CurrentTerm;
        cluster.Stop(new[] { S1, S2, S3 }.Single(node => node != leader && node != lagging));    // the quorum needs the lagging follower

        var chunks = 0;
        cluster.IsLost = (_, _, message) => message is InstallSnapshot && ++chunks % 5 != 0;      // each chunk takes many heartbeats
        cluster.Run(3_000);

        Assert.InRange(chunks, 30, 1_000);
        Assert.IsType<FollowerProgress.Install>(cluster[leader].GetProgress(lagging));
        Assert.Equal((leader, term), (cluster.Leader, cluster[leader].CurrentTerm));

        cluster.IsLost = (_, _, _) => false;
        cluster.ProposeCommands(1);
        cluster.Run(200);
        Assert.Equal(cluster.GetReplicatedState(leader), cluster.GetReplicatedState(lagging));
    }

    /// <summary>A cluster of three, in which one follower was down while entries were written, and has just restarted.</summary>
    private static (TestCluster Cluster, NodeId Leader, NodeId Lagging) CreateClusterWithLaggingFollower(int missingEntries)
    {
        var cluster = new TestCluster(SmallSnapshots, S1, S2, S3);
        var leader = cluster.ElectLeader();
        var lagging = leader == S3 ? S2 : S3;
        cluster.Stop(lagging);
        cluster.ProposeCommands(missingEntries);
        cluster.Restart(lagging);
        return (cluster, leader, lagging);
    }
}
