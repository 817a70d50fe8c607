using System.Threading;

namespace RxRaft.Transport;

/// <summary>The name and the permissions of the client of one connection. Thread-safe.</summary>
/// <param name="name">From its certificate; null without TLS.</param>
/// <param name="permissions">Null without TLS, where every client may do everything.</param>
/// <param name="report">Gets the reasons of the first refusals.</param>
internal sealed class ClientAccess(string? name, ClientPermissions? permissions, ClientIds ids, Action<string> report)
{
    /// <summary>Holders and observers try again for ever, and must not fill the log.</summary>
    private const int MaxReports = 10;

    private long refusals;

    public string? Name => name;

    /// <summary>Its share of the node's limits. Without TLS, all remote clients have one owner.</summary>
    public Share Share { get; } = GetShare(name, permissions);

    /// <summary>Gets the reason when a request is refused because the node or the cluster has no room, on any thread.</summary>
    public Action<string> OnLimitReached { get; init; } = _ => { };

    /// <summary>Whether the client has created an id of a holder or a member.</summary>
    public Func<Guid, bool> Owns { get; } = ids.Contains;

    public static Share GetShare(string? name, ClientPermissions? permissions) =>
        new(permissions is { AllowsNothing: true } ? "clients without permissions"
            : name is null ? "remote clients" : $"the client '{name}'");

    /// <returns>Null if the client has the permission.</returns>
    public RequestOutcome.Rejected? Check(string machineName, bool isWrite)
    {
        if (permissions?.Allows(machineName, isWrite) != false) return null;

        var (verb, list) = isWrite ? ("change", nameof(permissions.Write)) : ("read", nameof(permissions.Read));
        return Refuse($"may not {verb} '{ClientPermissions.GetName(machineName)}': add that to Clients:{name}:{list} at every node");
    }

    public RequestOutcome.Rejected RefuseForeignLease() =>
        Refuse("may act only on its own leases: an operator can end another one with rxraft revoke");

    private RequestOutcome.Rejected Refuse(string problem)
    {
        var reason = name is null ? $"a client {problem}" : $"the client '{name}' {problem}";
        if (Interlocked.Increment(ref refusals) <= MaxReports) report(reason);
        return new(RejectionCause.NotAllowed, reason);
    }
}
