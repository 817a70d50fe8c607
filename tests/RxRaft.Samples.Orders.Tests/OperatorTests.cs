using System.Net;
using Microsoft.AspNetCore.Http;

namespace Orders;

public sealed class OperatorTests
{
    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1:5101", true)]
    [InlineData("::1", "[::1]:5101", true)]
    [InlineData("::ffff:127.0.0.1", "localhost:5101", true)]
    [InlineData("192.0.2.1", "localhost:5101", false)]
    [InlineData("127.0.0.1", "localhost.example.com:5101", false)]
    public void Operator_needs_a_loopback_peer_and_a_loopback_host(string peer, string host, bool isAllowed)
    {
        var http = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse(peer) }, Request = { Host = new(host) } };

        Assert.Equal(isAllowed, OrderService.IsLocal(http));
    }
}
