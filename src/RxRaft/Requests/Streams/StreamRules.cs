namespace RxRaft;

/// <summary>What all streams of commands accept, and what they wait for.</summary>
internal static class StreamRules
{
    /// <summary>Returns whether a stream waits and tries again. A cluster without space is an outage too, and has an alarm.</summary>
    public static bool IsTemporary<T>(RequestOutcome<T> outcome) =>
        outcome.IsRetryable
        || outcome is RequestOutcome<T>.Rejected(RejectionCause.LowDiskSpace or RejectionCause.LogFull or RejectionCause.StateFull, _);

    public static StreamName CheckName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return StreamName.IsValid(name)
            ? new(name)
            : throw new ArgumentException($"The name of the stream is '{name}': {StreamName.Rule}", nameof(name));
    }

    public static InvalidOperationException CreateNullSource(string name) =>
        new($"The function of the stream '{name}' has returned null: return an empty sequence if no command remains");
}
