namespace RxRaft.Verification.ModelChecking;

/// <summary>All states at one depth of the search: the partitions of all workers, indexed as one list.</summary>
internal sealed class SearchLevel(LevelPartition[] partitions)
{
    public int Count { get; } = CountStates(partitions);

    public ReadOnlySpan<int> this[int index]
    {
        get
        {
            var (partition, offset) = FindPartition(index);
            return partition[offset];
        }
    }

    public (int Parent, int Ordinal) GetPredecessor(int index)
    {
        var (partition, offset) = FindPartition(index);
        return partition.GetPredecessor(offset);
    }

    public void ReleaseStates()
    {
        foreach (var partition in partitions) partition.ReleaseStates();
    }

    private (LevelPartition Partition, int Offset) FindPartition(int index)
    {
        foreach (var partition in partitions)
        {
            if (index < partition.Count) return (partition, index);
            index -= partition.Count;
        }

        throw new ArgumentOutOfRangeException(nameof(index));
    }

    private static int CountStates(LevelPartition[] partitions)
    {
        var sum = 0;
        foreach (var partition in partitions) sum = checked(sum + partition.Count);
        return sum;
    }
}
