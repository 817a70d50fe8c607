namespace RxRaft.Testing;

/// <summary>A step of a plan for nodes without hosts. It takes its time even if its fault and its request are left out.</summary>
/// <param name="Strike">The fault with which it begins, if any.</param>
/// <param name="Length">The time from the fault to the next step.</param>
/// <param name="RequestAt">The time from the fault until the operator acts.</param>
/// <param name="Request">What the operator then asks of the leader, if anything.</param>
/// <param name="ContinuesRecovery">Whether the operator then goes on with the replacement of a lost disk.</param>
internal sealed record FaultStep(Strike? Strike, TimeSpan Length, TimeSpan RequestAt, PlannedFault? Request, bool ContinuesRecovery)
{
    /// <summary>Whether it first waits up to a second for a leader with a lease.</summary>
    public bool WaitsForLease { get; init; }
}

/// <summary>A fault, and how its nodes are chosen when it begins.</summary>
/// <param name="IsForLeader">Whether it hits the current leader, and is left out if there is none. Otherwise it hits any node.</param>
/// <param name="Share">The chance of each other node to get the fault at the same time.</param>
/// <param name="Delay">For how long the rest of the step waits if the fault is aimed at the node that leads.</param>
internal sealed record Strike(PlannedFault Planned, bool IsForLeader, double Share, TimeSpan Delay);
