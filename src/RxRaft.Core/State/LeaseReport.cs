namespace RxRaft.Protocol;

/// <summary>How long the leases of earlier leaders may still last. The receiver counts from the arrival of the report.</summary>
/// <param name="All">For all leases; from 0 to one day. The lease of a new leader starts after this time.</param>
/// <param name="WithReads">For those whose holders may serve lease reads. A new leader commits nothing during this time.</param>
/// <remarks>An addition to §6.4.1.</remarks>
[Experimental("RXRAFT001")]
public readonly record struct LeaseReport(TimeSpan All, TimeSpan WithReads);
