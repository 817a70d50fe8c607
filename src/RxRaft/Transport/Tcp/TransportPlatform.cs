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

    /// <summary>Creates a socket that can connect to an IP address.</summary>
    public Func<EndPoint, Socket> CreateSocket { get; init; } = SocketExtensions.CreateFor;

    /// <summary>Looks up the addresses of one family, on a new thread. The asynchronous lookup of .NET needs the thread pool.</summary>
    public Func<DnsEndPoint, Task<IPAddress[]>> Resolve { get; init; } = static name => Task.Factory.StartNew(
        () => Dns.GetHostAddresses(name.Host, name.AddressFamily),
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Whether the operating system can create IPv6 sockets.</summary>
    public bool SupportsIPv6 { get; init; } = Socket.OSSupportsIPv6;

    /// <summary>The time in one step after which the next address of a name is tried too (RFC 8305, §5).</summary>
    public TimeSpan AttemptDelay { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Blocks until a listening socket has a connection. The transport ends the wait by closing the socket.</summary>
    public Func<Socket, CancellationToken, Socket> AcceptSocket { get; init; } = static (listener, _) => listener.Accept();

    /// <summary>Starts a thread.</summary>
    public Action<Thread> StartThread { get; init; } = static thread => thread.Start();

    /// <summary>The date, for the validity of certificates.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>The time between two checks of the certificates and their files.</summary>
    public TimeSpan CertificateCheckInterval { get; init; } = TimeSpan.FromSeconds(1);
}
