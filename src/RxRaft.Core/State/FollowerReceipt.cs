namespace RxRaft.Protocol;

/// <summary>The latest receipt of a follower: a reply that confirms a round before the write of its entries has ended.</summary>
/// <param name="Round">The round that it confirms.</param>
/// <param name="WriteTime">The usual time of the follower's writes.</param>
/// <param name="At">When the message arrived.</param>
[Experimental("RXRAFT001")]
public readonly record struct FollowerReceipt(Round Round, TimeSpan WriteTime, MonotonicTime At);
