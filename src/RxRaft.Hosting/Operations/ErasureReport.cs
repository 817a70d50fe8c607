using System.Collections.Generic;

namespace RxRaft.Hosting;

/// <summary>Which members have finished an erasure.</summary>
public sealed record ErasureReport
{
    /// <summary>The index of the erasure's entry. The members forget what was no longer in a state there.</summary>
    public required ulong Index { get; init; }

    /// <summary>The ids of the members that have finished.</summary>
    public required IReadOnlyList<ulong> Finished { get; init; }

    /// <summary>The ids of the other members, which still have the data. See their <see cref="NodeReport.ErasedIndex"/> later.</summary>
    public required IReadOnlyList<ulong> Pending { get; init; }
}
