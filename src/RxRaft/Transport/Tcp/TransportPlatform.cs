using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>The operating system functions that the transport uses and that may fail: sockets, name lookups and threads.</summary>
/// <remarks>Tests replace them to simulate failures.</remarks>
internal sealed record TransportPlatform
{
    /// <summary>The real functions of the operating system.</summary>
    public static readonly TransportPlatform Default = new();

    /// <summary>Creates a socket that can connect to an address.</summary>
    public Func<EndPoint, Socket> CreateSocket { get; init; } = SocketExtensions.CreateFor;

    /// <summary>Looks up the addresses of a host.</summary>
    public Func<DnsEndPoint, Task<IPAddress[]>> Resolve { get; init; } =
        static name => Dns.GetHostAddressesAsync(name.Host, name.AddressFamily);

    /// <summary>Waits for the next inbound connection of a listening socket.</summary>
    public Func<Socket, CancellationToken, ValueTask<Socket>> AcceptSocket { get; init; } =
        static (listener, cancellationToken) => listener.AcceptAsync(cancellationToken);

    /// <summary>Starts a thread.</summary>
    public Action<Thread> StartThread { get; init; } = static thread => thread.Start();

    /// <summary>The date, for the validity of certificates.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>The time between two checks of the certificates and their files.</summary>
    public TimeSpan CertificateCheckInterval { get; init; } = TimeSpan.FromSeconds(1);
}
