namespace RxRaft.Coordination;

/// <summary>A live member of a group of workers.</summary>
/// <param name="Id">Random, and new for each call of <see cref="RaftWorkers.Join"/>.</param>
/// <param name="Value">What it has passed to that call, such as its address.</param>
public sealed record GroupMember(Guid Id, string Value);
