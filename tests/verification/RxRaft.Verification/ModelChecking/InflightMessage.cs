namespace RxRaft.Verification.ModelChecking;

/// <summary>A message with its sender and receiver.</summary>
/// <param name="From">The sender.</param>
/// <param name="To">The receiver.</param>
/// <param name="Body">The message itself.</param>
internal sealed record InflightMessage(NodeId From, NodeId To, RaftMessage Body);
