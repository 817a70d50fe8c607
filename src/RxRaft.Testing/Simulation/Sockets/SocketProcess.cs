using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Testing;

/// <summary>One execution of a process on <see cref="SimulatedSockets"/>. All its loops and workers are actions of one scheduler.</summary>
/// <remarks>While that scheduler pauses, the host still accepts connections and bytes, as a kernel does.</remarks>
internal sealed class SocketProcess(SimulatedSockets world, IPAddress host, IScheduler scheduler) : INetwork
{
    private readonly IScheduler scheduler = scheduler;
    private readonly IStopwatch clock = scheduler.StartStopwatch();

    public SimulatedSockets World => world;

    public IPAddress Host => host;

    public bool IsRunning { get; private set; } = true;

    public bool SupportsIPv6 { get; set; } = true;

    /// <summary>Null for plain text. The certificates in the options are ignored.</summary>
    public SimulatedTls? Tls { get; set; }

    /// <summary>Whether the process can open no socket and start no loop, as at a limit of the operating system.</summary>
    public bool IsExhausted { get; set; }

    /// <summary>The number of its loops that were not disposed of. Each would be a thread.</summary>
    public int LoopCount { get; private set; }

    /// <summary>Called with the target of each attempt to connect.</summary>
    public Action<IPEndPoint>? OnConnecting { get; set; }

    /// <summary>Says what the process will soon run out of; null if it has enough.</summary>
    public string? Shortage { get; set; }

    /// <summary>That of its latest transport or client, through which a test can report problems of certificates.</summary>
    public TlsSetup? TlsSetup { get; private set; }

    public int ProcessorCount => 2;

    public ObserverScheduler Workers => field ??= new VirtualWorkers(this);

    public TaskCreationOptions CallerTaskOptions => TaskCreationOptions.None;

    public IEnumerable<SimulatedSocket> OpenSockets => world.OpenSockets.Where(socket => socket.Process == this);

    /// <summary>Ends the process. Its host closes its sockets.</summary>
    public void Kill() => End(socket => socket.Dispose());

    /// <summary>Ends the process silently, which leaves its connections half open. The host answers later bytes with resets.</summary>
    public void PowerOff() => End(socket => socket.Vanish());

    public void RunContinuation(IThreadPoolWorkItem continuation) => Workers.Run(continuation.Execute);

    public Randomness CreateRandomness() => new(world.DrawBits());

    public byte[] CreateSecret() => [.. BitConverter.GetBytes(world.DrawBits()), .. BitConverter.GetBytes(world.DrawBits())];

    public string? FindShortage(Headroom reserve) => Shortage;

    /// <remarks>A defect is not reported to the owner, but fails the test.</remarks>
    public IEventLoop StartLoop(string name, Action<Exception> onFailure)
    {
        ThrowIfExhausted();
        LoopCount++;
        return new VirtualLoop(this);
    }

    public void Resolve(DnsEndPoint name, IEventLoop loop, Action<IPAddress[]> onFound, Action<Exception> onFailed)
    {
        var all = IPAddress.TryParse(name.Host, out var literal) ? [literal] : world.Names.GetValueOrDefault(name.Host, []);
        var found = all.Where(address => address.AddressFamily == name.AddressFamily).ToArray();
        loop.Schedule(world.GetLookupDelay(name), () =>
        {
            if (found.Length > 0) onFound(found);
            else onFailed(new SocketException((int)SocketError.HostNotFound));
        });
    }

    public IListener Listen(IPEndPoint address, int backlog)
    {
        var isAny = address.Address.Equals(IPAddress.Any) || address.Address.Equals(IPAddress.IPv6Any);
        if (!isAny && !address.Address.Equals(host)) throw new SocketException((int)SocketError.AddressNotAvailable);

        var listener = new SimulatedListener(this, new(host, address.Port == 0 ? world.TakePort() : address.Port), backlog);
        return world.Listeners.TryAdd(listener.LocalEndPoint, listener)
            ? listener
            : throw new SocketException((int)SocketError.AddressAlreadyInUse);
    }

    public ISocket Connect(IPEndPoint target, IEventLoop loop, Action onConnected, Action<SocketException> onFailed)
    {
        OnConnecting?.Invoke(target);
        ThrowIfExhausted();
        var socket = new SimulatedSocket(this, new(host, world.TakePort()), target);
        socket.Connect(isAccepted => loop.Schedule(() =>
        {
            if (socket.IsClosed) return;

            if (isAccepted) onConnected();
            else onFailed(new((int)SocketError.ConnectionRefused));
        }));
        return socket;
    }

    public ITls? StartTls(TlsSetup setup)
    {
        TlsSetup = setup;
        return Tls;
    }

    internal void ThrowIfExhausted()
    {
        if (IsExhausted) throw new SocketException((int)SocketError.TooManyOpenSockets);
    }

    private void End(Action<SimulatedSocket> close)
    {
        IsRunning = false;
        foreach (var socket in OpenSockets.ToList()) close(socket);
        foreach (var listener in world.Listeners.Values.Where(listener => listener.Process == this).ToList()) listener.Dispose();
    }

    private sealed class VirtualWorkers(SocketProcess process) : ObserverScheduler
    {
        public override bool IsConcurrent => false;

        public override IScheduler Timer => process.scheduler;

        public override long TickCount => (long)process.clock.Elapsed.TotalMilliseconds;

        public override void Run(Action action) => process.scheduler.Schedule(() =>
        {
            if (process.IsRunning) action();
        });
    }

    private sealed class VirtualLoop(SocketProcess process) : SchedulerLayer(process.scheduler), IEventLoop
    {
        private readonly TaskCompletionSource completion = new();
        private bool isDisposed;

        public MonotonicTime Time => new(process.clock.Elapsed);

        public Task Completion => completion.Task;

        private bool IsRunning => process.IsRunning && !isDisposed;

        public void Dispose()
        {
            if (isDisposed) return;

            isDisposed = true;
            process.LoopCount--;
            process.Workers.Run(completion.SetResult);
        }

        protected override IDisposable Enqueue(IWork work, TimeSpan? delay) =>
            IsRunning ? PassOn(new LoopWork(this, work), delay ?? TimeSpan.Zero) : Disposable.Empty;

        private sealed class LoopWork(VirtualLoop loop, IWork work) : IWork
        {
            public IDisposable Run() => loop.IsRunning ? work.Run() : Disposable.Empty;
        }
    }
}
