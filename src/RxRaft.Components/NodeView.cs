namespace RxRaft.Components;

/// <summary>A node in a <see cref="ClusterDiagram"/>.</summary>
/// <param name="Name">A short name, such as <c>S1</c>; unique in the diagram.</param>
/// <param name="Role">The role, or the reason why the node has none.</param>
/// <param name="Term">The current term, or null if it is not known.</param>
[Experimental("RXRAFT003")]
public sealed record NodeView(string Name, DisplayedRole Role, ulong? Term)
{
    /// <summary>Two or three words below the role, such as "voted for S2"; or null.</summary>
    public string? Note { get; init; }

    /// <summary>The lease of a leader, or the election timer of another node, as a ring that runs out; or null.</summary>
    public TimeProgress? Timer { get; init; }
}

/// <summary>A role of §3.3, or a condition that matters more than the role.</summary>
[Experimental("RXRAFT003")]
public enum DisplayedRole
{
    /// <summary>Nothing is known about the node.</summary>
    Unknown,

    /// <summary>A follower that votes.</summary>
    Follower,

    /// <summary>A follower that does not vote (§4.2.1).</summary>
    Learner,

    /// <summary>It asks for pre-votes (§9.6).</summary>
    PreCandidate,

    /// <summary>It asks for votes.</summary>
    Candidate,

    /// <summary>It has won an election. A later term may have another leader.</summary>
    Leader,

    /// <summary>Its process is paused.</summary>
    Paused,

    /// <summary>Its process does not run.</summary>
    Down,

    /// <summary>It does not answer.</summary>
    Unreachable,
}

/// <summary>The progress of a timer or a message.</summary>
/// <param name="Elapsed">The time that has passed.</param>
/// <param name="Total">The whole time.</param>
[Experimental("RXRAFT003")]
public readonly record struct TimeProgress(TimeSpan Elapsed, TimeSpan Total)
{
    /// <summary>The CSS variables from which raft.css computes a position, in microseconds.</summary>
    internal string Style => FormattableString.Invariant(
        $"--elapsed:{(long)Elapsed.TotalMicroseconds};--total:{Math.Max(1, (long)Total.TotalMicroseconds)}");
}
