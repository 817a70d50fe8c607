using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>A state machine that a program has, with the feature levels that it supports.</summary>
/// <param name="Name">The name of the state machine; empty for the main one.</param>
/// <param name="MinFeatureLevel">Inclusive, from 1.</param>
/// <param name="MaxFeatureLevel">Inclusive.</param>
[Experimental("RXRAFT001")]
public sealed record StateMachineSupport(string Name, int MinFeatureLevel, int MaxFeatureLevel)
{
    /// <summary>Whether the node has needed the state machine since its start, and found it inactive. The leader activates it.</summary>
    public bool IsRequested { get; init; }

    /// <summary>The <see cref="RecordedContract.Hash"/> of each supported level, in ascending order; empty if they are unknown.</summary>
    public IReadOnlyList<ulong> ContractHashes { get; init => field = value.ToValueList(); } = ValueList<ulong>.Empty;

    /// <summary>Returns the hash of a level's contract; null if it is unknown.</summary>
    internal ulong? FindContractHash(int level) =>
        level - MinFeatureLevel is >= 0 and var position && position < ContractHashes.Count ? ContractHashes[position] : null;
}

/// <summary>The result of a node's latest dry run: it calls <c>UpgradeState</c> for its states, and throws the new states away.</summary>
/// <remarks>The numbers are part of the formats of messages and storage, and must not change.</remarks>
[Experimental("RXRAFT001")]
public enum UpgradeDryRunResult
{
    /// <summary>There is no result yet, or nothing to try.</summary>
    None = 0,

    /// <summary>All states could be upgraded to the highest levels of the node's program.</summary>
    Passed = 1,

    /// <summary>A call has thrown, or does not return.</summary>
    Failed = 2,
}
