using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;

namespace RxRaft.TestSupport;

/// <summary>Finds loopback ports on which no process listens, and which no other test process gets. Thread-safe.</summary>
/// <remarks>
/// A test may listen on its port much later, or stop and listen again. So that the port stays free meanwhile, a process takes its ports
/// from blocks that it claims until it exits. All ports are below 32,768, because Linux assigns higher ones to outgoing connections.
/// </remarks>
public static class FreePorts
{
    private const int FirstPort = 10_000, BlockSize = 100, BlockCount = 220;

    private static readonly Lock Gate = new();

    /// <summary>A UDP socket on the first port of each block of this process. It excludes other claims, but no TCP listener.</summary>
    private static readonly List<Socket> Claims = [];

    /// <summary>The rest of the latest block; the end is exclusive.</summary>
    private static int nextPort, endPort;

    /// <summary>Whether this machine has the address ::1. Many containers do not.</summary>
    public static bool HasIPv6 { get; } = IsFree(IPAddress.IPv6Loopback, port: 0);

    public static IPEndPoint GetEndPoint() => new(IPAddress.Loopback, GetConsecutivePorts(1).Head);

    /// <summary>Returns different ports.</summary>
    public static Seq<int> GetPorts(int count) => toSeq(Enumerable.Range(0, count).Select(_ => GetConsecutivePorts(1).Head).ToArray());

    /// <summary>Returns a different address for each node.</summary>
    public static Dictionary<NodeId, IPEndPoint> GetEndPoints(params ulong[] nodes) =>
        nodes.ToDictionary(node => new NodeId(node), _ => GetEndPoint());

    /// <summary>Returns consecutive ports, at most 100.</summary>
    /// <exception cref="InvalidOperationException">All blocks are claimed.</exception>
    public static Seq<int> GetConsecutivePorts(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, BlockSize);
        lock (Gate)
            while (true)
            {
                if (nextPort + count > endPort) ClaimBlock();
                var ports = toSeq(Enumerable.Range(nextPort, count).ToArray());
                nextPort += count;
                if (ports.ForAll(port => IsFree(IPAddress.Loopback, port))) return ports;
            }
    }

    private static void ClaimBlock()
    {
        // A random order avoids the block of a process that has just exited, whose children may still run.
        foreach (var block in Enumerable.Range(0, BlockCount).Shuffle())
        {
            var port = FirstPort + block * BlockSize;
            if (TryBind(IPAddress.Loopback, port, SocketType.Dgram) is not { } claim) continue;

            Claims.Add(claim);
            nextPort = port;
            endPort = port + BlockSize;
            return;
        }

        throw new InvalidOperationException($"All {BlockCount} blocks of ports are claimed, {Claims.Count} of them by this process.");
    }

    /// <remarks>Does not listen: a child process that is just starting has a copy of the socket, and would keep the port busy.</remarks>
    private static bool IsFree(IPAddress host, int port)
    {
        using var socket = TryBind(host, port, SocketType.Stream);
        return socket is not null;
    }

    private static Socket? TryBind(IPAddress host, int port, SocketType type)
    {
        Socket? socket = null;
        try
        {
            socket = new(host.AddressFamily, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
            socket.Bind(new IPEndPoint(host, port));
            return socket;
        }
        catch (SocketException)
        {
            socket?.Dispose();
            return null;
        }
    }
}
