namespace RxRaft.Protocol;

/// <summary>What a leader keeps of the message with which a follower has confirmed a request before its write has ended.</summary>
/// <param name="Round">That of the request.</param>
/// <param name="WriteTime">The usual time of the follower's writes.</param>
/// <param name="At">When the message arrived.</param>
[Experimental("RXRAFT001")]
public readonly record struct FollowerReceipt(Round Round, TimeSpan WriteTime, MonotonicTime At);
