using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Threading;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RxRaft;
using RxRaft.AspNetCore;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Adds the endpoints for operators, the change feed for browsers, and problem details for failed Raft requests.</summary>
public static class RaftEndpointRouteBuilderExtensions
{
    /// <summary>The key under which RxRaft.Orleans registers its state machine in a silo.</summary>
    private const string SiloKey = "orleans-silo";

    /// <summary>Lets the endpoints of <see cref="MapRaft"/> and the dashboard answer while hosted services start.</summary>
    /// <param name="builder">An application on Kestrel. Call this after <c>UseKestrel</c>, if you use that.</param>
    /// <remarks>
    /// Operators need this when a hosted service waits for a quorum, as an Orleans silo does. The web server then starts before all hosted
    /// services, so your middleware and policies must work without those services. All other requests, including health checks, get 503
    /// until the server would normally have started.
    /// </remarks>
    public static WebApplicationBuilder UseRaftEarlyStart(this WebApplicationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        EarlyStart.AddTo(builder.Services);
        return builder;
    }

    /// <summary>Adds <c>GET /raft</c> for the status, and below it the endpoints for members, leadership, snapshots and backups.</summary>
    /// <param name="app">An application whose services contain a node (<c>AddRaft</c>).</param>
    /// <param name="options">The policies. Without any, only <c>can-stop</c> works, and in Development the status.</param>
    /// <returns>Applies conventions, such as rate limits, to all these endpoints.</returns>
    /// <exception cref="InvalidOperationException">
    /// There is no node, a named policy does not exist, or the host has a silo or settings without <see cref="UseRaftEarlyStart"/>.
    /// </exception>
    /// <remarks>
    /// Every member serves every request: it authorizes the caller itself, and passes changes to the leader over the Raft connection.
    /// Failures are problem details (RFC 9457). The endpoints appear in the application's OpenAPI document.
    /// </remarks>
    public static IEndpointConventionBuilder MapRaft(this IEndpointRouteBuilder app, RaftEndpointOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(app);
        options ??= new();
        var operations = GetOperations(app, nameof(MapRaft));
        var endpoints = new RaftEndpoints(operations);
        var all = app.MapGroup(options.Path).WithTags("Raft").AddEndpointFilter(Problems.CatchAsync)
            .ProducesProblem(401).ProducesProblem(403).ProducesProblem(503);
        if (app.ServiceProvider.GetService<EarlyStart>() is { } earlyStart) earlyStart.Allow(options.Path, all);
        else if (StartsOnlyWithQuorum(app.ServiceProvider))
            throw new InvalidOperationException("A silo or a host with settings starts only with a quorum, and the tool must reach it "
                + $"before that: call builder.{nameof(UseRaftEarlyStart)}()");

        var access = new StatusAccess(app.ServiceProvider, options);
        all.MapGet("", endpoints.GetStatus).AddEndpointFilter(access.FilterStatusAsync)
            .Describe("GetRaftStatus", "Describes this node, the leader and all members.")
            .Finally(endpoint => access.ShareWithDashboards(new(endpoint.Metadata)));
        all.MapGet("can-stop", endpoints.CheckStop).AddEndpointFilter(access.FilterProbeAsync)
            .Describe("CheckRaftStop", "Checks that the cluster would keep working without a node.", 400, 404, 409);

        // No change is a POST, because a form on another site could send that with the cookies of an operator.
        var unaudited = all.MapGroup("").AddEndpointFilter(PolicyFilter.Create(app.ServiceProvider, options.OperatorPolicy));
        var restricted = unaudited.MapGroup("").AddEndpointFilter(new AuditLog(app.ServiceProvider.GetRequiredService<ILoggerFactory>()));
        MapContinuousBackup(new(operations), restricted, unaudited);
        var data = new DataEndpoints(operations, app.ServiceProvider.GetService<RaftSettings>());
        var dataPolicy = PolicyFilter.Create(app.ServiceProvider, options.DataPolicy);
        MapData(data, all, restricted, dataPolicy);
        MapReads(new(operations), restricted);
        MapJobs(new(operations), all, restricted, dataPolicy);
        restricted.MapPut("members/{id}", endpoints.AddMember).Accepts<AddMemberRequest>(isOptional: true, "application/json", "*/*")
            .Describe("AddRaftMember", "Adds a running node as a voter or learner, or changes its address.", 400, 409, 504);
        restricted.MapDelete("members/{id}", endpoints.RemoveMember)
            .Describe("RemoveRaftMember", "Removes a member.", 400, 404, 409, 504);
        restricted.MapPut("leader", endpoints.TransferLeadership)
            .Accepts<TransferLeadershipRequest>(isOptional: true, "application/json", "*/*")
            .Describe("TransferRaftLeadership", "Makes another voter the leader.", 400, 404, 409, 504);
        restricted.MapPut("snapshot", endpoints.TakeSnapshot)
            .Describe("TakeRaftSnapshot", "Takes a snapshot at this node, which shortens its log.", 409, 504);
        restricted.MapPut("erasure", endpoints.Erase)
            .Describe<ErasureReport>("EraseRaftHistory", "Lets all members forget what is no longer in a state.", 409, 504);
        restricted.MapPut("confirmation", endpoints.ConfirmRestore)
            .Describe("ConfirmRaftRestore", "Lets a restored cluster serve before a majority of its peers has joined.", 409, 504);
        restricted.MapPut("upgrade", endpoints.FinishUpgrade)
            .Describe("FinishRaftUpgrade", "Activates the feature levels and state machines that HoldUpgrades holds back.", 409, 504);
        restricted.MapPut("admission/{seconds}", endpoints.AdmitCommands)
            .Describe("AdmitRaftCommands", "Accepts all commands for a while although the state is full.", 400, 409, 504);
        restricted.MapPut("outbox", endpoints.StartOutbox)
            .Describe("StartRaftOutbox", "Starts the outbox of a cluster that was restored under another name.", 409, 504);
        restricted.MapGet("backup", endpoints.DownloadBackup).WithName("DownloadRaftBackup")
            .WithSummary("Downloads a backup from this node. With stale=true it needs no leader, and may lack recent writes.")
            .Produces<System.IO.Stream>(contentType: "application/octet-stream").ProducesProblem(400);
        restricted.MapPut("bootstrap", endpoints.Bootstrap)
            .Describe("BootstrapRaftCluster", "Creates an empty cluster without the listed nodes that do not answer.", 409, 504);
        return all;
    }

    /// <summary>Adds the page <c>/raft/dashboard</c>: leader, members, problems, elections, and ten minutes of latency and lag.</summary>
    /// <param name="app">An application whose services contain a node (<c>AddRaft</c>). It needs no other services or middleware.</param>
    /// <param name="options">
    /// The page is below <see cref="RaftEndpointOptions.Path"/>, and <see cref="RaftEndpointOptions.StatusPolicy"/> protects it. Without
    /// that policy, the page needs the same authorization as the status of <see cref="MapRaft"/>. The page does not inherit
    /// <c>RequireHost</c> or your own filters from <see cref="MapRaft"/>.
    /// </param>
    /// <returns>Applies conventions, such as <c>RequireAuthorization</c>, to the page and its files.</returns>
    /// <exception cref="InvalidOperationException">There is no node, or the named policy does not exist.</exception>
    /// <remarks>
    /// The page changes nothing, shows data only under the DataPolicy, and loads nothing from other sites. From this call on, the node
    /// samples its latency and lag, in memory.
    /// </remarks>
    public static IEndpointConventionBuilder MapRaftDashboard(this IEndpointRouteBuilder app, RaftEndpointOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(app);
        options ??= new();
        _ = GetOperations(app, nameof(MapRaftDashboard));
        var node = app.ServiceProvider;
        var all = app.MapGroup(options.Path).MapGroup(DashboardEndpoints.Segment).ExcludeFromDescription();
        app.ServiceProvider.GetService<EarlyStart>()?.Allow(options.Path, all);
        all.AddEndpointFilter(new StatusAccess(node, options).FilterDashboardAsync);

        var data = PolicyFilter.Create(app.ServiceProvider, options.DataPolicy);
        all.MapGet("", (HttpContext http, CancellationToken aborted) => DashboardEndpoints.GetPage(node, data.AllowsAsync, http, aborted))
            .AddEndpointFilter(Problems.CatchAsync);
        all.MapGet("{**file}", DashboardEndpoints.GetFile);
        node.GetRequiredService<NodeHistory>().StartSampling();
        return all;
    }

    /// <summary>Serves the change feed of the application's <see cref="IRaftClient{TState}"/> as server-sent events.</summary>
    /// <typeparam name="TState">The state of the state machine.</typeparam>
    /// <param name="app">An application whose services contain a node or a client with this state machine.</param>
    /// <param name="pattern">The route of the <c>GET</c> endpoint, for a browser's <c>EventSource</c>.</param>
    /// <param name="reset">Returns what this caller may see of the state: the data of the event <c>reset</c>, which is always sent.</param>
    /// <param name="applied">Returns what this caller may see of a command: the data of the event <c>applied</c>. Null skips it.</param>
    /// <returns>Applies conventions, such as <c>RequireAuthorization</c>, to the endpoint.</returns>
    /// <exception cref="InvalidOperationException">The services contain neither such a node nor such a client.</exception>
    /// <remarks>
    /// <para>
    /// Data is written with the application's JSON options and the converters of the state machine. The id of each event is its
    /// <see cref="FeedPosition"/>, so a browser that reconnects continues at any node, with its <c>Last-Event-ID</c>. A first request can
    /// name a position with <c>?after=</c>. The event <c>caught-up</c> follows about once a second while the change feed is current. A
    /// browser that reads too slowly gets a reset.
    /// </para>
    /// <para>
    /// The response ends, so that the browser reconnects, when the host stops, when the caller's credentials expire, and when the feed has
    /// been silent for 10 s. The two functions run outside the node, one call at a time for each caller.
    /// If <paramref name="applied"/> throws, or its data cannot be serialized, the error is logged and a reset is sent instead. If
    /// <paramref name="reset"/> fails, or the feed has too many subscribers, that is logged and the browser tries again after 5 s.
    /// </para>
    /// <para>
    /// After <c>AddRaftClient</c>, all callers share one subscription and one copy of the state. The first reset may then be up to a minute
    /// old, and is followed at once by the commands that were applied since then.
    /// </para>
    /// </remarks>
    public static IEndpointConventionBuilder MapRaftFeed<TState>(
        this IEndpointRouteBuilder app, [StringSyntax("Route")] string pattern, Func<TState, HttpContext, object?> reset,
        Func<FeedItem<TState>.Applied, HttpContext, object?> applied)
    {
        ArgumentNullException.ThrowIfNull(app);
        var services = app.ServiceProvider.GetRequiredService<IServiceProviderIsService>();
        if (!services.IsService(typeof(IRaftClient<TState>)))
            throw new InvalidOperationException(
                $"MapRaftFeed needs an IRaftClient<{typeof(TState).Name}>: call AddStateMachine after AddRaft or AddRaftClient");

        return MapFeed(app, pattern, Read, reset, applied);

        // At a node, all subscribers already share the state and the window.
        static IAsyncEnumerable<FeedItem<TState>> Read(HttpContext http, FeedStart start, CancellationToken end)
        {
            var client = http.RequestServices.GetRequiredService<IRaftClient<TState>>();
            return RemoteStateChannel<TState>.Find(client)?.SharedFeed.ReadAsync(start.Position, start.Skips, end)
                ?? client.ReadFeedAsync(start.After, allowReset: true, end);
        }
    }

    /// <summary>Serves any change feed as server-sent events, for example a feed that the nodes filter for a remote client.</summary>
    /// <param name="app">The application.</param>
    /// <param name="pattern">The route of the <c>GET</c> endpoint, for a browser's <c>EventSource</c>.</param>
    /// <param name="read">Starts the change feed after a position, or with a reset if the position is null. It must obey the token.</param>
    /// <param name="reset">Returns what this caller may see of the state: the data of the event <c>reset</c>, which is always sent.</param>
    /// <param name="applied">Returns what this caller may see of a command: the data of the event <c>applied</c>. Null skips it.</param>
    /// <returns>Applies conventions, such as <c>RequireAuthorization</c>, to the endpoint.</returns>
    /// <remarks>The events and the end of the response are the same as in the overload without <paramref name="read"/>.</remarks>
    public static IEndpointConventionBuilder MapRaftFeed<TState>(
        this IEndpointRouteBuilder app, [StringSyntax("Route")] string pattern,
        Func<HttpContext, FeedPosition?, CancellationToken, IAsyncEnumerable<FeedItem<TState>>> read,
        Func<TState, HttpContext, object?> reset, Func<FeedItem<TState>.Applied, HttpContext, object?> applied)
    {
        ArgumentNullException.ThrowIfNull(app);
        ArgumentNullException.ThrowIfNull(read);
        return MapFeed(app, pattern, (http, start, end) => read(http, start.After, end), reset, applied);
    }

    /// <summary>Answers with problem details (RFC 9457) when later middleware or an endpoint throws for a failed Raft request.</summary>
    /// <param name="app">The application. Call this after <c>UseExceptionHandler</c>, if you use that.</param>
    /// <remarks>
    /// A <see cref="RaftRequestException"/> becomes 503, 413 for a command that is too large, or 422 for a request that the caller must
    /// correct. The member <c>outcome</c> is <c>Rejected</c>, with the <see cref="RejectionCause"/> in <c>cause</c>; <c>Unavailable</c>, if
    /// the request had no effect; or <c>Unknown</c>, if any command of the request was applied before the failure, or may still be.
    /// A <see cref="ResultLostException"/> becomes 409 with the outcome <c>Applied</c>, because clients repeat requests after 5xx.
    /// The exception's message is logged, but not sent: it can describe the cluster, and quote the data of other callers.
    /// </remarks>
    public static IApplicationBuilder UseRaftProblems(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var logger = app.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger("RxRaft.AspNetCore");
        return app.Use(next => new RequestProblems(next, logger).InvokeAsync);
    }

    private static IEndpointConventionBuilder MapFeed<TState>(
        IEndpointRouteBuilder app, string pattern,
        Func<HttpContext, FeedStart, CancellationToken, IAsyncEnumerable<FeedItem<TState>>> read,
        Func<TState, HttpContext, object?> reset, Func<FeedItem<TState>.Applied, HttpContext, object?> applied)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        ArgumentNullException.ThrowIfNull(reset);
        ArgumentNullException.ThrowIfNull(applied);
        var time = app.ServiceProvider.GetService<TimeProvider>() ?? TimeProvider.System;
        var log = new FeedLog(app.ServiceProvider.GetRequiredService<ILogger<FeedLog>>(), time, pattern);
        return app.MapGet(pattern, new FeedEndpoint<TState>(time, log, read, reset, applied).ServeAsync);
    }

    private static RaftOperations GetOperations(IEndpointRouteBuilder app, string method) =>
        app.ServiceProvider.GetService<RaftOperations>()?.WithoutStart()
        ?? throw new InvalidOperationException($"{method} needs a node: call builder.Services.AddRaft first");

    private static RouteHandlerBuilder Describe(this RouteHandlerBuilder endpoint, string name, string summary, params int[] failures) =>
        endpoint.Describe<ClusterStatus>(name, summary, failures);

    /// <remarks>A later <c>Produces</c> cannot replace the type: ASP.NET Core 11.0.0 keeps both, and OpenApi 10.0.15 then throws.</remarks>
    private static RouteHandlerBuilder Describe<TResponse>(
        this RouteHandlerBuilder endpoint, string name, string summary, params int[] failures)
    {
        foreach (var status in failures) endpoint.ProducesProblem(status);
        return endpoint.WithName(name).WithSummary(summary).Produces<TResponse>();
    }

    private static bool StartsOnlyWithQuorum(IServiceProvider services) =>
        services.GetKeyedService<RaftStateMachine>(SiloKey) is not null || services.GetService<SettingsProvider>() is not null;

    private static void MapJobs(JobEndpoints jobs, RouteGroupBuilder all, RouteGroupBuilder restricted, PolicyFilter dataPolicy)
    {
        all.MapGet("jobs", jobs.GetJobs).AddEndpointFilter(dataPolicy).WithName("GetRaftJobs")
            .WithSummary("Lists the scheduled jobs, each with the latest record of its history.").Produces<JobStatus[]>();
        all.MapGet("jobs/{name}", jobs.GetJob).AddEndpointFilter(dataPolicy).WithName("GetRaftJob")
            .WithSummary("Describes one job, with its history.").Produces<JobStatus>().ProducesProblem(409);
        restricted.MapPut("jobs/{name}/run", jobs.Run).Describe("RunRaftJob", "Runs a job now.", 409, 504);
        restricted.MapPut("jobs/{name}/pause", jobs.Pause).Describe("PauseRaftJob", "Pauses a job.", 409, 504);
        restricted.MapDelete("jobs/{name}/pause", jobs.Resume).Describe("ResumeRaftJob", "Ends the pause of a job.", 409, 504);
        restricted.MapPut("jobs/{name}/skipped/{occurrence}", jobs.Skip)
            .Describe("SkipRaftJob", "Skips the current or the next occurrence of a job.", 400, 409, 504);
        restricted.MapDelete("jobs/{name}", jobs.Remove).Describe("RemoveRaftJob", "Removes a job that no process has any more.", 409, 504);
    }

    /// <remarks>A report every few seconds would fill the audit log.</remarks>
    private static void MapContinuousBackup(BackupEndpoints backup, RouteGroupBuilder restricted, RouteGroupBuilder unaudited)
    {
        restricted.MapGet("backup/entries", backup.GetEntries).WithName("FollowRaftLog")
            .WithSummary("Streams the committed entries after a position, for a continuous backup.")
            .Produces<System.IO.Stream>(contentType: "application/octet-stream").ProducesProblem(400);
        unaudited.MapPut("backup/progress/{unixMilliseconds}", backup.ReportProgress).WithName("ReportRaftBackup")
            .WithSummary("Tells this node up to which time a continuous backup can be restored, for its metrics.")
            .Produces(StatusCodes.Status204NoContent).ProducesProblem(400);
    }

    private static void MapReads(ReadEndpoints reads, RouteGroupBuilder restricted)
    {
        restricted.MapGet("feed", reads.GetFeed).WithName("GetRaftFeed")
            .WithSummary("Lists the commands that this node retains, with their times and results, as one JSON object per line.")
            .Produces<System.IO.Stream>(contentType: ReadEndpoints.JsonLines).ProducesProblem(400).ProducesProblem(409);
        restricted.MapGet("query", reads.RunQuery).WithName("RunRaftQuery")
            .WithSummary("Runs a named query. With follow=true, each change of its result is another line of JSON.")
            .Produces<System.IO.Stream>(contentType: ReadEndpoints.JsonLines).ProducesProblem(400).ProducesProblem(409);
    }

    private static void MapData(DataEndpoints data, RouteGroupBuilder all, RouteGroupBuilder restricted, PolicyFilter dataPolicy)
    {
        all.MapGet("tables", data.GetTables).AddEndpointFilter(dataPolicy).WithName("GetRaftTables")
            .WithSummary("Returns the tables of the state machines: holders of locks, workers, owners of partitions, settings.")
            .Produces<TableReport[]>();
        restricted.MapGet("state", data.GetState).WithName("GetRaftState")
            .WithSummary("Downloads the current state of a state machine, by default the main one, in the format of its serializer.")
            .Produces<System.IO.Stream>(contentType: "application/octet-stream").ProducesProblem(409);
        restricted.MapPut("revocation", data.RevokeLease).Accepts<RevokeRequest>("application/json", "*/*")
            .Describe("RevokeRaftLease", "Revokes one lock, or the lease of a worker's process.", 400, 409, 504);
        restricted.MapGet("settings", data.GetSettings).WithName("GetRaftSettings")
            .WithSummary("Reads all settings.").Produces<Dictionary<string, string>>().ProducesProblem(409);
        restricted.MapPatch("settings", data.ChangeSettings).Accepts<ChangeSettingsRequest>("application/json", "*/*")
            .Describe<ChangeSettingsResponse>(
                "ChangeRaftSettings", "Changes several settings together, if the conditions hold.", 400, 409, 504);
        restricted.MapGet("settings/history", data.GetSettingsHistory).WithName("GetRaftSettingsHistory")
            .WithSummary("Reads the latest changes of the settings, newest first.").Produces<SettingsHistoryEntry[]>().ProducesProblem(409);
        restricted.MapPut("settings/undo/{revision}", data.UndoSettings)
            .Describe<ChangeSettingsResponse>(
                "UndoRaftSettings", "Gives the keys of one change their earlier values again.", 400, 409, 504);
    }
}
