using System.Diagnostics.CodeAnalysis;

namespace RxRaft.Coordination;

/// <summary>A live member of a group of workers.</summary>
public sealed record GroupMember
{
    /// <summary>Creates one for an object initializer.</summary>
    public GroupMember() { }

    [SetsRequiredMembers]
    internal GroupMember(Guid id, string value) => (Id, Value) = (id, value);

    /// <summary>Random, and new for each call of <see cref="RaftWorkers.Join"/>.</summary>
    public required Guid Id { get; init; }

    /// <summary>What it has passed to that call, such as its address.</summary>
    public required string Value { get; init; }
}
