namespace RxRaft;

/// <summary>Encoded keys, or entries of an index: from one to before another, which is null at the end of the table.</summary>
internal readonly record struct RowBounds(byte[] Start, byte[]? End)
{
    public bool IsReversed { get; init; }

    /// <summary>The value that all rows have in the index; null if they may have several.</summary>
    public byte[]? Value { get; init; }

    /// <summary>The first items of a tuple that all rows have. A further bound names only the rest.</summary>
    public byte[] Prefix { get; init; } = [];

    /// <summary>Returns the least key above all that begin with some bytes; null if there is none.</summary>
    public static byte[]? FindEndOfPrefix(byte[] prefix)
    {
        var last = prefix.AsSpan().LastIndexOfAnyExcept(byte.MaxValue);
        return last < 0 ? null : [.. prefix.AsSpan(..last), (byte)(prefix[last] + 1)];
    }
}
