namespace RxRaft.Links;

/// <summary>What happens to a <see cref="FeedRoute"/>.</summary>
internal closed record FeedInput
{
    /// <summary>A tick, with the time at which a read of the node's connection has last ended within a frame.</summary>
    public sealed record Tick(MonotonicTime LastPartialFrameAt) : FeedInput;

    public sealed record RouteChanged(ClientRoute Route) : FeedInput;

    /// <summary>A part of a message has arrived, but not its last one.</summary>
    public sealed record FragmentArrived : FeedInput;

    public sealed record MessageArrived : FeedInput;

    /// <summary>The subscriber has taken a message.</summary>
    public sealed record MessageRead : FeedInput;

    /// <summary>The node cannot continue without a reset. The cause is its number in client.proto.</summary>
    public sealed record ResetRequired(int Cause) : FeedInput;

    public sealed record Rejected(RequestOutcome.Rejected Rejection) : FeedInput;

    /// <summary>The node has ended the subscription in another way.</summary>
    public sealed record Ended : FeedInput;
}

/// <summary>What a <see cref="FeedRoute"/> wants done.</summary>
internal closed record FeedEffect
{
    /// <summary>Subscribes after the last message that has arrived. With a cause, it asks the node for a reset.</summary>
    public sealed record Subscribe(long Link, Option<int> ResetCause, int Credit) : FeedEffect;

    /// <summary>Ends the subscription at the node, and drops an incomplete message.</summary>
    public sealed record Unsubscribe : FeedEffect;

    /// <summary>Allows the node to send so many more messages.</summary>
    public sealed record Grant(int Credit) : FeedEffect;

    /// <summary>Ends the change feed, after the messages that have arrived.</summary>
    public sealed record Fail(RequestOutcome.Rejected Rejection) : FeedEffect;
}
