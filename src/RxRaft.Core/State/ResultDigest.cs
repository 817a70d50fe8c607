using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>The digest of the result of one command.</summary>
/// <param name="Index">The entry of the command.</param>
/// <param name="Value">The digest, or <see cref="Unknown"/>.</param>
[Experimental("RXRAFT001")]
public readonly record struct ResultDigest(LogIndex Index, uint Value)
{
    /// <summary>The value for a result that a node does not have, as after a snapshot. It neither confirms nor contradicts.</summary>
    public const uint Unknown = 0;

    /// <summary>Whether both results are known, and differ.</summary>
    internal bool Contradicts(ResultDigest other) => Value != other.Value && Value != Unknown && other.Value != Unknown;
}

/// <summary>The results for which a node waits until a quorum has computed the same.</summary>
/// <param name="Results">Its own digests, in the order of the log.</param>
/// <param name="Start">When it asked for the first time.</param>
[Experimental("RXRAFT001")]
public sealed record ResultRound(IReadOnlyList<ResultDigest> Results, MonotonicTime Start)
{
    /// <inheritdoc cref="ResultRound" path="/param[@name='Results']"/>
    public IReadOnlyList<ResultDigest> Results { get; init => field = value.ToValueList(); } = Results.ToValueList();

    /// <summary>When it asked for the last time.</summary>
    public MonotonicTime LastRequest { get; init; }

    /// <summary>At most one reply of each voter.</summary>
    public IReadOnlyList<ResultReply> Replies { get; init => field = value.ToValueList(); } = ValueList<ResultReply>.Empty;
}

/// <summary>The digests of a voter for the entries of a <see cref="ResultRound"/>.</summary>
/// <param name="Voter">The voter.</param>
/// <param name="Results">Its digests, in the order of the round.</param>
[Experimental("RXRAFT001")]
public sealed record ResultReply(NodeId Voter, IReadOnlyList<ResultDigest> Results)
{
    /// <inheritdoc cref="ResultReply" path="/param[@name='Results']"/>
    public IReadOnlyList<ResultDigest> Results { get; init => field = value.ToValueList(); } = Results.ToValueList();
}

/// <summary>Results that differ between two nodes, and that no comparison of the states has covered yet.</summary>
/// <param name="Description">An English sentence that names the first such command, and both builds.</param>
/// <param name="LastIndex">The entry of the last such command.</param>
[Experimental("RXRAFT001")]
public sealed record ResultDifference(string Description, LogIndex LastIndex);
