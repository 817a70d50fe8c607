using System.Buffers;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Globalization;
using System.IO.Pipelines;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;

namespace RxRaft.AspNetCore;

/// <summary>Handles the HTTP requests for the data of the application: its states, its tables and its settings.</summary>
internal sealed class DataEndpoints(RaftOperations operations, RaftSettings? settings)
{
    private const int MaxRows = 10_000;

    public async Task<IResult> GetTables(CancellationToken aborted)
    {
        var tables = await operations.GetTablesAsync(MaxRows, aborted).ConfigureAwait(false);
        return Results.Json(tables, EndpointJson.Default.IEnumerableTableReport);
    }

    public async Task<IResult> GetState(string? stateMachine, HttpResponse response, CancellationToken aborted)
    {
        var write = (await StateReader.CreateAsync(operations, stateMachine, aborted).ConfigureAwait(false)).CaptureState();
        RaftEndpoints.AbortWhenHostStops(response);

        response.ContentType = "application/octet-stream";
        try
        {
            // On a thread of its own, because a serializer cannot await a slow caller.
            await Task.Factory.StartNew(
                () => BlockingWriter.Run(write, PipeWriter.Create(response.Body), aborted), aborted, TaskCreationOptions.LongRunning,
                TaskScheduler.Default).ConfigureAwait(false);
            return Results.Empty;
        }
        catch (SerializationLossException failure) when (!response.HasStarted)
        {
            return Problems.Create(StatusCodes.Status409Conflict, failure.Message);
        }
    }

    public async Task<IResult> GetSettings(CancellationToken aborted)
    {
        var state = await operations.ReadSettingsAsync(aborted).ConfigureAwait(false);
        return Results.Json(state.Values, EndpointJson.Default.ImmutableSortedDictionaryStringString);
    }

    public async Task<IResult> GetSettingsHistory(CancellationToken aborted)
    {
        var state = await operations.ReadSettingsAsync(aborted).ConfigureAwait(false);
        return Results.Json(SettingsStateMachine.DescribeHistory(state), EndpointJson.Default.IEnumerableSettingsHistoryEntry);
    }

    public async Task<IResult> ChangeSettings(HttpRequest request, CancellationToken aborted)
    {
        var example = new ChangeSettingsRequest(new() { ["Limits:Max"] = "20" }, new() { ["Limits:Max"] = "10" }, ["Limits:Partners"]);
        var body = await RaftEndpoints.ReadBodyAsync(request, example, maxBytes: 1 << 20).ConfigureAwait(false);
        var replaced = body?.Replace ?? [];

        // Removals come first, because they take whole sections, and the members of a JSON object have no order.
        var writes = replaced.Select(section => new Setting(section, Value: null))
            .Concat(replaced.Select(section => new Setting(SettingsKeys.CreateReplaceMark(section), "true")))
            .Concat(ToSettings(body?.Set))
            .OrderBy(write => write.Value is not null)
            .ToImmutableList();
        if (writes.IsEmpty) throw new BadHttpRequestException("The body changes nothing: name the keys in its member set");

        var change = new SettingsCommand.Change([.. ToSettings(body!.If)], writes, AuditLog.GetAuthor(request));
        return await ApplyAsync(change, aborted).ConfigureAwait(false);
    }

    public Task<IResult> UndoSettings(string revision, HttpRequest request, CancellationToken aborted) =>
        long.TryParse(revision, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? ApplyAsync(new SettingsCommand.Undo(number, AuditLog.GetAuthor(request)), aborted)
            : throw new BadHttpRequestException("The revision is not a number: name a revision that the history shows");

    public async Task<IResult> RevokeLease(HttpRequest request, CancellationToken aborted)
    {
        var example = new RevokeRequest("locks", $"{new LeaseId(Guid.Empty, 1)}");
        var body = await RaftEndpoints.ReadBodyAsync(request, example).ConfigureAwait(false);
        if (body?.StateMachine is null || !LeaseId.TryParse(body.Lease, out var lease))
            throw new BadHttpRequestException($"Name a state machine and the id of a lease from its tables, such as {example.Lease}");

        await operations.RevokeLeaseAsync(body.StateMachine, lease, aborted).ConfigureAwait(false);
        return await new RaftEndpoints(operations).GetStatus(aborted).ConfigureAwait(false);
    }

    private static IEnumerable<Setting> ToSettings(Dictionary<string, string?>? values) =>
        (values ?? []).Select(pair => new Setting(pair.Key, pair.Value));

    private async Task<IResult> ApplyAsync(SettingsCommand command, CancellationToken aborted)
    {
        var revision = await operations.ChangeSettingsAsync(settings, command, aborted).ConfigureAwait(false);
        return Results.Json(new ChangeSettingsResponse(revision), EndpointJson.Default.ChangeSettingsResponse);
    }

    /// <summary>Waits for the caller after each block, so that a large state needs no second copy in memory.</summary>
    private sealed class BlockingWriter(PipeWriter pipe, CancellationToken aborted) : IBufferWriter<byte>
    {
        private const int BlockBytes = 64 << 10;

        public static void Run(Action<IBufferWriter<byte>> write, PipeWriter pipe, CancellationToken aborted)
        {
            var writer = new BlockingWriter(pipe, aborted);
            write(writer);
            writer.Flush();
        }

        public void Advance(int count)
        {
            pipe.Advance(count);
            if (pipe.UnflushedBytes >= BlockBytes) Flush();
        }

        public Memory<byte> GetMemory(int sizeHint = 0) => pipe.GetMemory(sizeHint);

        public Span<byte> GetSpan(int sizeHint = 0) => pipe.GetSpan(sizeHint);

        private void Flush() => pipe.FlushAsync(aborted).AsTask().GetAwaiter().GetResult();
    }
}
