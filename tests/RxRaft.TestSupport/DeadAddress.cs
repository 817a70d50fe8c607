using System.Net;
using System.Net.Sockets;

namespace RxRaft.TestSupport;

/// <summary>An address that neither answers nor refuses.</summary>
public sealed class DeadAddress : IDisposable
{
    private readonly TcpListener listener;
    private readonly TcpClient filler = new();

    /// <param name="address">A free loopback address.</param>
    /// <param name="accepts">Whether the TCP handshake succeeds. Otherwise the packets vanish: Linux drops them at a full backlog.</param>
    public DeadAddress(IPEndPoint address, bool accepts)
    {
        listener = new(address);
        listener.Start(backlog: accepts ? 1_000 : 0);
        if (!accepts) filler.Connect(address);
    }

    /// <summary>Whether this machine can drop packets in that way, and has the address ::1.</summary>
    public static bool IsSupported { get; } = OperatingSystem.IsLinux() && FreePorts.HasIPv6;

    public void Dispose()
    {
        filler.Dispose();
        listener.Dispose();
    }
}
