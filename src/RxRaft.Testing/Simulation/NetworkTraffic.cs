namespace RxRaft.Testing;

/// <summary>Counters of the messages in a <see cref="SimulatedNetwork"/>.</summary>
public readonly record struct NetworkTraffic
{
    /// <summary>Requests sent, whether answered or not. A request and its reply count as one.</summary>
    public long RpcCount { get; init; }

    /// <summary>Size of all messages sent, requests and replies, in bytes.</summary>
    public long ByteCount { get; init; }

    /// <summary>All messages sent.</summary>
    public long MessageCount { get; init; }

    /// <summary>Messages that did not arrive. Each copy of a duplicated message counts.</summary>
    public long LostMessageCount { get; init; }

    /// <summary>Returns the traffic between two moments.</summary>
    public static NetworkTraffic operator -(NetworkTraffic later, NetworkTraffic earlier) => new()
    {
        RpcCount = later.RpcCount - earlier.RpcCount,
        ByteCount = later.ByteCount - earlier.ByteCount,
        MessageCount = later.MessageCount - earlier.MessageCount,
        LostMessageCount = later.LostMessageCount - earlier.LostMessageCount,
    };
}
