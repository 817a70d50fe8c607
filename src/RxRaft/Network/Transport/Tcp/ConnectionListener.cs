using System.Collections.Generic;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Concurrency;

namespace RxRaft.Transport;

/// <summary>Accepts connections, and lets them shake hands as <see cref="Admission"/> decides. Use it on the transport's loop.</summary>
internal sealed class ConnectionListener : IDisposable
{
    private readonly TransportContext context;
    private readonly InboundPeers peers;
    private readonly ClientAdmission clients;
    private readonly IListener listener;
    private readonly ReducerRunner<Admission, AdmissionInput, AdmissionEffect> admission;
    private readonly Dictionary<long, InboundHandshake> handshakes = [];
    private long acceptedCount;

    /// <summary>Starts to listen, on any thread. Connections wait in the backlog until <see cref="AcceptNext"/>.</summary>
    /// <exception cref="SocketException">The address cannot be used. The message names it.</exception>
    public ConnectionListener(TransportContext context, InboundPeers peers, ClientAdmission clients)
    {
        (this.context, this.peers, this.clients) = (context, peers, clients);
        var options = context.Options;

        // All clients of a node may return at once.
        var maxWaiting = (int)Math.Min(int.MaxValue, (long)options.MaxClients + options.MaxConcurrentHandshakes);
        var start = new Admission(options.MaxConcurrentHandshakes, maxWaiting, options.HandshakeTimeout);
        admission = new(context.Loop, start, () => new AdmissionInput.Tick(), Interpret);
        try
        {
            listener = context.Network.Listen(options.Listen, backlog: Math.Max(128, maxWaiting));
        }
        catch (SocketException failure)
        {
            throw new SocketException((int)failure.SocketErrorCode, $"Cannot listen at {options.Listen}: {failure.Message}");
        }
    }

    public IPEndPoint LocalEndPoint => listener.LocalEndPoint;

    public void AcceptNext() => listener.WhenReady(context.Loop, () =>
    {
        try
        {
            if (listener.Accept() is { } socket) Add(socket);
            AcceptNext();
        }
        catch (SocketException failure)
        {
            // For example, there are no free handles. There may be some after a backoff.
            context.Monitor.Report(new TransportEvent.OperationFailed("accept", failure.Message));
            context.Loop.Schedule(context.Options.MinReconnectDelay, AcceptNext);
        }
    });

    /// <summary>Closes the port, and the connections whose handshakes have not ended.</summary>
    public void Dispose()
    {
        admission.Dispose();
        listener.Dispose();
        foreach (var handshake in handshakes.Values) handshake.Abort(new ConnectionClosedException("The transport was stopped"));
    }

    private void Add(ISocket socket)
    {
        var id = acceptedCount++;
        var handshake = handshakes[id] = new(context, socket, peers, clients, onEnded: () => Remove(id));
        handshake.WaitForBytes(() => admission.Step(new AdmissionInput.BytesArrived(id)));
        admission.Step(new AdmissionInput.Accepted(id, $"{socket.RemoteEndPoint.Address}"));
    }

    private void Remove(long id)
    {
        handshakes.Remove(id);
        admission.Step(new AdmissionInput.Left(id));
    }

    private Action Interpret(AdmissionEffect effect) => effect switch
    {
        AdmissionEffect.ShakeHands(var id) => () => handshakes[id].Begin(),
        AdmissionEffect.TimeOut(var id, var detail) => () => Reject(id, ConnectionRejectionReason.TimedOut, detail),
        AdmissionEffect.Evict(var id, var detail) => () => Reject(id, ConnectionRejectionReason.TooManyHandshakes, detail),
    };

    private void Reject(long id, ConnectionRejectionReason reason, string detail) =>
        handshakes[id].Abort(new ConnectionRejectedException(reason, detail));
}
