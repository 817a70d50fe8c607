using System.Collections.Immutable;
using System.Linq;

namespace RxRaft;

/// <summary>Some rows of a range, and the cursor for the next ones. Two pages with equal rows and cursors are equal.</summary>
public sealed record RowPage<TRow>
{
    /// <summary>In the order of the range.</summary>
    public required ImmutableArray<TRow> Rows { get; init; }

    /// <summary>The argument <c>after</c> for the next page, as text for a URL; null if no row follows.</summary>
    public string? Next { get; init; }

    /// <inheritdoc/>
    public bool Equals(RowPage<TRow>? other) => other is not null && Next == other.Next && Enumerable.SequenceEqual(Rows, other.Rows);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Rows.Length, Next);
}
