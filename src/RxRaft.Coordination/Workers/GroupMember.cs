using System.Diagnostics.CodeAnalysis;

namespace RxRaft.Coordination;

/// <summary>A live member of a group of workers.</summary>
public sealed record GroupMember
{
    /// <summary>Creates a member, for use with an object initializer.</summary>
    public GroupMember() { }

    [SetsRequiredMembers]
    internal GroupMember(Guid id, string value) => (Id, Value) = (id, value);

    /// <summary>A random id. Each call of <see cref="RaftWorkers.Join"/> creates a new one.</summary>
    public required Guid Id { get; init; }

    /// <summary>The value that the member passed to <see cref="RaftWorkers.Join"/>, such as its address.</summary>
    public required string Value { get; init; }
}
