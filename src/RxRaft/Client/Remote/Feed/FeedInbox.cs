using System.Collections.Concurrent;
using System.Linq;
using System.Runtime.ExceptionServices;
using System.Threading;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>A message of the change feed with the data of its fragments.</summary>
internal sealed record ArrivedMessage(FeedMessage Message, ReadOnlyMemory<byte>[] Parts, MonotonicTime ArrivedAt)
{
    public ReadOnlyMemory<byte> JoinParts()
    {
        if (Parts is [var whole]) return whole;

        var bytes = new byte[Parts.Sum(part => part.Length)];
        var offset = 0;
        foreach (var part in Parts)
        {
            part.CopyTo(bytes.AsMemory(offset));
            offset += part.Length;
        }

        return bytes;
    }
}

/// <summary>Passes the messages of one subscription from the client's loop to the subscriber. Its credit limits their number.</summary>
/// <param name="resume">Runs the subscriber on another thread.</param>
internal sealed class FeedInbox(Action<Action> resume)
{
    private readonly ConcurrentQueue<ArrivedMessage> messages = new();
    private Action? waiter;
    private volatile Exception? failure;
    private volatile bool isClosed;

    /// <summary>Whether the subscriber gets nothing more.</summary>
    public bool IsClosed => isClosed;

    public void Add(ArrivedMessage message)
    {
        messages.Enqueue(message);
        Wake();
    }

    /// <summary>Lets <see cref="Take"/> throw after the last message.</summary>
    public void Fail(Exception reason)
    {
        failure = reason;
        Wake();
    }

    public void Close()
    {
        isClosed = true;
        Wake();
    }

    /// <returns>Null if there is no message now.</returns>
    public ArrivedMessage? Take()
    {
        var knownFailure = failure;     // first, because no message follows it
        if (messages.TryDequeue(out var message)) return message;

        if (knownFailure is not null) ExceptionDispatchInfo.Throw(knownFailure);
        return null;
    }

    /// <summary>Resumes the subscriber once, when there is a message or an end.</summary>
    public void Wait(Action subscriber)
    {
        Interlocked.Exchange(ref waiter, subscriber);
        if (!messages.IsEmpty || failure is not null || isClosed) Wake();
    }

    private void Wake()
    {
        if (Interlocked.Exchange(ref waiter, null) is { } woken) resume(woken);
    }
}
