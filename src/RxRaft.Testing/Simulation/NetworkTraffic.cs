namespace RxRaft.Testing;

/// <summary>Counters of the messages in a <see cref="SimulatedNetwork"/>.</summary>
/// <param name="RpcCount">Requests sent, whether answered or not. A request and its reply count as one.</param>
/// <param name="ByteCount">Size of all messages sent, requests and replies, in bytes.</param>
/// <param name="MessageCount">All messages sent.</param>
/// <param name="LostMessageCount">Messages that did not arrive. Each copy of a duplicated message counts.</param>
public readonly record struct NetworkTraffic(long RpcCount, long ByteCount, long MessageCount, long LostMessageCount)
{
    /// <summary>Returns the traffic between two moments.</summary>
    public static NetworkTraffic operator -(NetworkTraffic later, NetworkTraffic earlier) => new(
        later.RpcCount - earlier.RpcCount, later.ByteCount - earlier.ByteCount,
        later.MessageCount - earlier.MessageCount, later.LostMessageCount - earlier.LostMessageCount);
}
