namespace RxRaft.Verification.ModelChecking;

/// <summary>A property that does not hold.</summary>
/// <param name="Property">Name of the property, as in the Raft paper where it has one.</param>
/// <param name="Detail">What happened instead.</param>
internal sealed record PropertyViolation(string Property, string Detail);
