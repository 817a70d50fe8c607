namespace RxRaft.Protocol;

/// <summary>The result of an election or pre-vote, as far as votes have been counted.</summary>
[Experimental("RXRAFT001")]
public enum VoteResult
{
    /// <summary>Neither won nor lost yet.</summary>
    Pending,

    /// <summary>A quorum has granted its votes.</summary>
    Won,

    /// <summary>So many voters have rejected the request that a quorum is no longer possible.</summary>
    Lost,
}
