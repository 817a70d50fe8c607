namespace RxRaft.Protocol;

/// <summary>The memory that the states of a node need, as it has last measured them.</summary>
/// <param name="StateMachines">One item for each state machine that has been measured.</param>
/// <param name="Limit">The <see cref="Limits.MaxStateBytes"/> in force.</param>
[Experimental("RXRAFT001")]
public sealed record StateSizes(Seq<StateMachineSize> StateMachines, long Limit)
{
    internal long Total => StateMachines.Fold(0L, static (sum, machine) => sum + machine.Bytes);
}

/// <summary>The memory that the state of one state machine needs.</summary>
/// <param name="StateMachine">The name of the state machine; empty for the main one.</param>
/// <param name="Bytes">An estimate for the state as it is read from a snapshot.</param>
[Experimental("RXRAFT001")]
public sealed record StateMachineSize(string StateMachine, long Bytes);

/// <summary>An operator's permission to take all commands although the state is full.</summary>
/// <param name="End">When it ends.</param>
/// <param name="MaxBytes">The size of all states at which it ends earlier.</param>
[Experimental("RXRAFT001")]
public sealed record QuotaWaiver(MonotonicTime End, long MaxBytes);
