namespace RxRaft;

/// <summary>The time at which a request ends without an answer, on the clock of its <see cref="IRequestChannel"/>.</summary>
internal readonly record struct Deadline(MonotonicTime At)
{
    public static readonly Deadline Never = new(MonotonicTime.Never);

    public static readonly Deadline Passed = new(MonotonicTime.Zero);

    public bool HasPassed(MonotonicTime now) => now >= At;
}
