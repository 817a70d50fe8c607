using System.Linq;
using System.Reactive.Linq;

namespace RxRaft.Tests;

public sealed class DuplicateCommandTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The network delivers a forwarded command twice. The snapshot that its node installs contains the first copy, but no longer
    /// the session of the node (§6.3).
    /// </summary>
    [Fact]
    public void Duplicate_of_a_command_is_not_applied_after_its_session_expired()
    {
        using var store = KeyValueCluster.StartWithLeader(SimulatedClusterOptions.Create(3, seed: 1) with { Protocol = Settings });
        var (leader, followers) = (store.Leader, toSeq(store.Cluster.Nodes).Filter(node => node != store.Leader).Strict());
        var (client, other) = (followers[0], followers[1]);
        var lastForward = Option<RaftMessage>.None;
        store.Cluster.Events.OfType<SimulationEvent.Sent>()
            .Where(sent => sent.From == client && sent.Message is RaftMessage.Forward).Subscribe(sent => lastForward = sent.Message);
        store.Cluster.Await(store.Append(client, "k", "0"));
        store.RunForMilliseconds(500);                                      // until the leader keeps no entries for the client

        store.Cluster.Network.BlockLink(leader, client);
        var request = store.Append(client, "k", "1");
        store.RunForMilliseconds(20);
        store.Cluster.Await(store.Append(other, "k", "2"));                       // its session replaces that of the client
        store.Cluster.Network.HealLink(leader, client);
        store.ExpectWithin(
            cluster => cluster.GetState(client).Snapshot.LastIncluded.Index == cluster.GetState(leader).CommitIndex, Second, "snapshot");
        store.Cluster.Network.CreateTransport(client).Send(leader, lastForward.Single());
        var failure = Assert.Throws<RaftRequestException>(() => store.Cluster.Await(request, TimeSpan.FromSeconds(10)));

        Assert.Equal(RequestFailure.Unknown, failure.Failure);
        Assert.Equal("012", store.Cluster.Await(store.Get(leader, "k")));
    }

    /// <summary>One session, a snapshot after every entry, and long election timeouts.</summary>
    private static ProtocolOptions Settings => ProtocolOptions.Paper with
    {
        MinElectionTimeout = TimeSpan.FromSeconds(2),
        MaxElectionTimeout = TimeSpan.FromSeconds(3),
        Limits = new() { MaxSessions = 1 },
        Snapshots = new() { Entries = 1, TrailingEntries = 0, CatchUpGracePeriod = Second / 10 },
    };
}
