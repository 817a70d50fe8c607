using System.Net;
using System.Net.Sockets;
using System.Reactive.Concurrency;
using System.Security.Cryptography;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>The sockets, threads and name lookups of the operating system.</summary>
internal sealed record SocketNetwork : INetwork
{
    public static readonly SocketNetwork Default = new();

    /// <summary>Called before a loop starts. Simulated hosts set it, to throw if their code would reach real addresses.</summary>
    public static Action? CheckCaller { get; set; }

    /// <remarks>Asks only when needed: .NET opens sockets to find out, and all options refer to <see cref="Default"/>.</remarks>
    public bool SupportsIPv6 { get => field && Socket.OSSupportsIPv6; init; } = true;

    /// <summary>Returns the addresses of a name, and blocks meanwhile. The asynchronous lookup of .NET needs the thread pool.</summary>
    public Func<DnsEndPoint, IPAddress[]> LookUp { get; init; } = static name => Dns.GetHostAddresses(name.Host, name.AddressFamily);

    /// <summary>The wall clock, for the validity of certificates.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>The time between two checks of the certificates and their files.</summary>
    public TimeSpan CertificateCheckInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Tests turn it off, to run the code of other systems.</summary>
    public bool UsesEpoll { get; init; } = OperatingSystem.IsLinux();

    public int ProcessorCount => Environment.ProcessorCount;

    public ObserverScheduler Workers => ObserverThreads.Instance;

    public TaskCreationOptions CallerTaskOptions => TaskCreationOptions.RunContinuationsAsynchronously;

    public void RunContinuation(IThreadPoolWorkItem continuation) => ThreadPool.UnsafeQueueUserWorkItem(continuation, preferLocal: false);

    public Randomness CreateRandomness() => new((ulong)Random.Shared.NextInt64());

    public byte[] CreateSecret() => RandomNumberGenerator.GetBytes(16);

    public string? FindShortage(Headroom reserve) => ProcessHeadroom.FindShortage(reserve);

    public IEventLoop StartLoop(string name, Action<Exception> onFailure)
    {
        CheckCaller?.Invoke();
        return CreateLoop(name, onFailure);
    }

    /// <remarks>A failure of the poller itself belongs to no user. It is reported to the first one.</remarks>
    public IEventLoop StartSharedLoop(string name, Action<Exception> onFailure)
    {
        CheckCaller?.Invoke();
        return new SharedLoop(name, () => CreateLoop(name, onFailure), onFailure);
    }

    public void Resolve(DnsEndPoint name, IEventLoop loop, Action<IPAddress[]> onFound, Action<Exception> onFailed)
    {
        if (!ThreadStarter.Instance.TryStart(new(Run) { IsBackground = true, Name = "raft lookup" }))
            loop.Schedule(() => onFailed(new InvalidOperationException("There is no free thread")));

        void Run()
        {
            try
            {
                var addresses = LookUp(name);
                loop.Schedule(() => onFound(addresses));
            }
            catch (Exception failure)
            {
                loop.Schedule(() => onFailed(failure));
            }
        }
    }

    public IListener Listen(IPEndPoint address, int backlog)
    {
        var isDualStack = address.Address.Equals(IPAddress.IPv6Any);
        var local = isDualStack && !SupportsIPv6 ? new(IPAddress.Any, address.Port) : address;
        var socket = CreateSocket(local);
        return new Listener(Initialize(socket, () =>
        {
            if (isDualStack && SupportsIPv6) socket.DualMode = true;
            socket.Bind(local);
            socket.Listen(backlog);
            socket.Blocking = false;
        }));
    }

    public ISocket Connect(IPEndPoint target, IEventLoop loop, Action onConnected, Action<SocketException> onFailed)
    {
        var socket = new TcpSocket(CreateSocket(target), target);
        return Initialize(socket, () => socket.Connect(loop, onConnected, onFailed));
    }

    public ITls? StartTls(TlsSetup setup) => setup.Options is { } options ? new TlsDriver(options, setup, this) : null;

    private EventLoop CreateLoop(string name, Action<Exception> onFailure)
    {
        var loop = new EventLoop(name, UsesEpoll ? new EpollPoller() : new SelectPoller()) { OnFailure = onFailure };
        return Initialize(loop, loop.Start);
    }

    private static Socket CreateSocket(IPEndPoint address) => new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);

    /// <summary>Releases a new resource if it cannot be prepared.</summary>
    private static T Initialize<T>(T resource, Action prepare) where T : IDisposable
    {
        try
        {
            prepare();
            return resource;
        }
        catch (Exception)
        {
            resource.Dispose();
            throw;
        }
    }

    private sealed class Listener(Socket socket) : PolledSocket(socket), IListener
    {
        public IPEndPoint LocalEndPoint { get; } = (IPEndPoint)socket.LocalEndPoint!;

        public void WhenReady(IEventLoop loop, Action action) => Wait(loop, SelectMode.SelectRead, action);

        public ISocket? Accept()
        {
            // Accept would say the same with an exception.
            if (IsClosed || !Socket.Poll(0, SelectMode.SelectRead)) return null;

            if (TryAccept() is not { } accepted) return null;

            var connection = new TcpSocket(accepted, GetRemoteAddress(accepted));
            return Initialize(connection, connection.Configure);
        }

        /// <remarks>Windows and macOS report here that a waiting connection was reset. That is no failure of the listener.</remarks>
        private Socket? TryAccept()
        {
            try
            {
                return Socket.Accept();
            }
            catch (SocketException failure) when (
                failure.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.WouldBlock)
            {
                return null;
            }
        }

        /// <remarks>A socket for both families shows IPv4 addresses as IPv6 ones.</remarks>
        private static IPEndPoint GetRemoteAddress(Socket accepted) => accepted.RemoteEndPoint switch
        {
            IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped => new(mapped.Address.MapToIPv4(), mapped.Port),
            var other => other as IPEndPoint ?? new(IPAddress.None, 0),
        };
    }
}
