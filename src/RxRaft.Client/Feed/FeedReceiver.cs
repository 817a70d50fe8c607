using System.Diagnostics;
using System.Threading.Channels;
using Google.Protobuf;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>A subscription at one node: joins the fragments of its messages, and grants credit for those that were read.</summary>
/// <remarks>The thread of the connections only collects bytes. The subscriber parses them, so it delays no other reply.</remarks>
internal sealed class FeedReceiver : IDisposable
{
    /// <summary>So many messages may be on their way or unread.</summary>
    private const int Credit = 4;

    private readonly Channel<(List<ByteString> Fragments, long ArrivedAt)> messages =
        Channel.CreateUnbounded<(List<ByteString>, long)>();

    private readonly NodeConnection connection;
    private readonly SocketThread thread;
    private readonly TimeSpan maxSilence;
    private readonly IDisposable sent;
    private readonly ulong id;
    private List<ByteString> fragments = [];        // only the thread of the connections uses it
    private long lastActiveAt = Stopwatch.GetTimestamp();
    private volatile IDisposable? silenceTimer;
    private volatile bool isDisposed;

    /// <param name="connection">The node.</param>
    /// <param name="thread">The thread of the connection.</param>
    /// <param name="subscription">The request. Its credit is set here.</param>
    /// <param name="maxSilence">The subscription ends if the node could send a message for this time, and does not.</param>
    public FeedReceiver(NodeConnection connection, SocketThread thread, Subscription subscription, TimeSpan maxSilence)
    {
        (this.connection, this.thread, this.maxSilence) = (connection, thread, maxSilence);
        subscription.Credit = Credit;
        sent = connection.Send(new() { Subscribe = subscription }, OnReply, out id);
        silenceTimer = thread.Schedule(maxSilence, CheckSilence);
    }

    /// <summary>The reply with which the node has ended the subscription; null if there is none.</summary>
    public Reply? LastReply { get; private set; }

    /// <summary>Ends the subscription after the messages that have arrived completely. Can be called from any thread.</summary>
    public void End() => messages.Writer.TryComplete();

    /// <returns>The next message; null at the end. Continues on the thread pool if it has to wait.</returns>
    public async ValueTask<FeedMessage?> ReadAsync()
    {
        while (await messages.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            Volatile.Write(ref lastActiveAt, Stopwatch.GetTimestamp());
            messages.Reader.TryRead(out var received);
            connection.GrantCredit(id, messages: 1);
            var message = Parse(received.Fragments);

            // A mark that has waited for a slow subscriber no longer proves anything.
            if (message.CaughtUp is null || Stopwatch.GetElapsedTime(received.ArrivedAt) < FeedConfirmations.Interval) return message;
        }

        return null;
    }

    public void Dispose()
    {
        isDisposed = true;
        silenceTimer?.Dispose();
        sent.Dispose();
    }

    private static FeedMessage Parse(List<ByteString> parts)
    {
        if (parts is [var whole]) return FeedMessage.Parser.ParseFrom(whole);

        var bytes = new byte[parts.Sum(part => part.Length)];
        var offset = 0;
        foreach (var part in parts)
        {
            part.CopyTo(bytes, offset);
            offset += part.Length;
        }

        return FeedMessage.Parser.ParseFrom(bytes);
    }

    private void OnReply(Reply reply)
    {
        var now = Stopwatch.GetTimestamp();
        Volatile.Write(ref lastActiveAt, now);
        if (reply.Fragment is not { } fragment)
        {
            LastReply = reply;
            End();
            return;
        }

        fragments.Add(fragment.Data);
        if (!fragment.IsLast) return;

        messages.Writer.TryWrite((fragments, now));
        fragments = [];
    }

    /// <remarks>A large state may take any time. Meanwhile the pings of the connection show whether the node is alive.</remarks>
    private void CheckSilence()
    {
        if (isDisposed) return;

        var mayWait = fragments.Count > 0 || messages.Reader.Count == Credit;
        var remaining = mayWait ? maxSilence : maxSilence - Stopwatch.GetElapsedTime(Volatile.Read(ref lastActiveAt));
        if (remaining > TimeSpan.Zero) silenceTimer = thread.Schedule(remaining, CheckSilence);
        else End();
    }
}
