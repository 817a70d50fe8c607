using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class InMemoryNetworkTests
{
    private static readonly NodeId S1 = new(1), S2 = new(2), S9 = new(9);

    private readonly InMemoryNetwork network = new(ClusterConfiguration.Of(1, 2));

    [Fact]
    public void Messages_arrive_once_and_in_order_with_the_id_of_their_sender()
    {
        var received = RecordMessages(S2);

        network.Connect(S1).Send(S2, CreateHeartbeat(1));
        network.Connect(S1).Send(S2, CreateHeartbeat(2));

        Assert.Equal([(S1, 1UL), (S1, 2UL)], received);
    }

    [Fact]
    public void Messages_to_unknown_and_to_stopped_nodes_are_lost()
    {
        network.Connect(S1).Send(S2, CreateHeartbeat(1));
        network.Connect(S1).Send(S9, CreateHeartbeat(2));

        Assert.Empty(RecordMessages(S2));
        Assert.Empty(RecordMessages(S9));
    }

    [Fact]
    public void Members_are_known_from_the_start_and_a_new_node_once_it_is_connected()
    {
        var transport = network.Connect(S1);
        Assert.True(transport.IsKnownNode(S2));
        Assert.False(transport.IsKnownNode(S9));

        var newTransport = network.Connect(S9);

        Assert.True(transport.IsKnownNode(S9));
        Assert.True(newTransport.IsKnownNode(S1));
        Assert.Equal(S9, newTransport.NodeId);
    }

    [Fact]
    public void New_node_exchanges_messages_with_nodes_that_were_connected_before()
    {
        var (transport, receivedByS1) = (network.Connect(S1), RecordMessages(S1));
        var newTransport = network.Connect(S9);
        var receivedByS9 = RecordMessages(S9);

        transport.Send(S9, CreateHeartbeat(1));
        newTransport.Send(S1, CreateHeartbeat(2));

        Assert.Equal([(S1, 1UL)], receivedByS9);
        Assert.Equal([(S9, 2UL)], receivedByS1);
    }

    [Fact]
    public void Connecting_a_node_again_keeps_its_subscriptions()
    {
        var received = RecordMessages(S9);
        _ = network.Connect(S9);                                        // as after a restart

        network.Connect(S1).Send(S9, CreateHeartbeat(1));

        Assert.Single(received);
    }

    [Fact]
    public async Task Nodes_that_connect_concurrently_are_all_known()
    {
        var nodes = Enumerable.Range(10, 200).Select(id => new NodeId((ulong)id)).ToArray();

        await Task.WhenAll(nodes.Select(node => Task.Run(() => network.Connect(node))));

        Assert.All(nodes, node => Assert.True(network.Connect(S1).IsKnownNode(node)));
    }

    /// <summary>Subscribes to the messages of a node. The result grows with each message.</summary>
    private List<(NodeId From, ulong Term)> RecordMessages(NodeId node)
    {
        var messages = new List<(NodeId, ulong)>();
        network.Connect(node).Received.SelectMany(batch => batch)
            .Subscribe(received => messages.Add((received.From, received.Message.Term.Value)));
        return messages;
    }

    private static RaftMessage CreateHeartbeat(ulong term) => NodeHarness.CreateHeartbeat(term, round: 1);
}
