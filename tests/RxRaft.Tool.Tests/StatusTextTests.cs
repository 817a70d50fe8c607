using System.Linq;

namespace RxRaft.Tool;

public sealed class StatusTextTests
{
    [Fact]
    public void Status_names_each_node_without_a_snapshot_at_the_active_level()
    {
        MemberStatus[] members = [CreateMember(1, snapshotLevel: 2), CreateMember(2, snapshotLevel: 1)];

        var lines = StatusText.Format(new()
        {
            Cluster = "flags",
            Leader = 1,
            Term = 1,
            FeatureLevel = 2,
            LibraryLevel = 1,
            Node = members[0].Node!,
            Members = members,
        });

        Assert.Equal(["S2 has no snapshot at feature level 2 yet: do not raise MinFeatureLevel."], lines.Skip(4));
    }

    [Fact]
    public void Slow_voters_are_neither_unreachable_nor_a_lost_quorum()
    {
        var own = CreateMember(1, snapshotLevel: 1);
        MemberStatus[] members = [own, own with { Id = 2, Node = null, IsSlow = true }, own with { Id = 3, Node = null }];

        var text = string.Join('\n', StatusText.Format(new()
        {
            Cluster = "flags",
            Leader = null,
            Term = 1,
            FeatureLevel = 1,
            LibraryLevel = 1,
            Node = own.Node!,
            Members = members,
        }));

        Assert.Matches("S2 +- +slow .*\nS3 +- +unreachable .*\nS2: runs, but is too slow.*\nS3: does not answer S1$", text);
    }

    [Theory]
    [InlineData("0.2.0+other", null)]
    [InlineData("0.1.0", "RxRaft 0.2.0 runs at S1, and RxRaft 0.1.0 runs at S2. Deploy the same release to all members, and try again")]
    public void Members_with_different_releases_are_named(string second, string? expected)
    {
        MemberStatus[] members = [CreateWithVersion(1, "0.2.0+abc"), CreateWithVersion(2, second)];

        var text = StatusText.DescribeMixedReleases(new()
        {
            Cluster = "flags",
            Leader = 2,
            Term = 1,
            FeatureLevel = 1,
            LibraryLevel = 1,
            Node = members[0].Node!,
            Members = members,
        });

        Assert.Equal(expected, text);

        static MemberStatus CreateWithVersion(ulong id, string version)
        {
            var member = CreateMember(id, snapshotLevel: 1);
            return member with { Node = member.Node! with { Version = version } };
        }
    }

    private static MemberStatus CreateMember(ulong id, int snapshotLevel) => new()
    {
        Id = id,
        IsVoter = true,
        Lag = 0,
        LastContactSeconds = 0,
        Node = new()
        {
            Id = id,
            Role = "follower",
            CanVote = true,
            ClusterIdentity = new(1),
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
        },
    };
}
