namespace RxRaft.Protocol;

/// <summary>How far a named stream has come: the answer to a claim.</summary>
/// <param name="AppliedCount">See <see cref="NamedStream.AppliedCount"/>.</param>
/// <param name="LastCommand">See <see cref="NamedStream.LastCommand"/>.</param>
internal readonly record struct StreamProgress(long AppliedCount, ulong LastCommand = 0)
{
    /// <summary>Returns the fingerprint of a serialized command, which is never 0. It is replicated, so it must not change.</summary>
    /// <remarks>
    /// It ignores the order of the parts between JSON's brackets and commas, because each process writes a hashed collection in another
    /// order. It also ignores the tab that marks exact JSON.
    /// </remarks>
    public static ulong GetFingerprint(ReadOnlySpan<byte> command)
    {
        const ulong FnvPrime = 0x100000001B3;
        ulong sum = 0, part = 0;
        foreach (var value in command)
        {
            var endsPart = (char)value is ',' or '{' or '}' or '[' or ']' or '\t';
            if (endsPart) sum = unchecked(sum + Randomness.Mix(part));
            part = endsPart ? 0 : unchecked((part + value + 1) * FnvPrime);
        }

        return Math.Max(1, unchecked(sum + Randomness.Mix(part)));
    }
}
