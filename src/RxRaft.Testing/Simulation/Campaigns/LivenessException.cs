namespace RxRaft.Testing;

/// <summary>Reports that a simulated cluster did not make progress in time, for example that it elected no leader.</summary>
/// <param name="message">What did not happen, the time limit, and the seed.</param>
public sealed class LivenessException(string message) : RaftException(message);
