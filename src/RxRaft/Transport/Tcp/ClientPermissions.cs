using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Transport;

/// <summary>What the remote clients with one name may do. Immutable. By default nothing.</summary>
/// <remarks>The lists have names of parts, such as <c>workers</c>, <c>locks</c> or <c>settings</c>, and <c>main</c>.</remarks>
public sealed record ClientPermissions
{
    /// <summary>Stands for the main state machine, which has no name elsewhere.</summary>
    internal const string Main = "main";

    /// <summary>The parts whose state, queries and feed the client may read. <c>main</c> is the main state machine.</summary>
    public IReadOnlyList<string> Read { get; init => field = value.ToValueList(); } = ValueList<string>.Empty;

    /// <summary>The parts that the client may read and change. A holder of locks or a worker needs this for its part.</summary>
    public IReadOnlyList<string> Write { get; init => field = value.ToValueList(); } = ValueList<string>.Empty;

    /// <summary>Whether the client may use the server of <c>AddOperatorServer</c>, and read and change all parts.</summary>
    public bool IsOperator { get; init; }

    internal bool AllowsNothing => this is { IsOperator: false, Read: [], Write: [] };

    internal static string GetName(string part) => part == PartLevel.Main ? Main : part;

    /// <remarks>The certificate of a node has all permissions, because its holder could join the cluster anyway.</remarks>
    internal static ClientPermissions Find(IReadOnlyDictionary<string, ClientPermissions> clients, CertificateOwner? owner) =>
        owner is { IsNode: true } ? new() { IsOperator = true } : clients.GetValueOrDefault(owner?.Name ?? "") ?? new();

    internal bool Allows(string part, bool isWrite) =>
        IsOperator || Write.Contains(GetName(part)) || (!isWrite && Read.Contains(GetName(part)));
}
