using System.Collections.Generic;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;

namespace RxRaft.AspNetCore;

/// <summary>Serves a feed as server-sent events. It reads the next item only when the connection has room, so it queues nothing.</summary>
internal sealed class FeedEndpoint<TState>(
    TimeProvider time, FeedLog log,
    Func<HttpContext, FeedStart, CancellationToken, IAsyncEnumerable<FeedItem<TState>>> read,
    Func<TState, HttpContext, object?> projectReset, Func<FeedItem<TState>.Applied, HttpContext, object?> projectApplied)
{
    /// <summary>An isolated node sends no caught-up events. The browser then reconnects, and a load balancer can choose another.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(10);

    private JsonSerializerOptions? json;

    public async Task ServeAsync(HttpContext http)
    {
        using var expiry = new CancellationTokenSource(PolicyFilter.GetLifetime(http, time), time);
        using var end = EventStreams.CreateEnd(http, expiry.Token);
        var events = new EventWriter(http.Response, json ??= EventStreams.CreateOptions<TState>(http.RequestServices));
        try
        {
            events.Start();
            await events.FlushAsync(end.Token).ConfigureAwait(false);
            FeedStart? next = new(FindPosition(http.Request));
            while (next is { } start) next = await ForwardAsync(http, start, events, end).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The browser is gone, or shall reconnect.
        }
        catch (RaftRequestException failure) when (failure.Cause == RejectionCause.TooManySubscribers)
        {
            log.OnRefused(failure.Message);
            events.DelayReconnection();
        }
    }

    /// <summary>A command is written with its stored name, so that a browser can tell it from others.</summary>
    private static Type GetWrittenType(object data) => data is ICommand<TState> ? typeof(ICommand<TState>) : typeof(object);

    /// <remarks>A browser keeps its URL when it reconnects, so the header counts first. Any other text leads to a reset.</remarks>
    private static FeedPosition? FindPosition(HttpRequest request) =>
        FeedPosition.TryParse(request.Headers.TryGetValue("Last-Event-ID", out var id) ? id : request.Query["after"], out var position)
            ? position
            : null;

    /// <returns>Where to begin again if the browser needs a reset; null if the change feed has ended.</returns>
    private async Task<FeedStart?> ForwardAsync(HttpContext http, FeedStart start, EventWriter events, CancellationTokenSource end)
    {
        var after = start.After;
        var items = read(http, start, end.Token).GetAsyncEnumerator(end.Token);
        await using var disposal = items.ConfigureAwait(false);
        try
        {
            while (true)
            {
                end.Token.ThrowIfCancellationRequested();
                var next = items.MoveNextAsync();
                var hasItem = next.IsCompleted
                    ? await next.ConfigureAwait(false)
                    : await FlushAndWaitAsync(next.AsTask(), events, time, end).ConfigureAwait(false);
                if (!hasItem) return null;
                if (Write(items.Current, http, events) is { } failure) return Recover(failure, after, events);

                after = items.Current.Position;
                if (events.IsFull) await events.FlushAsync(end.Token).ConfigureAwait(false);
            }
        }
        catch (RaftRequestException failure) when (failure.Cause == RejectionCause.QueryFailed)
        {
            return Recover(failure, after, events);         // a filter has thrown, or a remote client cannot read the item
        }
        catch (RaftRequestException failure) when (failure.Cause == RejectionCause.InvalidRequest)
        {
            return Recover(failure, after: null, events);   // the nodes do not offer the filter, or refuse its argument
        }
    }

    /// <summary>Handles an item that would fail again after each reconnection. A reset skips it, and contains its effect.</summary>
    /// <returns>Null if no reset can help, because the item was the first reset.</returns>
    private FeedStart? Recover(Exception failure, FeedPosition? after, EventWriter events)
    {
        if (after is { } position)
        {
            log.OnEventFailed(position, failure);
            return new(position, Skips: true);
        }

        log.OnResetFailed(failure);
        events.DelayReconnection();
        return null;
    }

    private static async ValueTask<bool> FlushAndWaitAsync(
        Task<bool> next, EventWriter events, TimeProvider time, CancellationTokenSource end)
    {
        try
        {
            await events.FlushAsync(end.Token).ConfigureAwait(false);
            await ((Task)next).WaitAsync(MaxSilence, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            // An enumerator must not be disposed while it waits.
            if (!next.IsCompleted) await end.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await next.ConfigureAwait(false);
    }

    /// <returns>The exception of the projection or of its serialization; null if there was none.</returns>
    private Exception? Write(FeedItem<TState> item, HttpContext http, EventWriter events)
    {
        try
        {
            if (item is FeedItem<TState>.Reset reset)
                events.Write("reset", item.Position, projectReset(reset.State, http));
            else if (item is not FeedItem<TState>.Applied applied)
                events.Write("caught-up", item.Position, data: null);
            else if (projectApplied(applied, http) is { } data)
                events.Write("applied", item.Position, data, GetWrittenType(data));
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }
}
