using System.Linq;

namespace RxRaft.Tool;

public sealed class StatusTextTests
{
    [Fact]
    public void Status_names_each_node_without_a_snapshot_at_the_active_level()
    {
        RaftMemberStatus[] members = [CreateMember(1, snapshotLevel: 2), CreateMember(2, snapshotLevel: 1)];

        var lines = StatusText.Format(new("flags", Leader: 1, Term: 1, FeatureLevel: 2, LibraryLevel: 1, members[0].Node!, members));

        Assert.Equal(["S2 has no snapshot at feature level 2 yet: do not raise MinFeatureLevel."], lines.Skip(4));
    }

    private static RaftMemberStatus CreateMember(ulong id, int snapshotLevel) => new(id, null, IsVoter: true, 0, 0, new()
    {
        Id = id,
        Role = "follower",
        CanVote = true,
        ClusterIdentity = "",
        DiskId = "",
        LastTerm = 1,
        LastIndex = 1,
        CommitIndex = 1,
        AppliedIndex = 1,
        LogEntries = 0,
        LogBytes = 0,
        SnapshotIndex = 1,
        SnapshotBytes = 1,
        SnapshotFeatureLevel = snapshotLevel,
        DiskLatencySeconds = 0,
        MaxFeatureLevel = 2,
        Version = "",
        ApplicationVersion = "",
        Alarms = [],
    });
}
