using System.Net;
using System.Net.Sockets;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.TestSupport;

/// <summary>A TCP proxy that can be slow, or discard bytes while its connections stay open.</summary>
public sealed class Relay : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource stopping = new();
    private int accepted;
    private long returnedBytes;
    private volatile int lastBroken;

    public Relay(IPEndPoint target)
    {
        Target = target;
        listener.Start();
        var cancellationToken = stopping.Token;
        _ = Task.Factory.StartNew(
            () => Accept(cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public EndPoint Address => listener.LocalEndpoint;

    /// <summary>A change affects only new connections, as at a load balancer.</summary>
    public IPEndPoint Target { get; set; }

    public int AcceptedConnections => Volatile.Read(ref accepted);

    /// <summary>All that the target has sent.</summary>
    public long ReturnedBytes => Interlocked.Read(ref returnedBytes);

    /// <summary>The delay of each write towards the target.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>The delay before a new connection reaches the target.</summary>
    public TimeSpan ConnectDelay { get; set; }

    /// <summary>The delay of each write towards the client.</summary>
    public TimeSpan ReturnDelay { get; set; }

    /// <summary>The speed of each connection in each direction; 0 for no limit.</summary>
    public int BytesPerSecond { get; set; }

    /// <summary>Whether broken connections still deliver the bytes from the target.</summary>
    public bool KeepsReturnPath { get; set; }

    /// <summary>Whether broken connections still deliver the bytes to the target.</summary>
    public bool KeepsForwardPath { get; set; }

    /// <summary>Asked before each write, with the address of the client. After true, that connection never delivers again.</summary>
    public Func<IPEndPoint, Task<bool>>? BreaksConnectionFrom { get; set; }

    /// <summary>The existing connections never deliver anything again; new ones work.</summary>
    public void BreakOnlyExistingConnections() => lastBroken = AcceptedConnections;

    public void BreakAllConnections() => lastBroken = int.MaxValue;

    /// <summary>The side of the first connection that leads to the client.</summary>
    public NetworkStream? FirstClient { get; private set; }

    public void Dispose()
    {
        stopping.Cancel();
        stopping.Dispose();
        listener.Dispose();
    }

    /// <remarks>On a thread, because an asynchronous accept is not reliable under Wine.</remarks>
    private void Accept(CancellationToken cancellationToken)
    {
        try
        {
            while (!cancellationToken.IsCancellationRequested)
                if (listener.Server.Poll(TimeSpan.FromMilliseconds(100), SelectMode.SelectRead))
                    _ = Forward(listener.AcceptTcpClient(), Target, cancellationToken);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // The listener was closed.
        }
    }

    private async Task Forward(TcpClient client, IPEndPoint target, CancellationToken cancellationToken)
    {
        var number = Interlocked.Increment(ref accepted);
        using var near = client;
        var source = (IPEndPoint)near.Client.RemoteEndPoint!;
        var isSelected = false;
        if (number == 1) FirstClient = near.GetStream();
        using var far = new TcpClient { NoDelay = near.NoDelay = true };
        if (ConnectDelay > TimeSpan.Zero) await Observable.Timer(ConnectDelay);
        await far.ConnectAsync(target, cancellationToken);
        await Task.WhenAny(Copy(near, far), Copy(far, near));

        async Task<bool> IsBrokenAsync()
        {
            if (!isSelected && BreaksConnectionFrom is { } breaks && await breaks(source)) isSelected = true;
            return isSelected || number <= lastBroken;
        }

        async Task Copy(TcpClient from, TcpClient to)
        {
            var buffer = new byte[BytesPerSecond > 0 ? BytesPerSecond / 50 : 64 << 10];
            while (await from.GetStream().ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                if (to == near) Interlocked.Add(ref returnedBytes, count);
                if ((to == far ? Delay : ReturnDelay) is { Ticks: > 0 } delay) await Observable.Timer(delay);
                if (BytesPerSecond > 0 && count > BytesPerSecond / 1_000)
                    await Observable.Timer(TimeSpan.FromSeconds((double)count / BytesPerSecond));
                if (!await IsBrokenAsync() || (to == near ? KeepsReturnPath : KeepsForwardPath))
                    await to.GetStream().WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            }

            if (await IsBrokenAsync()) await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
        }
    }
}
