namespace RxRaft.Protocol;

/// <summary>What a leader has recorded about a follower that receives a snapshot, and then the entries after it.</summary>
/// <param name="ReceivedBytes">The acknowledged bytes of the snapshot, at the last heartbeat.</param>
/// <param name="MatchIndex">The follower's match index at the last heartbeat.</param>
/// <param name="Credit">
/// How much longer the leader waits without progress. Every <see cref="SnapshotPolicy.MinCatchUpBytesPerSecond"/> acknowledged bytes
/// add a second, up to <see cref="SnapshotPolicy.CatchUpGracePeriod"/>.
/// </param>
/// <param name="UpToDateFor">For how long the leader has been able to send all committed entries to the follower.</param>
/// <param name="IsAbandoned">Whether the leader keeps nothing for the follower. This ends when the credit is full again.</param>
[Experimental("RXRAFT001")]
public sealed record CatchUpProgress(long ReceivedBytes, LogIndex MatchIndex, TimeSpan Credit, TimeSpan UpToDateFor, bool IsAbandoned);
