using System.Linq;

namespace RxRaft;

/// <summary>The rows of a table, with all that follows from them. Immutable.</summary>
/// <param name="Indexes">One for each <see cref="DeclaredIndex"/>, in their order.</param>
/// <param name="Sums">See <see cref="RowDigests"/>.</param>
internal sealed record TableContent(PageTree Rows, PageTree[] Indexes, ulong[] Sums)
{
    /// <summary>Covers all stored members of all rows. It depends on no order.</summary>
    public ulong Digest => StableHash.Add(Sums[0], (ulong)Rows.Count);

    /// <inheritdoc cref="Page.Bytes"/>
    public long Bytes => Rows.Bytes + Indexes.Sum(index => index.Bytes);
}
