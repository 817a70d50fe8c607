namespace RxRaft.Coordination;

/// <summary>One run of work on a partition. Its fencing token is above those of all earlier owners, also after a restore.</summary>
public sealed class PartitionContext : WorkContext
{
    /// <summary>Creates a context that reports to nothing, for a unit test of your work.</summary>
    /// <param name="number">The value of <see cref="Number"/>.</param>
    /// <param name="fencingToken">The value of <see cref="WorkContext.FencingToken"/>.</param>
    public PartitionContext(int number, long fencingToken) : base(fencingToken) => Number = number;

    internal PartitionContext(int number, WorkContext run) : base(run) => Number = number;

    /// <summary>The number of the partition, from 0 to one below the number of partitions.</summary>
    public int Number { get; }
}
