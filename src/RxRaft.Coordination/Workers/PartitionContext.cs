namespace RxRaft.Coordination;

/// <summary>One execution of work on a partition. Its fencing token is higher than any earlier owner's, even after a restore.</summary>
public sealed class PartitionContext : WorkContext
{
    /// <summary>Creates a context for a unit test of your work. Such a context does not report anywhere.</summary>
    /// <param name="number">The value of <see cref="Number"/>.</param>
    /// <param name="fencingToken">The value of <see cref="WorkContext.FencingToken"/>.</param>
    public PartitionContext(int number, long fencingToken) : base(fencingToken) => Number = number;

    internal PartitionContext(int number, WorkContext run) : base(run) => Number = number;

    /// <summary>The number of the partition, from 0 to one below the number of partitions.</summary>
    public int Number { get; }
}
