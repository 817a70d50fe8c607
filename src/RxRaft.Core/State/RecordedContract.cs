namespace RxRaft.Protocol;

/// <summary>The stored names and types of a state machine's state, commands and results at one feature level.</summary>
/// <param name="StateMachine">The name of the state machine; empty for the main one.</param>
/// <param name="FeatureLevel">The level that the contract describes, at least 1.</param>
/// <param name="Hash">A hash that is equal for all programs with this contract. The algorithm compares only this hash.</param>
/// <param name="Json">The contract itself, so that a program with a different contract can name the difference.</param>
[Experimental("RXRAFT001")]
public sealed record RecordedContract(string StateMachine, int FeatureLevel, ulong Hash, string Json)
{
    /// <summary>How often the cluster has replaced a contract of this state machine without a new level.</summary>
    public int Replacements { get; init; }

    /// <summary>Returns the level and the hash, without the long JSON.</summary>
    public override string ToString() =>
        TextFormat.Invariant($"contract {Hash:x16} of {StateMachineLevel.Describe(StateMachine)} at level {FeatureLevel}");
}
