namespace RxRaft.AspNetCore;

/// <summary>The path and the permissions of the endpoints that <c>MapRaft</c> and <c>MapRaftDashboard</c> add.</summary>
public sealed record RaftEndpointOptions
{
    /// <summary>The path of the status; the other endpoints are below it. Default: <c>/raft</c>.</summary>
    public string Path { get; init; } = "/raft";

    /// <summary>
    /// The name of the authorization policy for changes, and for all data, as in backups. While it is null, these endpoints are
    /// disabled, and answer 403.
    /// </summary>
    public string? OperatorPolicy { get; init; }

    /// <summary>
    /// The name of the authorization policy for reading the tables and the jobs, also on the dashboard. They show data, such as the names
    /// of locks and the values of settings. Default: the <see cref="OperatorPolicy"/>. Without either policy, the data is not shown.
    /// </summary>
    public string? DataPolicy { get => field ?? OperatorPolicy; init; }

    /// <summary>
    /// The name of the authorization policy for the status and the dashboard, which show addresses and versions, but no data. While it is
    /// null, <c>RequireAuthorization</c> or the application's fallback policy decides. Without those, both are open in the environment
    /// Development, and elsewhere need the <see cref="OperatorPolicy"/> or the <see cref="DataPolicy"/>.
    /// </summary>
    public string? StatusPolicy { get; init; }
}
