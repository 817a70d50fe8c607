using System.Diagnostics;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>A subscription at one node: joins the fragments of its messages, and grants credit for those that were read.</summary>
/// <remarks>The thread of the connections only collects bytes. The subscriber parses them, so it delays no other reply.</remarks>
internal sealed class FeedReceiver : IDisposable
{
    /// <summary>So many messages may be on their way or unread.</summary>
    private const int Credit = 4;

    /// <summary>Credit is returned for so many messages at once, which saves requests.</summary>
    private const int CreditStep = Credit / 2;

    private readonly Lock gate = new();
    private readonly Queue<(FeedMessage Message, ReadOnlyMemory<byte>[] Parts, long ArrivedAt)> messages = new();
    private readonly List<ReadOnlyMemory<byte>> parts = [];     // only the thread of the connections uses it
    private readonly NodeConnection connection;
    private readonly SocketThread thread;
    private readonly TimeSpan maxSilence;
    private readonly Action<Action> resume;
    private readonly IDisposable sent;
    private readonly ulong id;
    private Action? waiter;
    private bool hasEnded;
    private uint readCount;
    private long lastActiveAt = Stopwatch.GetTimestamp();
    private volatile IDisposable? silenceTimer;
    private volatile bool isDisposed;

    /// <param name="connection">The node.</param>
    /// <param name="thread">The thread of the connection.</param>
    /// <param name="subscription">The request. Its credit is set here.</param>
    /// <param name="maxSilence">The subscription ends if the subscriber has read all, and gets nothing for this time.</param>
    /// <param name="resume">Runs the subscriber on another thread.</param>
    public FeedReceiver(
        NodeConnection connection, SocketThread thread, Subscription subscription, TimeSpan maxSilence, Action<Action> resume)
    {
        (this.connection, this.thread, this.maxSilence, this.resume) = (connection, thread, maxSilence, resume);
        Next = new(ResumeWhenReadable);
        subscription.Credit = Credit;
        sent = connection.Send(new() { Subscribe = subscription }, OnReply, out id);
        silenceTimer = thread.Schedule(maxSilence, CheckSilence);
    }

    /// <summary>The reply with which the node has ended the subscription; null if there is none.</summary>
    public Reply? LastReply { get; private set; }

    /// <summary>Await it after <see cref="Read"/> has returned null, and then read again.</summary>
    public ThreadSwitch Next { get; }

    /// <summary>Whether the subscription has ended, and all its messages were read.</summary>
    public bool IsFinished
    {
        get { lock (gate) return hasEnded && messages.Count == 0; }
    }

    /// <summary>Ends the subscription after the messages that have arrived completely. Can be called from any thread.</summary>
    public void End()
    {
        lock (gate) hasEnded = true;
        Wake();
    }

    /// <returns>The next message with its data; null if there is none now.</returns>
    public (FeedMessage Message, ReadOnlyMemory<byte> Data)? Read()
    {
        while (true)
        {
            (FeedMessage Message, ReadOnlyMemory<byte>[] Parts, long ArrivedAt) next;
            lock (gate)
            {
                if (!messages.TryDequeue(out next)) return null;

                lastActiveAt = Stopwatch.GetTimestamp();
            }

            if (++readCount % CreditStep == 0) connection.GrantCredit(id, CreditStep);

            // A mark that has waited for a slow subscriber no longer proves anything.
            if (next.Message.CaughtUp is null || Stopwatch.GetElapsedTime(next.ArrivedAt) < FeedConfirmations.Interval)
                return (next.Message, Join(next.Parts));
        }
    }

    public void Dispose()
    {
        isDisposed = true;
        silenceTimer?.Dispose();
        sent.Dispose();
    }

    private static ReadOnlyMemory<byte> Join(ReadOnlyMemory<byte>[] parts)
    {
        if (parts is [var whole]) return whole;

        var bytes = new byte[parts.Sum(part => part.Length)];
        var offset = 0;
        foreach (var part in parts)
        {
            part.CopyTo(bytes.AsMemory(offset));
            offset += part.Length;
        }

        return bytes;
    }

    private void OnReply(Reply reply)
    {
        if (reply.Fragment is not { } fragment)
        {
            LastReply = reply;
            End();
            return;
        }

        parts.Add(fragment.Data.Memory);
        if (fragment.Message is not { } message) return;

        lock (gate)
        {
            lastActiveAt = Stopwatch.GetTimestamp();
            if (!hasEnded) messages.Enqueue((message, [.. parts], lastActiveAt));
        }

        parts.Clear();
        Wake();
    }

    private void ResumeWhenReadable(Action continuation)
    {
        lock (gate) waiter = continuation;
        Wake();
    }

    private void Wake()
    {
        Action? woken;
        lock (gate)
        {
            if (messages.Count == 0 && !hasEnded) return;

            (woken, waiter) = (waiter, null);
        }

        if (woken is not null) resume(woken);
    }

    /// <remarks>
    /// A large state may take any time, and so may a message on a full link. Meanwhile the pings of the connection show whether the node is
    /// alive. To subscribe again would only put the same data on that link once more.
    /// </remarks>
    private void CheckSilence()
    {
        if (isDisposed) return;

        TimeSpan silence;
        lock (gate)
        {
            var mayWait = parts.Count > 0 || messages.Count > 0;
            silence = mayWait ? TimeSpan.Zero : Stopwatch.GetElapsedTime(Math.Max(lastActiveAt, connection.LastPartialFrameAt));
        }

        if (silence < maxSilence) silenceTimer = thread.Schedule(maxSilence - silence, CheckSilence);
        else End();
    }
}
