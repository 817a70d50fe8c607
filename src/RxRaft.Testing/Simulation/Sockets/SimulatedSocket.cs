using System.Collections.Generic;
using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>One end of a simulated TCP connection, with the behaviour of Linux.</summary>
/// <remarks>Acknowledgements are not simulated: bytes need only their own direction, and a read frees room at once.</remarks>
internal sealed class SimulatedSocket : ISocket
{
    /// <summary>RFC 6298 for a request to connect, and Linux for data.</summary>
    private static readonly TimeSpan FirstConnectRetry = TimeSpan.FromSeconds(1), FirstDataRetry = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan MaxRetry = TimeSpan.FromMinutes(2);

    /// <summary>A slow path delivers in pieces that take this time.</summary>
    private static readonly TimeSpan SegmentTime = TimeSpan.FromMilliseconds(10);

    private readonly NetworkPath outward, inward;
    private readonly Queue<Segment> underWay = new();
    private readonly Queue<byte[]> arrived = new();
    private readonly SocketWaiter reader = new(), writer = new();
    private SimulatedSocket? other;
    private int readOfFirst;
    private bool hasSentEnd, hasReceivedEnd;
    private SocketError error;
    private DateTimeOffset busyUntil;

    public SimulatedSocket(SocketProcess process, IPEndPoint local, IPEndPoint remote)
    {
        (Process, LocalEndPoint, RemoteEndPoint) = (process, local, remote);
        (outward, inward) = (World.GetPath(local.Address, remote.Address), World.GetPath(remote.Address, local.Address));
        World.OpenSockets.Add(this);
    }

    private enum SegmentKind { Data, End, Reset }

    public SocketProcess Process { get; }

    public IPEndPoint LocalEndPoint { get; }

    public IPEndPoint RemoteEndPoint { get; }

    public long BytesReceived { get; private set; }

    public long BytesSent { get; private set; }

    public bool HasUnreadBytes => arrived.Count > 0;

    /// <summary>Whether bytes that it has sent are on their way, and will arrive.</summary>
    public bool IsSending => underWay.Count > 0 && !IsBlocked;

    public bool IsClosed { get; private set; }

    /// <summary>Whether all that this end sends is lost, as behind a firewall that has forgotten the connection.</summary>
    public bool IsBlackHole { get; set; }

    private SimulatedSockets World => Process.World;

    private IScheduler Scheduler => World.Scheduler;

    private bool HasFailed => IsClosed || error != SocketError.Success;

    private bool IsBlocked => outward.IsBlocked || IsBlackHole;

    private int Room => (int)Math.Max(0, World.BufferBytes - (BytesSent - other!.BytesReceived));

    /// <summary>A writer waits for this. Otherwise partial reads would shrink all segments to single bytes (RFC 1122, 4.2.3.4).</summary>
    private bool HasRoomForPacket => Room >= Math.Min(1_460, World.BufferBytes);

    /// <param name="onAnswered">Gets whether the connection was accepted.</param>
    public void Connect(Action<bool> onAnswered) => Scheduler.Schedule(outward.Latency, () => Knock(onAnswered, FirstConnectRetry));

    public int Read(Span<byte> buffer)
    {
        if (!HasUnreadBytes)
        {
            if (hasReceivedEnd && !IsClosed) throw new EndOfStreamException("The peer closed the connection");
            ThrowIfFailed();
        }

        var count = 0;
        while (count < buffer.Length && arrived.TryPeek(out var first))
        {
            var length = World.DrawLength(Math.Min(first.Length - readOfFirst, buffer.Length - count));
            first.AsSpan(readOfFirst, length).CopyTo(buffer[count..]);
            count += length;
            readOfFirst += length;
            if (readOfFirst < first.Length) break;

            arrived.Dequeue();
            readOfFirst = 0;
        }

        BytesReceived += count;
        if (count > 0 && other!.HasRoomForPacket) other.writer.Wake();
        return count;
    }

    public int Write(ReadOnlySpan<byte> bytes)
    {
        ThrowIfFailed();
        if (hasSentEnd) throw CreateException(SocketError.Shutdown);

        var count = World.DrawLength(Math.Min(bytes.Length, Room));
        var segmentBytes = (int)Math.Clamp(outward.BytesPerSecond * SegmentTime.TotalSeconds, 1, 64 << 10);
        for (var offset = 0; offset < count; offset += segmentBytes)
            Send(SegmentKind.Data, bytes[offset..Math.Min(count, offset + segmentBytes)].ToArray());
        BytesSent += count;
        World.OnWritten?.Invoke(this, bytes[..count]);
        return count;
    }

    public void WhenReadable(IEventLoop loop, Action action) => reader.Wait(loop, action, HasFailed || HasUnreadBytes || hasReceivedEnd);

    public void WhenWritable(IEventLoop loop, Action action) => writer.Wait(loop, action, HasFailed || hasSentEnd || HasRoomForPacket);

    public void EndWriting()
    {
        if (!hasSentEnd && !HasFailed) Send(SegmentKind.End, []);
        hasSentEnd = true;
    }

    public void SetUnresponsiveTimeout(TimeSpan timeout) => Probe(timeout / 2, hasMissedOne: false);

    /// <summary>Closes the socket. With unread bytes, the other side gets a reset.</summary>
    public void Dispose()
    {
        if (HasUnreadBytes) Abort();
        EndWriting();
        Vanish();
    }

    /// <summary>Closes the socket with a reset.</summary>
    public void Abort()
    {
        if (!HasFailed) Send(SegmentKind.Reset, []);
        Vanish();
    }

    /// <summary>Closes the socket, and tells the other side nothing.</summary>
    public void Vanish()
    {
        if (IsClosed) return;

        IsClosed = true;
        arrived.Clear();
        World.OpenSockets.Remove(this);
        Fail(SocketError.OperationAborted);
    }

    /// <summary>Lets this end receive a reset, as from a firewall. The other end learns of it when it sends.</summary>
    public void Reset() => Fail(SocketError.ConnectionReset);

    private static IOException CreateException(SocketError error)
    {
        var cause = new SocketException((int)error);
        return new(cause.Message, cause);
    }

    private void Knock(Action<bool> onAnswered, TimeSpan retry)
    {
        if (IsClosed) return;

        var listener = World.Listeners.GetValueOrDefault(RemoteEndPoint);
        if (IsBlocked || inward.IsBlocked || listener is { IsFull: true })
        {
            Scheduler.Schedule(retry, () => Knock(onAnswered, Durations.Min(2 * retry, MaxRetry)));
            return;
        }

        listener?.Add(other = new(listener.Process, RemoteEndPoint, LocalEndPoint) { other = this });
        var delay = inward.Latency + (listener is null ? World.RefusalDelay : TimeSpan.Zero);
        Scheduler.Schedule(delay, () => onAnswered(listener is not null));
    }

    /// <summary>The keep-alive of TCP: two probes without an answer end the connection.</summary>
    private void Probe(TimeSpan interval, bool hasMissedOne) => Scheduler.Schedule(interval, () =>
    {
        if (HasFailed) return;

        var isMissed = IsBlocked || other!.IsBlocked;
        if (isMissed && hasMissedOne) Fail(SocketError.TimedOut);
        else if (!isMissed && other is { HasFailed: true, underWay.Count: 0 }) Reset();
        else Probe(interval, isMissed);
    });

    private void Send(SegmentKind kind, byte[] bytes)
    {
        if (other is null) return;

        var now = Scheduler.Now;
        busyUntil = (busyUntil > now ? busyUntil : now) + TimeSpan.FromSeconds(bytes.Length / outward.BytesPerSecond);
        underWay.Enqueue(new(kind, bytes, busyUntil + outward.Latency));
        if (underWay.Count == 1) DeliverAfter(underWay.Peek().Arrival - now, FirstDataRetry);
    }

    private void DeliverAfter(TimeSpan delay, TimeSpan retry) => Scheduler.Schedule(delay, () =>
    {
        if (IsBlocked && !other!.HasFailed)
        {
            DeliverAfter(retry, Durations.Min(2 * retry, MaxRetry));
            return;
        }

        var now = Scheduler.Now;
        while (underWay.TryPeek(out var first) && first.Arrival <= now)
        {
            underWay.Dequeue();
            if (!IsBlocked) other!.Receive(first);
        }

        if (underWay.TryPeek(out var next)) DeliverAfter(next.Arrival - now, FirstDataRetry);
    });

    private void Receive(Segment segment)
    {
        if (segment.Kind == SegmentKind.Reset) Reset();
        else if (HasFailed) Send(SegmentKind.Reset, []);
        else if (segment.Kind == SegmentKind.End) hasReceivedEnd = true;
        else arrived.Enqueue(segment.Bytes);
        reader.Wake();
    }

    private void Fail(SocketError cause)
    {
        if (error == SocketError.Success) error = cause;
        reader.Wake();
        writer.Wake();
    }

    private void ThrowIfFailed()
    {
        if (HasFailed) throw CreateException(error);
    }

    private sealed record Segment(SegmentKind Kind, byte[] Bytes, DateTimeOffset Arrival);
}
