using System.Threading.Tasks;
using static RxRaft.Hosting.MovableHosts;

namespace RxRaft.Hosting;

/// <summary>The recipes of the manual for adding, moving and replacing nodes, over TCP. Old nodes keep their first Peers.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class AddressRecipeTests : IDisposable
{
    private static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3), S4 = new(4);

    private readonly MovableHosts hosts = new();
    private readonly Map<Ascending<NodeId>, NodeId, string> first =
        NodeMap.Of((S1, CreateAddress()), (S2, CreateAddress()), (S3, CreateAddress()));
    private readonly string address = CreateAddress();

    [Fact]
    public async Task Blank_node_joins_and_restarted_nodes_know_it_from_their_snapshots()
    {
        await hosts.StartAll(first);
        await hosts.Start(S4, first.Add(S4, address));
        await hosts.WaitForVoters(first.Add(S4, address));
        var added = hosts[S1].State.Log.ConfigurationIndex;
        while (Seq(S1, S2, S4).Exists(id => hosts[id].State.Log.Base.Index < added)) await hosts.WriteAtEveryNode();

        hosts.Stop(S1, S2, S3, S4);
        await hosts.Start(S1, first);
        await hosts.Start(S2, first);
        await hosts.Start(S4, NodeMap.Of((S4, address)));

        await hosts.WriteAtEveryNode();
    }

    [Fact]
    public async Task Node_that_was_down_follows_a_leader_that_was_added_meanwhile()
    {
        await hosts.StartAll(first);
        hosts.Stop(S3);
        await StartAndAdd(S4);
        await hosts.AtLeader(leader => leader.Operators.TryTransferLeadership(S4));

        await hosts.Start(S3, first);

        await hosts.WaitForVoters(first.Add(S4, address));
    }

    [Fact]
    public async Task Moved_node_is_followed_without_a_leader_and_after_restarts()
    {
        await hosts.StartAll(first);
        hosts.Stop(S2, S3);

        await hosts.Start(S3, first.SetItem(S3, address));
        await hosts.WaitForVoters(first.SetItem(S3, address));

        hosts.Stop(S1);
        await hosts.Start(S1, first);
        await hosts.Start(S2, first);
        await hosts.WriteAtEveryNode();
    }

    [Fact]
    public async Task All_nodes_move_at_once_also_to_the_addresses_of_each_other()
    {
        await hosts.StartAll(first);
        hosts.Stop(S1, S2, S3);
        var moved = NodeMap.Of((S1, first[S2]), (S2, first[S1]), (S3, address));

        await hosts.StartAll(moved);

        await hosts.WaitForVoters(moved);
    }

    [Fact]
    public async Task Mistyped_own_address_does_not_cost_the_quorum()
    {
        var pair = first.Remove(S3);
        await hosts.StartAll(pair);
        hosts.Stop(S2);
        await hosts.Start(S2, pair.SetItem(S2, address), $"Listen={pair[S2]}");
        await hosts.WaitForVoters(pair.SetItem(S2, address));

        hosts.Stop(S1);
        await hosts.Start(S1, pair.Remove(S2));

        await hosts.WriteAtEveryNode();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Dead_node_is_replaced_at_another_address(ulong newId)
    {
        await hosts.StartAll(first);
        hosts.Destroy(S3);

        await hosts.AtLeader(leader => leader.Operators.TryRemoveMember(S3));
        await StartAndAdd(new(newId));

        await hosts.WaitForVoters(first.Remove(S3).Add(new(newId), address));
        hosts.Stop(S1, S2);
        await hosts.Start(S1, first);
        await hosts.WriteAtEveryNode();
    }

    [Fact]
    public async Task Removed_node_learns_of_its_removal_and_can_be_added_again()
    {
        await hosts.StartAll(first);
        await hosts.AtLeader(leader => leader.Operators.TryTransferLeadership(S1));

        await hosts.AtLeader(leader => leader.Operators.TryRemoveMember(S3));
        await WaitUntil(() => hosts[S3].State is var state
            && (state.Alarms.Exists(alarm => alarm.Kind == AlarmKind.IdentityRejected) || !state.IsVoter));
        await hosts.AtLeader(leader => leader.Operators.TryAddMember(S3));

        await hosts.WaitForVoters(first);
    }

    [Theory]
    [InlineData("kv-3", "the address of S4 is 'kv-3': it must be a host or an IP address, a colon and a port")]
    [InlineData("", "the address of S4 is '': it must be a host or an IP address, a colon and a port")]
    [InlineData("0.0.0.0:1", "the address of S4 is '0.0.0.0:1': it must name one host, not all interfaces")]
    [InlineData(null, "the transport does not know S4: give an address")]
    public async Task Unusable_address_is_rejected(string? given, string expected)
    {
        await hosts.Start(S1, first);

        var outcome = await hosts[S1].Operators.TryChangeMembership(new MembershipChange.Add(S4) { Address = given });

        Assert.Equal(new RequestOutcome.Rejected(RejectionCause.InvalidRequest, expected), outcome);
    }

    public void Dispose() => hosts.Dispose();

    private async Task StartAndAdd(NodeId id)
    {
        await hosts.Start(id, NodeMap.Of((id, address)), "Join=true");
        await hosts.AtLeader(leader => leader.Operators.TryChangeMembership(new MembershipChange.Add(id) { Address = address }));
    }
}
