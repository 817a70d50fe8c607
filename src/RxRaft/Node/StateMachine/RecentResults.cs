namespace RxRaft;

/// <summary>The digests of the latest results of a node, for the peers that ask for them. Not thread-safe.</summary>
internal sealed class RecentResults
{
    private const int PageLength = 256, PageCount = 256;

    /// <summary>A ring. Its pages are created when they are needed, because simulations have many nodes with few commands.</summary>
    private readonly uint[]?[] pages = new uint[PageCount][];

    /// <summary>Inclusive: the entries that the node has applied itself since its last snapshot from elsewhere.</summary>
    private LogIndex first, last;

    public void Add(ResultDigest result)
    {
        var (page, slot) = Math.DivRem(result.Index.Value, PageLength);
        (pages[page % PageCount] ??= new uint[PageLength])[slot] = result.Value;
        last = result.Index;
    }

    /// <param name="index">That of a command with an outcome.</param>
    public ResultDigest Find(LogIndex index)
    {
        var (page, slot) = Math.DivRem(index.Value, PageLength);
        var isKnown = first <= index && index <= last && last.Value - index.Value < PageLength * PageCount;
        return new(index, isKnown && pages[page % PageCount] is { } values ? values[slot] : ResultDigest.Unknown);
    }

    /// <summary>Forgets the entries up to a snapshot.</summary>
    public void OnRestored(LogIndex snapshot) => first = snapshot.Next;
}
