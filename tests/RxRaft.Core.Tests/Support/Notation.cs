using System.Linq;

namespace RxRaft.Tests;

/// <summary>Short names in the notation of the Raft paper, used in all tests. The node under test is S1.</summary>
internal static class Notation
{
    public static readonly NodeId S1 = new(1);
    public static readonly NodeId S2 = new(2);
    public static readonly NodeId S3 = new(3);
    public static readonly NodeId S4 = new(4);
    public static readonly NodeId S5 = new(5);
    public static readonly NodeId S9 = new(9);      // never a member

    public static Term T(ulong term) => new(term);

    public static Round R(ulong round) => new(round);

    public static LogIndex Index(ulong index) => new(index);

    public static LogPosition At(ulong term, ulong index) => new(T(term), Index(index));

    public static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    /// <summary>The time this long after the start of the node.</summary>
    public static MonotonicTime Time(double milliseconds) => new(Ms(milliseconds));

    /// <summary>Voters S1 to Sn.</summary>
    public static ClusterConfiguration ClusterOf(int size) =>
        Founded(ClusterConfiguration.Of([.. Enumerable.Range(1, size).Select(id => (ulong)id)]));

    /// <summary>Voters S1 to Sn, and learners.</summary>
    public static ClusterConfiguration WithLearners(int voters, params NodeId[] learners) =>
        Founded(new ClusterConfiguration.Simple(ClusterOf(voters).MemberSet, NodeSet.From(learners)));

    /// <summary>Voters S2 and S3, and learner S1.</summary>
    public static readonly ClusterConfiguration S1AsLearner =
        Founded(new ClusterConfiguration.Simple(NodeSet.Of(S2, S3), NodeSet.Of(S1)));

    public static ClusterConfiguration Joint(NodeId[] old, NodeId[] @new) =>
        Founded(new ClusterConfiguration.Joint(NodeSet.From(old), NodeSet.From(@new), NodeSet.Empty));

    /// <summary>These members with the metadata of the cluster, as in a log.</summary>
    public static ClusterConfiguration Founded(ClusterConfiguration members) => FoundedCluster.AddMetadata(members, Given.Settings);
}
