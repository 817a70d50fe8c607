using System.Buffers;
using System.Threading;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>One subscription of a remote client, at a node. Thread-safe.</summary>
internal interface IFeedSender : IDisposable
{
    /// <summary>Allows more messages. Nothing is sent before the first call.</summary>
    void Grant(uint messages);
}

/// <summary>What a connection offers to one of its subscriptions.</summary>
/// <param name="QueueTurn">Calls a function when the connection can send, one at a time, and sends its reply unless that is null.</param>
/// <param name="States">Shared by all subscriptions of the connection.</param>
/// <param name="Buffer">Shared too. A turn may use it, also for its reply: that is serialized before the next turn.</param>
/// <param name="Loop">Has the clock.</param>
internal sealed record FeedOutput(Action<Func<Reply?>> QueueTurn, StateEncoder States, ByteWriter Buffer, IEventLoop Loop)
{
    public required Share Share { get; init; }
}

/// <summary>What all subscriptions of a node share.</summary>
internal sealed record FeedSource<TState>(
    NodeFeed<TState> Feed, IStateMachine<TState> StateMachine, ChangeEncoder Encoder, int MaxFrameBytes);

/// <inheritdoc cref="IFeedSender"/>
/// <remarks>
/// It takes turns with the other subscriptions of its connection, and reads the window only in its turn, while it has credit. So a slow
/// subscriber needs no queue at the node. It has at most one turn queued, which keeps its replies in order and its fields to one thread.
/// </remarks>
internal sealed class FeedSender<TState> : IFeedSender
{
    private const int MaxMessageBytes = 64 << 10;
    private const int MaxStateFragmentBytes = 256 << 10;

    /// <summary>While a filter skips commands, the client gets the position this often. It leaves a node that is silent.</summary>
    private static readonly TimeSpan ProgressInterval = FeedConfirmations.Interval / 2;

    private readonly FeedSource<TState> source;
    private readonly FeedOutput output;
    private readonly FeedReader<TState> reader;
    private readonly Func<RequestOutcome.Rejected?> findRejection;
    private FeedMessage? message;       // null between two messages
    private ReadOnlyMemory<byte> unsent;
    private MonotonicTime lastSentAt;
    private int stateBytes;             // the memory of the current message if it is a reset, otherwise 0
    private bool allowsReset;
    private long credit;
    private volatile bool isDisposed;

    /// <param name="source">The node's feed.</param>
    /// <param name="output">The connection.</param>
    /// <param name="request">Where to begin.</param>
    /// <param name="filter">Null for the whole feed.</param>
    /// <param name="findRejection">Checks the client's version. The feature level may rise during a subscription.</param>
    public FeedSender(
        FeedSource<TState> source, FeedOutput output, Subscription request,
        BoundFilter<TState>? filter, Func<RequestOutcome.Rejected?> findRejection)
    {
        (this.source, this.output, this.findRejection) = (source, output, findRejection);
        allowsReset = request.AcceptsReset;
        lastSentAt = output.Loop.Time;
        reader = new(source.Feed, request.After?.ToFeedPosition(), filter, output.Share);
    }

    /// <summary>Whether the client reads only <see cref="JsonForm.Plain"/>.</summary>
    public bool SendsPlainJson { get; init; }

    public void Grant(uint messages)
    {
        if (messages > 0 && Interlocked.Add(ref credit, messages) == messages) QueueTurn();
    }

    public void Dispose()
    {
        isDisposed = true;
        reader.Dispose();
    }

    private static Reply CreateFailure(Exception failure) => failure is RaftRequestException { Rejection: { } ofFilter }
        ? ofFilter.ToReply()
        : Rejections.CreateReply(
            RejectionCause.QueryFailed, $"the change feed has failed at the node: {Handshake.SanitizeForLog(failure.Message)}");

    private void QueueTurn() => output.QueueTurn(TakeTurn);

    /// <remarks>A turn that neither queues the next one nor uses credit ends the subscription.</remarks>
    private Reply? TakeTurn()
    {
        if (isDisposed)
        {
            ReleaseState();
            return null;
        }

        try
        {
            return message is null ? BeginMessage() : CreateFragment();
        }
        catch (Exception failure)
        {
            return CreateFailure(failure);
        }
    }

    private Reply? BeginMessage()
    {
        if (reader.ReadPage() is not { } current)
        {
            if (reader.Cursor.End is null) reader.Cursor.Wait(QueueTurn);
            return null;
        }

        if (findRejection() is var (cause, reason)) return Rejections.CreateReply(cause, reason);

        switch (current.Item)
        {
            case FeedItem<TState>.Reset { Cause: ResetCause.TooOld or ResetCause.OtherHistory } reset when !allowsReset:
                return new() { ResetRequired = (int)reset.Cause };

            case FeedItem<TState>.Reset reset:
                output.States.Add(() => EncodeState(reset));
                return new() { Fragment = new() };      // so that the client does not take the wait for silence

            case FeedItem<TState>.CaughtUp:
                return Send(new() { Position = current.Position.ToWire(), CaughtUp = new() }, data: default);

            default:
                return SendCommands();
        }
    }

    private Reply? SendCommands()
    {
        var records = output.Buffer;
        records.Clear();
        var isOverdue = false;
        while (reader.HasCommand && !isOverdue)
        {
            if (reader.PeekCommand() is var (appliedAt, applied))
            {
                var record = source.Encoder.Encode(appliedAt, applied);
                if (SendsPlainJson) record = ToPlain(record);
                if (records.Length > 0 && records.Length + record.Length > MaxMessageBytes) break;
                record.Write(records);
            }

            reader.TakeCommand();
            isOverdue = reader.HasFilter && output.Loop.Time - lastSentAt > ProgressInterval;
        }

        var position = reader.Position;
        if (records.Length > 0 || isOverdue) return Send(new() { Position = position.ToWire(), Changes = new() }, records.WrittenMemory);

        QueueTurn();        // the next CaughtUp tells the client how far it has come
        return null;
    }

    private ChangeRecord ToPlain(ChangeRecord record) => record with
    {
        Command = source.StateMachine.CommandSerializer.ToPlain(record.Command),
        Result = record.IsResultLost ? record.Result : source.StateMachine.ResultSerializer.ToPlain(record.Result),
    };

    private int EncodeState(FeedItem<TState>.Reset reset)
    {
        if (isDisposed) return 0;

        try
        {
            var buffer = new ArrayBufferWriter<byte>();
            source.StateMachine.StateSerializer.Serialize(reader.SelectState(reset), buffer);
            message = new() { Position = reset.Position.ToWire(), Reset = (int)reset.Cause };
            unsent = buffer.WrittenMemory;
            stateBytes = buffer.Capacity;
            QueueTurn();
            return buffer.Capacity;
        }
        catch (Exception failure)
        {
            output.QueueTurn(() => CreateFailure(failure));
            return 0;
        }
    }

    private Reply Send(FeedMessage next, ReadOnlyMemory<byte> data)
    {
        (message, unsent) = (next, data);
        var reply = CreateFragment();
        unsent = unsent.ToArray();      // the next turn overwrites the connection's buffer
        return reply;
    }

    /// <remarks>Small fragments of a state let other subscriptions continue. Commands leave at once: no budget counts them.</remarks>
    private Reply CreateFragment()
    {
        allowsReset = false;        // not before: a client that has got nothing would ask for the same reset again
        var limit = Math.Min(
            source.MaxFrameBytes - SerializationBuffer.EnvelopeBytes, stateBytes > 0 ? MaxStateFragmentBytes : int.MaxValue);
        var isLast = unsent.Length <= limit;
        var fragment = new Fragment { Data = UnsafeByteOperations.UnsafeWrap(isLast ? unsent : unsent[..limit]) };
        unsent = isLast ? default : unsent[limit..];
        if (isLast)
        {
            (fragment.Message, message) = (message, null);
            lastSentAt = output.Loop.Time;
            ReleaseState();
        }

        if (!isLast || Interlocked.Decrement(ref credit) > 0) QueueTurn();
        return new() { Fragment = fragment };
    }

    private void ReleaseState()
    {
        if (stateBytes > 0) output.States.Release(stateBytes);
        stateBytes = 0;
    }
}
