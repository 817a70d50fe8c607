namespace RxRaft.Coordination;

/// <summary>One uninterrupted time in which a member owns a partition.</summary>
public sealed record OwnedPartition
{
    /// <inheritdoc cref="PartitionContext.Number"/>
    public required int Number { get; init; }

    /// <summary>The fencing token that the owner's work has. It is above those of all earlier owners, also after a restore.</summary>
    public required long FencingToken { get; init; }

    /// <summary>The member.</summary>
    public required GroupMember Owner { get; init; }
}
