namespace RxRaft.Verification.ModelChecking;

/// <summary>Bounds of the state space that the model checker explores.</summary>
/// <remarks>
/// All counts apply to a whole behaviour of the cluster, not to each node. A state with a log longer than
/// <see cref="Entries"/> is checked, but its successors are not explored.
/// </remarks>
internal sealed record Bounds
{
    /// <summary>Highest term in which a node can start an election. Default 2, at most 7.</summary>
    public int Terms { get; init; } = 2;

    /// <summary>Maximum length of a log, including the no-op entries of leaders. Default 2, at most 64.</summary>
    public int Entries { get; init; } = 2;

    /// <summary>Number of commands that clients propose, each to a leader. Default 1.</summary>
    public int Proposals { get; init; } = 1;

    /// <summary>Number of reads that clients request, each from a leader or a node with a known leader. Default 0, at most 4.</summary>
    public int Reads { get; init; }

    /// <summary>
    /// Number of election timeouts that expire: at nodes without a leader, and at leaders without replies from a quorum. Default 2.
    /// </summary>
    public int Timeouts { get; init; } = 2;

    /// <summary>Number of periodic heartbeats, in addition to the messages that leaders send immediately. Default 0.</summary>
    public int Heartbeats { get; init; }

    /// <summary>Number of crashes, between two steps or during a step. Default 0.</summary>
    public int Crashes { get; init; }

    /// <summary>Number of times that a node restarts with a blank disk. Default 0; less than the number of voters.</summary>
    public int Wipes { get; init; }

    /// <summary>Number of times that a node restarts with a disk that it had before a wipe. Default 0.</summary>
    public int Returns { get; init; }

    /// <summary>Number of times that a node without a place in a cluster asks the listed members again. Default 0.</summary>
    public int Discoveries { get; init; }

    /// <summary>Number of messages that are delivered twice or sent again. Default 0.</summary>
    public int Duplicates { get; init; }

    /// <summary>Number of membership changes that clients request. Default 0.</summary>
    public int MembershipChanges { get; init; }

    /// <summary>Number of leadership transfers that clients request. Default 0.</summary>
    public int Transfers { get; init; }

    /// <summary>
    /// Maximum number of in-flight messages in a state. If there are more, the checker tries every selection of this size
    /// and treats the other messages as lost. Default 4, at most 16.
    /// </summary>
    public int InFlight { get; init; } = 4;

    /// <summary>Maximum number of steps in a behaviour. Unbounded by default.</summary>
    public int Depth { get; init; } = int.MaxValue;

    /// <summary>Number of distinct states after which the search stops, at the end of the current level. Default 10^9.</summary>
    public long States { get; init; } = 1_000_000_000;

    /// <summary>Descriptions of all invalid bounds, each with its value.</summary>
    public Seq<string> Problems => GetProblems(static name => name);

    /// <summary>Describes all invalid bounds under other names, for example those of command-line options.</summary>
    /// <param name="getDisplayName">Maps the property name of a bound to the name in the description.</param>
    public Seq<string> GetProblems(Func<string, string> getDisplayName) =>
        Seq<(string Name, long Value, long Minimum, long Maximum)>(
            (nameof(Terms), Terms, 1, 7), (nameof(Entries), Entries, 1, 64), (nameof(Proposals), Proposals, 0, 255),
            (nameof(Reads), Reads, 0, 4), (nameof(Timeouts), Timeouts, 1, 255),
            (nameof(Heartbeats), Heartbeats, 0, 255), (nameof(Crashes), Crashes, 0, 255),
            (nameof(Wipes), Wipes, 0, 255), (nameof(Returns), Returns, 0, 255), (nameof(Discoveries), Discoveries, 0, 255),
            (nameof(Duplicates), Duplicates, 0, 255), (nameof(MembershipChanges), MembershipChanges, 0, 255),
            (nameof(Transfers), Transfers, 0, 255), (nameof(InFlight), InFlight, 1, 16),
            (nameof(Depth), Depth, 0, int.MaxValue), (nameof(States), States, 1, long.MaxValue))
        .Filter(bound => bound.Value < bound.Minimum || bound.Value > bound.Maximum)
        .Map(bound => TextFormat.Invariant(bound.Maximum >= int.MaxValue
            ? (FormattableString)$"{getDisplayName(bound.Name)} is {bound.Value}: it must be at least {bound.Minimum}"
            : $"{getDisplayName(bound.Name)} is {bound.Value}: it must be from {bound.Minimum} to {bound.Maximum}")).Strict();
}
