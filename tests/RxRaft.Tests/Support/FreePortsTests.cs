using System.Net;
using System.Net.Sockets;

namespace RxRaft.Tests;

public sealed class FreePortsTests
{
    [Fact]
    public void Block_of_a_returned_port_cannot_be_claimed_again()
    {
        var port = FreePorts.GetEndPoint().Port;
        using var claim = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

        var failure = Assert.Throws<SocketException>(() => claim.Bind(new IPEndPoint(IPAddress.Loopback, port - port % 100)));

        Assert.Equal(SocketError.AddressAlreadyInUse, failure.SocketErrorCode);
    }
}
