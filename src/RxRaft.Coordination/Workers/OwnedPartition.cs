namespace RxRaft.Coordination;

/// <summary>One uninterrupted period in which a member owns a partition.</summary>
public sealed record OwnedPartition
{
    /// <inheritdoc cref="PartitionContext.Number"/>
    public required int Number { get; init; }

    /// <summary>The fencing token of the owner's work. It is higher than the tokens of all earlier owners, even after a restore.</summary>
    public required long FencingToken { get; init; }

    /// <summary>The member that owns the partition.</summary>
    public required GroupMember Owner { get; init; }
}
