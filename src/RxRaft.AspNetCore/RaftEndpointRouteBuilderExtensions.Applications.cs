using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Threading;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RxRaft;
using RxRaft.AspNetCore;
using RxRaft.Client;

namespace Microsoft.AspNetCore.Builder;

public static partial class RaftEndpointRouteBuilderExtensions
{
    /// <summary>Serves the feed of the application's node, or else of its <c>RemoteClient</c>, as server-sent events.</summary>
    /// <typeparam name="TState">The state of the state machine.</typeparam>
    /// <typeparam name="TCommand">Its commands.</typeparam>
    /// <typeparam name="TResult">Their results.</typeparam>
    /// <param name="app">An application whose services contain a node or a client with these types.</param>
    /// <param name="pattern">The route of the <c>GET</c> endpoint, for a browser's <c>EventSource</c>.</param>
    /// <param name="reset">Returns what this caller may see of the state: the data of the event <c>reset</c>, which is always sent.</param>
    /// <param name="applied">Returns what this caller may see of a command: the data of the event <c>applied</c>. Null skips it.</param>
    /// <returns>Applies conventions, such as <c>RequireAuthorization</c>, to the endpoint.</returns>
    /// <exception cref="InvalidOperationException">The services contain neither such a node nor such a client.</exception>
    /// <remarks>
    /// <para>
    /// Data is written with the application's JSON options. The id of each event is its <see cref="FeedPosition"/>, so a browser that
    /// reconnects continues at any node, with its <c>Last-Event-ID</c>. A first request can name a position with <c>?after=</c>. The event
    /// <c>caught-up</c> follows about once a second while the feed is current. A browser that reads too slowly gets a reset.
    /// </para>
    /// <para>
    /// The response ends, so that the browser reconnects, when the host stops, when the caller's credentials expire, and when the feed has
    /// been silent for 10 s. The two functions run outside the node, one call at a time for each caller. If one throws, the response is
    /// aborted, and no event is skipped. If <paramref name="applied"/> needs a result that a client's feed lacks, a reset is sent instead.
    /// </para>
    /// </remarks>
    public static IEndpointConventionBuilder MapRaftFeed<TState, TCommand, TResult>(
        this IEndpointRouteBuilder app, [StringSyntax("Route")] string pattern, Func<TState, HttpContext, object?> reset,
        Func<FeedItem<TState, TCommand, TResult>.Applied, HttpContext, object?> applied)
    {
        ArgumentNullException.ThrowIfNull(app);
        var services = app.ServiceProvider.GetRequiredService<IServiceProviderIsService>();
        var hasNode = services.IsService(typeof(RaftNode<TState, TCommand, TResult>));
        if (!hasNode && !services.IsService(typeof(RemoteClient<TState, TCommand, TResult>)))
            throw new InvalidOperationException(
                $"MapRaftFeed needs a node or a RemoteClient for <{typeof(TState).Name}, {typeof(TCommand).Name}, {typeof(TResult).Name}>: "
                + "call builder.Services.AddRaft with that state machine, or register the client as a service");

        return app.MapRaftFeed(pattern, Read, reset, applied);

        IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> Read(HttpContext http, FeedPosition? after, CancellationToken end) => hasNode
            ? http.RequestServices.GetRequiredService<RaftNode<TState, TCommand, TResult>>().ReadChangesAsync(after, true, end)
            : http.RequestServices.GetRequiredService<RemoteClient<TState, TCommand, TResult>>().ReadChangesAsync(after, true, end);
    }

    /// <summary>Serves any feed as server-sent events, for example one that a remote client lets the nodes filter.</summary>
    /// <param name="app">The application.</param>
    /// <param name="pattern">The route of the <c>GET</c> endpoint, for a browser's <c>EventSource</c>.</param>
    /// <param name="read">Starts the feed of a request after a position, or with a reset if that is null. It must obey the token.</param>
    /// <param name="reset">Returns what this caller may see of the state: the data of the event <c>reset</c>, which is always sent.</param>
    /// <param name="applied">Returns what this caller may see of a command: the data of the event <c>applied</c>. Null skips it.</param>
    /// <returns>Applies conventions, such as <c>RequireAuthorization</c>, to the endpoint.</returns>
    /// <remarks>The events and the end of the response are those of the overload without <paramref name="read"/>.</remarks>
    public static IEndpointConventionBuilder MapRaftFeed<TState, TCommand, TResult>(
        this IEndpointRouteBuilder app, [StringSyntax("Route")] string pattern,
        Func<HttpContext, FeedPosition?, CancellationToken, IAsyncEnumerable<FeedItem<TState, TCommand, TResult>>> read,
        Func<TState, HttpContext, object?> reset, Func<FeedItem<TState, TCommand, TResult>.Applied, HttpContext, object?> applied)
    {
        ArgumentNullException.ThrowIfNull(app);
        ArgumentNullException.ThrowIfNull(pattern);
        ArgumentNullException.ThrowIfNull(read);
        ArgumentNullException.ThrowIfNull(reset);
        ArgumentNullException.ThrowIfNull(applied);
        return app.MapGet(pattern, new FeedEndpoint<TState, TCommand, TResult>(read, reset, applied).ServeAsync);
    }

    /// <summary>Answers with problem details (RFC 9457) when a later part of the pipeline lets a failed Raft request escape.</summary>
    /// <param name="app">The application. Call this after <c>UseExceptionHandler</c>, if you use that.</param>
    /// <remarks>
    /// A <see cref="RaftRequestException"/> becomes 503, or 413 for a command that is too large. The member <c>outcome</c> is
    /// <c>Rejected</c>, with the <see cref="RejectionCause"/> in <c>cause</c>, or <c>Unknown</c>: then the command may still be applied.
    /// A <see cref="ResultLostException"/> becomes 409 with the outcome <c>Applied</c>, because clients repeat requests after 5xx.
    /// The exception's message is logged, but not sent: it can describe the cluster, and quote the data of other callers.
    /// </remarks>
    public static IApplicationBuilder UseRaftProblems(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var logger = app.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger("RxRaft.AspNetCore");
        return app.Use(next => new RequestProblems(next, logger).InvokeAsync);
    }
}
