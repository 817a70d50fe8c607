namespace RxRaft.Testing;

/// <summary>Delta debugging: minimizes a failure-inducing input.</summary>
/// <remarks>
/// The algorithm ddmin of Zeller and Hildebrandt, <i>Simplifying and Isolating Failure-Inducing Input</i>, 2002. Tests only
/// complements, not subsets, because later events depend on earlier ones.
/// </remarks>
internal static class DeltaDebugging
{
    /// <summary>Returns a 1-minimal part of a failing input: it still fails, but not without any single element.</summary>
    /// <param name="input">An input that fails.</param>
    /// <param name="fails">Tests a part of the input.</param>
    public static T[] Minimize<T>(T[] input, Func<T[], bool> fails)
    {
        for (var size = Math.Max(1, input.Length / 2); ; size = Math.Max(1, size / 2))
        {
            var lengthBefore = input.Length;
            input = RemoveChunks(input, size, fails);
            if (size == 1 && input.Length == lengthBefore) return input;
        }
    }

    /// <summary>Removes chunks of one size where the rest still fails, from the end to the start.</summary>
    private static T[] RemoveChunks<T>(T[] input, int size, Func<T[], bool> fails)
    {
        for (var end = input.Length; end > 0; end -= size)
        {
            var start = Math.Max(0, end - size);
            T[] complement = [.. input[..start], .. input[end..]];
            if (fails(complement)) input = complement;
        }

        return input;
    }
}
