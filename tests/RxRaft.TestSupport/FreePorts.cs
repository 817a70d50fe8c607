using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;

namespace RxRaft.TestSupport;

/// <summary>Finds loopback ports on which no process listens.</summary>
/// <remarks>
/// All ports are below 32,768. Linux assigns higher ports to outgoing connections, so such a port could be taken before the node listens
/// on it. One process returns no port twice before it has returned all others, and each process starts at a random port.
/// </remarks>
public static class FreePorts
{
    private const int First = 10_000, Count = 22_000;

    private static int next = Random.Shared.Next(Count);

    /// <summary>Whether this machine has the address ::1. Many containers do not.</summary>
    public static bool HasIPv6 { get; } = IsFree(IPAddress.IPv6Loopback, port: 0);

    public static IPEndPoint GetEndPoint() => new(IPAddress.Loopback, GetConsecutivePorts(1).Head);

    /// <summary>Returns different ports.</summary>
    public static Seq<int> GetPorts(int count) => toSeq(Enumerable.Range(0, count).Select(_ => GetConsecutivePorts(1).Head).ToArray());

    /// <summary>Returns a different address for each node.</summary>
    public static Dictionary<NodeId, IPEndPoint> GetEndPoints(params ulong[] nodes) =>
        nodes.ToDictionary(node => new NodeId(node), _ => GetEndPoint());

    /// <summary>Returns consecutive ports.</summary>
    public static Seq<int> GetConsecutivePorts(int count)
    {
        while (true)
        {
            var offset = (int)((uint)(Interlocked.Add(ref next, count) - count) % Count);
            var ports = toSeq(Enumerable.Range(First + offset, count).ToArray());
            if (ports.ForAll(port => IsFree(IPAddress.Loopback, port))) return ports;
        }
    }

    private static bool IsFree(IPAddress host, int port)
    {
        try
        {
            using var listener = new TcpListener(host, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
