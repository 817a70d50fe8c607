using System.Linq;
using System.Threading.Tasks;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting;

/// <summary>The recipes of the manual for adding, moving and replacing nodes, over TCP. Old nodes keep their first Peers.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class AddressRecipeTests : IAsyncDisposable
{
    // Each start names its own peers.
    private readonly DurableHosts hosts = new(snapshotEntries: 10, count: 0)
    {
        Options = { ["MinElectionTimeout"] = "00:00:00.3", ["HeartbeatInterval"] = "00:00:00.03" },
    };
    private readonly Map<Ascending<NodeId>, NodeId, string> first =
        NodeMap.Of((S1, CreateAddress()), (S2, CreateAddress()), (S3, CreateAddress()));
    private readonly string address = CreateAddress();

    [Fact]
    public async Task Blank_node_joins_and_restarted_nodes_know_it_from_their_snapshots()
    {
        await StartAll(first);
        await Start(S4, first.Add(S4, address));
        await WaitForVoters(first.Add(S4, address));
        var added = hosts[S1].Node.State.Log.ConfigurationIndex;
        while (Seq(S1, S2, S4).Exists(id => hosts[id].Node.State.Log.Base.Index < added)) await WriteAtEveryNode();

        await hosts.Stop(S1, S2, S3, S4);
        await Start(S1, first);
        await Start(S2, first);
        await Start(S4, NodeMap.Of((S4, address)));

        await WriteAtEveryNode();
    }

    [Fact]
    public async Task Node_that_was_down_follows_a_leader_that_was_added_meanwhile()
    {
        await StartAll(first);
        await hosts.Stop(S3);
        await StartAndAdd(S4);
        await hosts.RequestAtLeader(leader => leader.Operators.TryTransferLeadership(S4));

        await Start(S3, first);

        await WaitForVoters(first.Add(S4, address));
    }

    [Fact]
    public async Task Moved_node_is_followed_without_a_leader_and_after_restarts()
    {
        await StartAll(first);
        await hosts.Stop(S2, S3);

        await Start(S3, first.SetItem(S3, address));
        await WaitForVoters(first.SetItem(S3, address));

        await hosts.Stop(S1);
        await Start(S1, first);
        await Start(S2, first);
        await WriteAtEveryNode();
    }

    [Fact]
    public async Task All_nodes_move_at_once_also_to_the_addresses_of_each_other()
    {
        await StartAll(first);
        await hosts.Stop(S1, S2, S3);
        var moved = NodeMap.Of((S1, first[S2]), (S2, first[S1]), (S3, address));

        await StartAll(moved);

        await WaitForVoters(moved);
    }

    [Fact]
    public async Task Mistyped_own_address_does_not_cost_the_quorum()
    {
        var pair = first.Remove(S3);
        await StartAll(pair);
        await hosts.Stop(S2);
        await Start(S2, pair.SetItem(S2, address), $"Listen={pair[S2]}");
        await WaitForVoters(pair.SetItem(S2, address));

        await hosts.Stop(S1);
        await Start(S1, pair.Remove(S2));

        await WriteAtEveryNode();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Dead_node_is_replaced_at_another_address(ulong newId)
    {
        await StartAll(first);
        await hosts.Wipe(S3);

        await hosts.RequestAtLeader(leader => leader.Operators.TryRemoveMember(S3));
        await StartAndAdd(new(newId));

        await WaitForVoters(first.Remove(S3).Add(new(newId), address));
        await hosts.Stop(S1, S2);
        await Start(S1, first);
        await WriteAtEveryNode();
    }

    [Fact]
    public async Task Removed_node_learns_of_its_removal_and_can_be_added_again()
    {
        await StartAll(first);
        await hosts.RequestAtLeader(leader => leader.Operators.TryTransferLeadership(S1));

        await hosts.RequestAtLeader(leader => leader.Operators.TryRemoveMember(S3));
        await WaitUntil(() => hosts[S3].Node.State is var state
            && (state.Alarms.Exists(alarm => alarm.Kind == AlarmKind.IdentityRejected) || !state.IsVoter));
        await hosts.RequestAtLeader(leader => leader.Operators.TryAddMember(S3));

        await WaitForVoters(first);
    }

    [Theory]
    [InlineData("kv-3", "the address of S4 is 'kv-3': it must be a host or an IP address, a colon and a port")]
    [InlineData("", "the address of S4 is '': it must be a host or an IP address, a colon and a port")]
    [InlineData("0.0.0.0:1", "the address of S4 is '0.0.0.0:1': it must name one host, not all interfaces")]
    [InlineData(null, "the transport does not know S4: give an address")]
    public async Task Unusable_address_is_rejected(string? given, string expected)
    {
        await Start(S1, first);

        var outcome = await hosts[S1].Node.Operators.TryChangeMembership(new MembershipChange.Add(S4) { Address = given });

        Assert.Equal(new RequestOutcome.Rejected(RejectionCause.InvalidRequest, expected), outcome);
    }

    public ValueTask DisposeAsync() => hosts.DisposeAsync();

    private static string CreateAddress() => $"{FreePorts.GetEndPoint()}";

    /// <summary>Starts a node that listens at its own entry in its peers, unless an option says otherwise.</summary>
    private async Task Start(NodeId id, Map<Ascending<NodeId>, NodeId, string> peers, params string[] options) =>
        await hosts.Start(id, [$"Listen={peers[id]}", .. peers.Keys.Select(peer => $"Peers:{peer.Value}={peers[peer]}"), .. options]);

    private async Task StartAll(Map<Ascending<NodeId>, NodeId, string> peers)
    {
        foreach (var id in peers.Keys) await Start(id, peers);
        await WriteAtEveryNode();
    }

    /// <summary>Shows that each running node and the leader reach each other.</summary>
    private async Task WriteAtEveryNode() => await Task.WhenAll(hosts.Nodes.Select(id => hosts[id].ProposeAsync("x"))).WaitAsync(MaxWait);

    /// <summary>Waits until all running nodes have committed exactly these voters and addresses.</summary>
    private Task WaitForVoters(Map<Ascending<NodeId>, NodeId, string> expected) =>
        WaitUntil(() => hosts.Nodes.Select(id => hosts[id].Node.State).All(state =>
            state.Log.ConfigurationIndex <= state.CommitIndex && state.Configuration == ClusterConfiguration.OfNodes(toSeq(expected.Keys))
            && state.Configuration.Metadata.Addresses.Values.SequenceEqual(expected.Values)));

    private async Task StartAndAdd(NodeId id)
    {
        await Start(id, NodeMap.Of((id, address)), "Join=true");
        await hosts.RequestAtLeader(leader => leader.Operators.TryChangeMembership(new MembershipChange.Add(id) { Address = address }));
    }
}
