using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace RxRaft;

/// <summary>A position in the change feed. It means the same at every node, so a subscription can continue anywhere.</summary>
/// <param name="History">The identity of the cluster. It changes when the cluster is re-created, restored or recovered.</param>
/// <param name="Term">
/// The term of the entry. It shows that an index was used again with the same identity, after disks were replaced by old copies.
/// </param>
/// <param name="Index">The index of the entry. Indexes in a feed have gaps, because not every entry is an applied command.</param>
/// <remarks>To store a position, use its text: at most 54 ASCII characters, which need no escaping in a URL or an HTTP header.</remarks>
public readonly record struct FeedPosition(ClusterIdentity History, Term Term, LogIndex Index) : IParsable<FeedPosition>
{
    internal FeedPosition(ClusterIdentity history, LogPosition entry) : this(history, entry.Term, entry.Index) { }

    internal LogPosition Entry => new(Term, Index);

    /// <summary>Reads the text that <see cref="ToString"/> has returned.</summary>
    /// <exception cref="FormatException">The text is not a position.</exception>
    public static FeedPosition Parse(string text) => TryParse(text, out var position)
        ? position
        : throw new FormatException($"'{text}' is not a change feed position: pass the text of a {nameof(FeedPosition)} unchanged");

    /// <summary>Reads the text that <see cref="ToString"/> has returned.</summary>
    /// <returns>False if the text is null, or not a position.</returns>
    public static bool TryParse([NotNullWhen(true)] string? text, out FeedPosition position)
    {
        position = default;
        if (text?.Split('-', count: 4) is not [var first, var second, var third]
            || !ulong.TryParse(first, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var history)
            || !ulong.TryParse(second, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var term)
            || !ulong.TryParse(third, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
            return false;

        position = new(new ClusterIdentity(history), new Term(term), new LogIndex(index));
        return true;
    }

    static FeedPosition IParsable<FeedPosition>.Parse(string s, IFormatProvider? provider) => Parse(s);

    static bool IParsable<FeedPosition>.TryParse([NotNullWhen(true)] string? s, IFormatProvider? provider, out FeedPosition result) =>
        TryParse(s, out result);

    /// <summary>Returns a text like <c>9f3c51e07a2b44d8-1a2ad0e7a00-1207</c>, which ends with the index.</summary>
    public override string ToString() => TextFormat.Invariant($"{History.Value:x16}-{Term.Value:x}-{Index.Value}");
}
