using System.Globalization;

namespace RxRaft;

/// <summary>The numbers in the key of an <see cref="OutboxItem{T}"/>. They grow with each item, also after a restore.</summary>
internal readonly record struct OutboxKey(ulong Term, ulong Index, ulong Number) : IComparable<OutboxKey>
{
    /// <returns>Null if the text is no key.</returns>
    public static OutboxKey? Parse(ReadOnlySpan<char> text) =>
        TakeLastNumber(ref text) is { } number && TakeLastNumber(ref text) is { } index && TakeLastNumber(ref text) is { } term
            ? new(term, index, number)
            : null;

    public string Format(string outbox) => TextFormat.Invariant($"{outbox}-{Term}-{Index}-{Number}");

    public int CompareTo(OutboxKey other) => (Term, Index, Number).CompareTo((other.Term, other.Index, other.Number));

    private static ulong? TakeLastNumber(ref ReadOnlySpan<char> text)
    {
        var separator = text.LastIndexOf('-');
        if (separator < 0 || !ulong.TryParse(text[(separator + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return null;

        text = text[..separator];
        return number;
    }
}
