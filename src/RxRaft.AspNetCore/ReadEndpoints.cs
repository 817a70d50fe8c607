using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.AspNetCore;

/// <summary>Serves the change feed and the queries of a state machine to operators, as lines of JSON.</summary>
/// <remarks>
/// An empty line says that the node is still current. If a response cannot continue, its last line has the member <c>error</c>.
/// </remarks>
internal sealed class ReadEndpoints(RaftOperations operations)
{
    public const string JsonLines = "application/x-ndjson";

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);

    public async Task<IResult> GetFeed(string? stateMachine, string? after, string? last, string? follow, HttpContext http)
    {
        if (!int.TryParse(last ?? $"{int.MaxValue}", NumberStyles.None, CultureInfo.InvariantCulture, out var count))
            throw new BadHttpRequestException($"last is '{last}': it must be a number of commands, such as 20");
        if (!FeedPosition.TryParse(after, out var position) && after is not null)
            throw new BadHttpRequestException($"after is '{after}': it must be the position of a command in the change feed");

        var follows = ParseFollow(follow);
        AuditLog.RecordBody(http.Request, stateMachine);
        var reader = await StateReader.CreateAsync(operations, stateMachine, http.RequestAborted).ConfigureAwait(false);
        return Stream(http, end => reader.ReadFeedAsync(after is null ? null : position, count, follows, end));
    }

    public async Task<IResult> RunQuery(string? stateMachine, string? name, string? argument, string? follow, HttpContext http)
    {
        var follows = ParseFollow(follow);
        AuditLog.RecordBody(http.Request, $"{stateMachine} {name}".Trim());     // the argument may be personal data
        var reader = await StateReader.CreateAsync(operations, stateMachine, http.RequestAborted).ConfigureAwait(false);
        var call = reader.FindQuery(name, argument);
        return Stream(http, end => reader.ReadResultsAsync(call, follows, end));
    }

    private static bool ParseFollow(string? text) => bool.TryParse(text ?? "false", out var follows)
        ? follows
        : throw new BadHttpRequestException($"follow is '{text}': it must be true or false");

    private static ValueTask WriteAsync(Stream body, JsonObject? line, CancellationToken end) =>
        body.WriteAsync(Encoding.UTF8.GetBytes(line?.ToJsonString(StoredText.Readable) + "\n"), end);

    private IResult Stream(HttpContext http, Func<CancellationToken, IAsyncEnumerable<JsonObject>> read)
    {
        RaftEndpoints.AbortWhenHostStops(http.Response);
        return Results.Stream(WriteAllAsync, JsonLines);

        async Task WriteAllAsync(Stream body)
        {
            var time = http.RequestServices.GetService<TimeProvider>() ?? TimeProvider.System;
            using var end = new CancellationTokenSource(PolicyFilter.GetLifetime(http, time), time);
            using var abort = http.RequestAborted.Register(end.Cancel);
            try
            {
                await ForwardAsync(read(end.Token), body, time, end).ConfigureAwait(false);
            }
            catch (RaftRequestException failure)
            {
                var line = new JsonObject { ["error"] = failure.Message, ["isTemporary"] = failure.Failure != RequestFailure.Rejected };
                await WriteAsync(body, line, http.RequestAborted).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is OperationCanceledException or ObjectDisposedException)
            {
                http.Abort();       // the credentials have expired, or the node has stopped. The response must not look complete
            }
        }
    }

    private async Task ForwardAsync(IAsyncEnumerable<JsonObject> source, Stream body, TimeProvider time, CancellationTokenSource end)
    {
        var lines = source.GetAsyncEnumerator(end.Token);
        await using var disposal = lines.ConfigureAwait(false);
        Task<bool>? next = null;
        try
        {
            while (await WaitAsync(next = lines.MoveNextAsync().AsTask()).ConfigureAwait(false))
                await WriteAsync(body, lines.Current, end.Token).ConfigureAwait(false);
        }
        finally
        {
            // An enumerator must not be disposed while it waits.
            if (next is { IsCompleted: false }) await end.CancelAsync().ConfigureAwait(false);
            await (next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<bool> WaitAsync(Task<bool> line)
        {
            while (true)
            {
                await ((Task)line).WaitAsync(HeartbeatInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (line.IsCompleted) return await line.ConfigureAwait(false);

                await operations.WaitUntilCurrentAsync(end.Token).ConfigureAwait(false);
                await WriteAsync(body, line: null, end.Token).ConfigureAwait(false);
            }
        }
    }
}
