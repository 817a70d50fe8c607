using System.Collections.Generic;
using System.Net;

namespace RxRaft.Samples;

public sealed class PeerConnectionTests
{
    [Fact]
    public void Connection_is_up_if_both_directions_are_connected()
    {
        var peer = new NodeId(2);
        var address = new IPEndPoint(IPAddress.Loopback, 7002);
        var initial = NodeMap.Empty<PeerConnection>();
        var outbound = PeerConnection.Update(
            initial, new TransportEvent.Connected(peer, ConnectionDirection.Outbound, address, ProtocolVersion: 1));
        var both = PeerConnection.Update(
            outbound, new TransportEvent.Connected(peer, ConnectionDirection.Inbound, address, ProtocolVersion: 1));
        var inbound = PeerConnection.Update(
            both, new TransportEvent.Disconnected(peer, ConnectionDirection.Outbound, "cause"));

        Assert.Equal(
            (IEnumerable<string>)["down", "out only", "up", "in only"],
            Seq(initial, outbound, both, inbound).Map(connections => $"{PeerConnection.Get(connections, peer)}"));
    }
}
