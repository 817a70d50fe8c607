using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RxRaft.AspNetCore;

/// <summary>Serves a live query as server-sent events. Only its latest value waits for the connection, so it queues nothing.</summary>
/// <param name="createWriter">Returns the function that writes the values for one browser.</param>
internal sealed class LiveQueryResult<TState, T>(IObservable<T> values, Func<Action<EventWriter, T>> createWriter) : IResult
{
    /// <summary>Proxies close a silent connection, and only a write shows that a browser is gone.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(10);

    private static readonly ConditionalWeakTable<object, SharedByRequests> ByEndpoint = [];

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var endpoint = httpContext.GetEndpoint() ?? new object();
        var (time, json, log) = ByEndpoint.GetOrAdd(endpoint, (_, http) => Create(http), httpContext);
        var latest = Channel.CreateBounded<T>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        using var subscription = values.Subscribe(
            value => latest.Writer.TryWrite(value), error => latest.Writer.TryComplete(error), () => latest.Writer.TryComplete());
        using var expiry = new CancellationTokenSource(PolicyFilter.GetLifetime(httpContext, time), time);
        using var end = EventStreams.CreateEnd(httpContext, expiry.Token);
        var first = latest.Reader.WaitToReadAsync(end.Token).AsTask();
        await WaitBrieflyAsync(first, time).ConfigureAwait(false);
        if (first.Exception?.InnerException is RaftRequestException { Cause: RejectionCause.InvalidValue })
            await first.ConfigureAwait(false);

        var events = new EventWriter(httpContext.Response, json);
        try
        {
            events.Start();
            await ForwardAsync(latest.Reader, first, events, time, end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The browser is gone, or shall reconnect.
        }
        catch (Exception failure)
        {
            if (failure is RaftRequestException { Cause: RejectionCause.TooManySubscribers }) log.OnRefused(failure.Message);
            else log.OnResetFailed(failure);
            events.DelayReconnection();
        }
    }

    private static SharedByRequests Create(HttpContext http)
    {
        var services = http.RequestServices;
        var time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        var log = new FeedLog(services.GetRequiredService<ILogger<FeedLog>>(), time, http.GetEndpoint()?.DisplayName ?? "A live query");
        return new(time, EventStreams.CreateOptions<TState>(services), log);
    }

    private static async Task WaitBrieflyAsync(Task next, TimeProvider time) =>
        await next.WaitAsync(MaxSilence, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task ForwardAsync(ChannelReader<T> latest, Task<bool> first, EventWriter events, TimeProvider time, CancellationToken end)
    {
        var write = createWriter();
        for (var next = first; ;)
        {
            await events.FlushAsync(end).ConfigureAwait(false);
            await WaitBrieflyAsync(next, time).ConfigureAwait(false);
            if (!next.IsCompleted)
            {
                events.WriteKeepAlive();
                continue;
            }

            if (!await next.ConfigureAwait(false)) return;

            if (latest.TryRead(out var value)) write(events, value);
            next = latest.WaitToReadAsync(end).AsTask();
        }
    }

    private sealed record SharedByRequests(TimeProvider Time, JsonSerializerOptions Json, FeedLog Log);
}
