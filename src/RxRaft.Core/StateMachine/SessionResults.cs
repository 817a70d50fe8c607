namespace RxRaft.Protocol;

/// <summary>
/// The stored outcomes of a client's commands, by sequence number. If a command is retried, the client gets the stored outcome.
/// </summary>
/// <remarks>
/// §6.3. Most commands are applied in the order of their sequence numbers, so most outcomes are stored in order. Those of
/// commands that were overtaken are stored separately. Memory and time depend on the number of stored outcomes, not on the
/// sequence numbers. Equality compares the stored outcomes.
/// </remarks>
internal readonly struct SessionResults : IEquatable<SessionResults>
{
    private SequenceWindow<RequestOutcome<RaftResult>> InOrder { get; init; }
    private OutOfOrderResults? OutOfOrder { get; init; }                // all numbers are below the last one in order

    /// <summary>No stored outcomes.</summary>
    public static readonly SessionResults Empty = new() { FirstUnanswered = 1 };

    /// <summary>
    /// The lowest sequence number to which the client has not received an answer. Outcomes below it are not stored.
    /// </summary>
    public ulong FirstUnanswered { get; private init; }

    /// <summary>Finds the stored outcome of a command.</summary>
    /// <returns>None if the command has not been applied, or the client has already received the answer.</returns>
    public Option<RequestOutcome<RaftResult>> Find(ulong sequence) =>
        sequence < FirstUnanswered || sequence > InOrder.Last ? None
        : InOrder.Find(sequence) is { IsSome: true } inOrder ? inOrder
        : OutOfOrder is null ? None
        : OutOfOrder.Find(sequence);

    /// <summary>Adds the outcome of an applied command.</summary>
    /// <param name="sequence">A sequence number without a stored outcome.</param>
    /// <param name="outcome">Not stored if the sequence number is below <see cref="FirstUnanswered"/>.</param>
    internal SessionResults Add(ulong sequence, RequestOutcome<RaftResult> outcome) =>
        sequence < FirstUnanswered ? this
        : sequence > InOrder.Last ? this with { InOrder = InOrder.Add(sequence, outcome) }
        : this with { OutOfOrder = (OutOfOrder ?? OutOfOrderResults.Empty).Add(sequence, outcome) };

    /// <summary>Adds the outcomes of several applied commands.</summary>
    /// <param name="outcomes">
    /// In ascending order, above <see cref="Last"/>, and not below <see cref="FirstUnanswered"/>.
    /// </param>
    internal SessionResults Add(Seq<(ulong Sequence, RequestOutcome<RaftResult> Outcome)> outcomes) =>
        this with { InOrder = InOrder.Add(outcomes) };

    /// <summary>The highest sequence number held; 0 if there is none.</summary>
    internal ulong Last => InOrder.Last;

    /// <summary>Removes all outcomes below a sequence number, because the client has received those answers.</summary>
    internal SessionResults RemoveBelow(ulong below) => below <= FirstUnanswered ? this : new()
    {
        FirstUnanswered = below,
        InOrder = InOrder.RemoveBelow(below),
        OutOfOrder = OutOfOrder?.RemoveBelow(below),
    };

    /// <summary>Returns the same commands, each with the outcome of <see cref="StoredOutcomeFormat.Erase"/>.</summary>
    internal SessionResults Erase()
    {
        var erased = Empty.RemoveBelow(FirstUnanswered);
        foreach (var (sequence, outcome) in ToSortedArray()) erased = erased.Add(sequence, StoredOutcomeFormat.Erase(outcome));
        return erased;
    }

    /// <inheritdoc/>
    public bool Equals(SessionResults other) =>
        FirstUnanswered == other.FirstUnanswered && ToSortedArray().AsSpan().SequenceEqual(other.ToSortedArray());

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is SessionResults other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => FirstUnanswered.GetHashCode();

    /// <summary>Whether both have the same stored outcomes.</summary>
    public static bool operator ==(SessionResults left, SessionResults right) => left.Equals(right);

    /// <summary>Whether the stored outcomes differ.</summary>
    public static bool operator !=(SessionResults left, SessionResults right) => !left.Equals(right);

    /// <summary>Returns all stored outcomes in the order of their sequence numbers.</summary>
    /// <remarks>An array, because every snapshot may contain thousands of them.</remarks>
    internal (ulong Sequence, RequestOutcome<RaftResult> Outcome)[] ToSortedArray()
    {
        var (all, first) = (InOrder.All.ConcatStrict((OutOfOrder ?? OutOfOrderResults.Empty).All), FirstUnanswered);
        var stored = all.Filter(result => result.Number >= first).ToArray();
        System.Array.Sort(stored, static (left, right) => left.Item1.CompareTo(right.Item1));
        return stored;
    }

    /// <summary>The outcomes of commands that were overtaken by later ones. There are few, and usually none.</summary>
    /// <param name="InOrder">Those that are in order among themselves.</param>
    /// <param name="Unordered">The rest. All numbers are below the last one in <paramref name="InOrder"/>.</param>
    private sealed record OutOfOrderResults(
        SequenceWindow<RequestOutcome<RaftResult>> InOrder, Map<Ascending<ulong>, ulong, RequestOutcome<RaftResult>> Unordered)
    {
        public static readonly OutOfOrderResults Empty = new(default, default);

        public Seq<(ulong Number, RequestOutcome<RaftResult> Value)> All =>
            InOrder.All.ConcatStrict(toSeq(Unordered.AsEnumerable()));

        public Option<RequestOutcome<RaftResult>> Find(ulong sequence) =>
            sequence > InOrder.Last ? Option<RequestOutcome<RaftResult>>.None
            : InOrder.Find(sequence) is { IsSome: true } found ? found
            : Unordered.Find(sequence);

        public OutOfOrderResults Add(ulong sequence, RequestOutcome<RaftResult> outcome) =>
            sequence > InOrder.Last
                ? this with { InOrder = InOrder.Add(sequence, outcome) }
                : this with { Unordered = Unordered.Add(sequence, outcome) };

        /// <returns>Null if no outcomes are left.</returns>
        public OutOfOrderResults? RemoveBelow(ulong below)
        {
            var kept = Unordered;
            while (!kept.IsEmpty && kept.Keys.Head() is var lowest && lowest < below) kept = kept.Remove(lowest);
            var inOrder = InOrder.RemoveBelow(below);
            return kept.IsEmpty && inOrder.Last == 0 ? null : new(inOrder, kept);
        }
    }
}
