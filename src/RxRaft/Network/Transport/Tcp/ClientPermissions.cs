using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Transport;

/// <summary>What the remote clients with one name may do. Immutable. By default nothing.</summary>
/// <remarks>The lists have names of state machines, such as <c>workers</c>, <c>locks</c> or <c>settings</c>, and <c>main</c>.</remarks>
public sealed record ClientPermissions
{
    /// <summary>Stands for the main state machine, which has no name elsewhere.</summary>
    internal const string Main = "main";

    /// <summary>The state machines whose state, queries and change feed the client may read.</summary>
    public IReadOnlyList<string> Read { get; init => field = value.ToValueList(); } = ValueList<string>.Empty;

    /// <summary>The state machines that the client may read and change. A holder of locks or a worker needs this.</summary>
    public IReadOnlyList<string> Write { get; init => field = value.ToValueList(); } = ValueList<string>.Empty;

    /// <summary>Whether the client may use the server of <c>AddOperatorServer</c>, and read and change all state machines.</summary>
    public bool IsOperator { get; init; }

    internal bool AllowsNothing => this is { IsOperator: false, Read: [], Write: [] };

    internal static string GetName(string machineName) => machineName == StateMachineLevel.Main ? Main : machineName;

    /// <remarks>The certificate of a node has all permissions, because its holder could join the cluster anyway.</remarks>
    internal static ClientPermissions Find(IReadOnlyDictionary<string, ClientPermissions> clients, CertificateOwner? owner) =>
        owner is { IsNode: true } ? new() { IsOperator = true } : clients.GetValueOrDefault(owner?.Name ?? "") ?? new();

    internal bool Allows(string machineName, bool isWrite) =>
        IsOperator || Write.Contains(GetName(machineName)) || (!isWrite && Read.Contains(GetName(machineName)));
}
