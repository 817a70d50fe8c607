namespace RxRaft.Coordination;

/// <summary>One uninterrupted time in which a member owns a partition.</summary>
/// <param name="Number">From 0 to one below the number of partitions.</param>
/// <param name="FencingToken">
/// Above those of all earlier owners, also after a restore. Store it in 64 bits. A process can be paused just before a write, so send the
/// token with each write, and let the store reject it if it has seen a higher one for this partition.
/// </param>
/// <param name="Owner">The member.</param>
public sealed record OwnedPartition(int Number, long FencingToken, GroupMember Owner);
