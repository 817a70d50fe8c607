using System.Collections.Generic;
using System.Net;
using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>Hosts with TCP sockets and a name server, in virtual time. The shipped transport and client run on it.</summary>
/// <remarks>It is deterministic, and not thread-safe. All settings may change at any time.</remarks>
/// <param name="scheduler">The virtual time.</param>
/// <param name="seed">Decides all that is random.</param>
internal sealed class SimulatedSockets(IScheduler scheduler, ulong seed)
{
    private readonly Dictionary<(IPAddress From, IPAddress To), NetworkPath> paths = [];
    private Randomness random = new(seed);
    private int lastPort;

    public IScheduler Scheduler => scheduler;

    /// <summary>How many bytes of one direction of a connection may be on their way or unread. A writer then has to wait.</summary>
    public int BufferBytes { get; set; } = 256 << 10;

    /// <summary>The probability that a read or a write takes only a part of what it could, from 0 to 1.</summary>
    public double PartialProbability { get; set; }

    /// <summary>How long a host needs to refuse a connection, beyond the round trip. Windows takes about 2 s.</summary>
    public TimeSpan RefusalDelay { get; set; }

    /// <summary>The records of the name server.</summary>
    public Dictionary<string, IPAddress[]> Names { get; } = [];

    /// <summary>Returns how long a lookup takes. Called once for each.</summary>
    public Func<DnsEndPoint, TimeSpan> GetLookupDelay { get; set; } = _ => TimeSpan.FromMilliseconds(1);

    /// <summary>The sockets that are not closed, oldest first.</summary>
    public List<SimulatedSocket> OpenSockets { get; } = [];

    /// <summary>Called with the bytes that a socket has taken.</summary>
    public Action<SimulatedSocket, ReadOnlySpan<byte>>? OnWritten { get; set; }

    internal Dictionary<IPEndPoint, SimulatedListener> Listeners { get; } = [];

    /// <summary>Starts a process, which is an <c>INetwork</c>.</summary>
    /// <param name="host">Its IP address. Several processes may share one.</param>
    /// <param name="ownScheduler">Its clock and timers, if they can drift or pause.</param>
    public SocketProcess StartProcess(IPAddress host, IScheduler? ownScheduler = null) => new(this, host, ownScheduler ?? scheduler);

    /// <summary>Returns one direction between two hosts.</summary>
    public NetworkPath GetPath(IPAddress from, IPAddress to) =>
        paths.TryGetValue((from, to), out var path) ? path : paths[(from, to)] = new();

    internal ulong DrawBits()
    {
        (var bits, random) = random.Next();
        return bits;
    }

    /// <summary>Returns how many of these bytes one call takes: at least one, if there is any.</summary>
    internal int DrawLength(int count) =>
        count > 1 && DrawBits() < PartialProbability * ulong.MaxValue ? 1 + (int)(DrawBits() % (ulong)count) : count;

    internal int TakePort() => 32_768 + lastPort++ % 32_768;
}

/// <summary>One direction between two hosts.</summary>
internal sealed class NetworkPath
{
    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(0.5);

    /// <summary>The speed of each connection.</summary>
    public double BytesPerSecond { get; set; } = double.PositiveInfinity;

    /// <summary>Whether packets are lost. TCP sends them again, after backoffs that double.</summary>
    public bool IsBlocked { get; set; }
}
