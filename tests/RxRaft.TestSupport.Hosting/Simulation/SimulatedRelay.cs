using System.Collections.Generic;
using System.IO;
using System.Net;
using System.Reactive.Concurrency;
using RxRaft.Testing;
using RxRaft.Transport;

namespace RxRaft.TestSupport;

/// <summary>A TCP proxy. With several targets it is a load balancer, which uses them in turns and knows nothing of their health.</summary>
/// <remarks>It accepts connections and bytes before its target does, so the operating system of neither side sees a failure.</remarks>
internal sealed class SimulatedRelay
{
    private readonly SocketProcess process;
    private readonly IEventLoop loop;
    private readonly IListener listener;
    private readonly byte[] buffer = new byte[16 << 10];
    private readonly List<Action> held = [];
    private int firstFreeConnection;

    public SimulatedRelay(SocketProcess process, int port, params IReadOnlyList<IPEndPoint> targets)
    {
        (this.process, Targets) = (process, targets);
        loop = process.StartLoop("relay", onFailure: _ => { });
        listener = process.Listen(new(process.Host, port), backlog: 128);
        AcceptNext();
    }

    public IPEndPoint Address => listener.LocalEndPoint;

    /// <summary>At least one. A change affects only new connections.</summary>
    public IReadOnlyList<IPEndPoint> Targets { get; set; }

    public int AcceptedConnections { get; private set; }

    /// <summary>Passes on nothing more of the connections so far, not even their ends. New ones work.</summary>
    public void HoldExisting() => firstFreeConnection = AcceptedConnections;

    /// <summary>Passes on nothing more, but still accepts connections.</summary>
    public void HoldAll() => firstFreeConnection = int.MaxValue;

    /// <summary>Delivers all that it has held, however late that is.</summary>
    public void Release()
    {
        firstFreeConnection = 0;
        foreach (var resume in held) loop.Schedule(resume);
        held.Clear();
    }

    private void AcceptNext() => listener.WhenReady(loop, () =>
    {
        if (listener.Accept() is { } front) Connect(front, AcceptedConnections++);
        AcceptNext();
    });

    private void Connect(ISocket front, int number)
    {
        Pair? pair = null;
        var back = process.Connect(Targets[number % Targets.Count], loop, Start, onFailed: _ => Pass(pair!, pair!.Close));
        pair = new(number, front, back);

        void Start()
        {
            Copy(pair!, pair!.Front, pair.Back);
            Copy(pair, pair.Back, pair.Front);
        }
    }

    private void Copy(Pair pair, ISocket from, ISocket to) => from.WhenReadable(loop, () => Pass(pair, () =>
    {
        try
        {
            Write(pair, from, to, buffer.AsSpan(0, from.Read(buffer)).ToArray());
        }
        catch (IOException)
        {
            to.EndWriting();
            pair.EndDirection();
        }
    }));

    private void Write(Pair pair, ISocket from, ISocket to, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var rest = bytes[to.Write(bytes.Span)..];
            if (rest.IsEmpty) Copy(pair, from, to);
            else to.WhenWritable(loop, () => Write(pair, from, to, rest));
        }
        catch (IOException)
        {
            pair.EndDirection();
        }
    }

    private void Pass(Pair pair, Action work)
    {
        if (pair.Number < firstFreeConnection) held.Add(work);
        else work();
    }

    private sealed record Pair(int Number, ISocket Front, ISocket Back)
    {
        private int openDirections = 2;

        public void EndDirection()
        {
            if (--openDirections == 0) Close();
        }

        public void Close()
        {
            Front.Dispose();
            Back.Dispose();
        }
    }
}
