using System.Net;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft.Transport;

/// <summary>The connection from one peer: reads its messages, and answers as <see cref="InboundLink"/> decides.</summary>
/// <remarks>Use it on the transport's loop. The reader has a loop of its own, because the node runs its steps there.</remarks>
internal sealed class InboundPeer : IDisposable
{
    private readonly TransportContext context;
    private readonly Connection connection;
    private readonly MessageDecoder decoder;
    private readonly PeerTable peers;
    private readonly ReducerRunner<InboundLink, InboundInput, InboundEffect> link;
    private readonly SerialDisposable readerLoop = new();
    private readonly CompositeDisposable resources;

    /// <summary>Throws if there is no free thread.</summary>
    public InboundPeer(TransportContext context, Connection connection, MessageDecoder decoder, PeerTable peers)
    {
        (this.context, this.connection, this.decoder, this.peers) = (context, connection, decoder, peers);
        StartReaderLoop();
        connection.IsReadToEnd = true;

        link = new(context.Loop, InboundLink.Start(context.LinkOptions, context.Loop.Time), CreateTick, Interpret);
        resources = [link, connection, readerLoop, connection.CloseWhenUntrusted()];
    }

    /// <summary>The peer's release of RxRaft.</summary>
    public required string Release { get; init; }

    public IPEndPoint RemoteEndPoint => connection.Socket.RemoteEndPoint;

    /// <inheritdoc cref="Connection.CloseReason"/>
    public Exception? CloseReason => connection.CloseReason;

    /// <param name="onEnded">Called with the reason, unless this was disposed of before.</param>
    public void Start(Action<Exception> onEnded)
    {
        resources.Add(connection.WhenClosed(onEnded));
        ReadOn((IEventLoop)readerLoop.Disposable!);
    }

    /// <summary>Sends a Pong if one is due, and returns for how long nothing has arrived.</summary>
    public TimeSpan AnswerNow()
    {
        link.Step(CreateTick());
        return link.State.Liveness.Silence;
    }

    public void Dispose() => resources.Dispose();

    private InboundInput.Tick CreateTick() => new(connection.Traffic);

    private Action Interpret(InboundEffect effect) => effect switch
    {
        InboundEffect.Pong(var isBusy) => () => SendPong(isBusy),
        InboundEffect.TimeOut(var reason) =>
            () => connection.Close(new ConnectionRejectedException(ConnectionRejectionReason.TimedOut, reason)),
    };

    private void SendPong(bool isBusy)
    {
        connection.WriteControl(isBusy ? KeepAlive.BusyPong : KeepAlive.Pong);
        if (isBusy) context.Monitor.BusyLinks.OnNext(decoder.Sender);
    }

    /// <summary>The previous loop ends when the work that has stalled it returns.</summary>
    private IEventLoop StartReaderLoop()
    {
        var loop = context.StartLoop($"from {RemoteEndPoint}");
        readerLoop.Disposable = loop;
        return loop;
    }

    private void ReadOn(IEventLoop loop)
    {
        var thread = new ReaderThread(startReplacement: () => connection.RunOrClose(() => ReadOn(StartReaderLoop())));
        Action<Seq<Input.Receive>> publish = Publish;
        connection.StartReading(loop, OnBytes);

        void OnBytes()
        {
            var messages = decoder.Decode(connection.Frames);
            var isStillReader = messages.IsEmpty || thread.Deliver(publish, messages);
            if (!isStillReader) return;

            if (thread.MustPauseReading) WaitForNode();
            else Continue();
        }

        void WaitForNode()
        {
            // Not for long: the sender's operating system closes a connection from which nothing is read for that timeout.
            var limit = loop.Schedule(context.Options.UnresponsivePeerTimeout / 8, thread.EndPause);
            thread.Pause(onEnded: () =>
            {
                limit.Dispose();
                loop.Schedule(Continue);
            });
        }

        void Continue()
        {
            if (decoder.HasLeftFrames) connection.StartReading(loop, OnBytes);
            else ReadMore();
        }
    }

    private void ReadMore()
    {
        var isWithinFrame = !connection.Frames.IsEmpty;
        connection.ReadMore();
        if (isWithinFrame && !link.State.IsWatchingFrame) context.Loop.Schedule(() => link.Step(new InboundInput.FrameBegan()));
    }

    private void Publish(Seq<Input.Receive> messages)
    {
        peers.Find(decoder.Sender)?.LastReceivedAt = context.Loop.Time;
        context.Monitor.PublishReceived(messages);
    }
}
