using System.Buffers;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;

namespace RxRaft.AspNetCore;

/// <summary>Reads one state machine of this node for an operator, whose tool knows none of its types.</summary>
internal abstract class StateReader
{
    /// <summary>Waits until the node is current.</summary>
    /// <exception cref="RaftRequestException">It is not current in time, or has no such state machine.</exception>
    public static async Task<StateReader> CreateAsync(RaftOperations operations, string? stateMachine, CancellationToken aborted) =>
        (await operations.GetCurrentStateMachineAsync(stateMachine, aborted).ConfigureAwait(false)).Accept(new Factory());

    /// <summary>Returns a function that serializes the state which the state machine has now.</summary>
    public abstract Action<IBufferWriter<byte>> CaptureState();

    /// <param name="argument">JSON, or a text without its quotes; null for a query without an argument.</param>
    /// <exception cref="BadHttpRequestException">There is no such query, or it cannot read the argument.</exception>
    public abstract QueryCall FindQuery(string? name, string? argument);

    /// <summary>Returns a line with the member <c>result</c>, and another one after each change if it follows.</summary>
    public abstract IAsyncEnumerable<JsonObject> ReadResultsAsync(QueryCall call, bool follows, CancellationToken end);

    /// <summary>Returns a line for each command, and one with the member <c>note</c> at the start and at each gap.</summary>
    /// <param name="after">Where an earlier response has ended; null to begin with the latest commands.</param>
    /// <param name="count">How many of those at most.</param>
    public abstract IAsyncEnumerable<JsonObject> ReadFeedAsync(FeedPosition? after, int count, bool follows, CancellationToken end);

    private sealed class Factory : IStateMachineNodeVisitor<StateReader>
    {
        public StateReader Visit<TState>(StateMachineNode<TState> node) => new StateReader<TState>(node);
    }
}

/// <inheritdoc cref="StateReader"/>
internal sealed class StateReader<TState>(StateMachineNode<TState> node) : StateReader
{
    public override Action<IBufferWriter<byte>> CaptureState()
    {
        var state = node.LatestState.State;
        return writer => node.Definition.StateSerializer.Serialize(state, writer);
    }

    public override QueryCall FindQuery(string? name, string? argument)
    {
        var queries = node.Definition.Queries.Where(query => query is not IFeedFilter).ToList();
        var query = queries.Find(query => query.Name == name) ?? throw new BadHttpRequestException(queries is []
            ? $"The state machine '{node.Definition.Name}' has no queries: make each one a public static member of its class"
            : $"There is no query '{name}'. The queries are: {string.Join(", ", queries.Select(query => query.Name).Order())}");
        if (query.HasBinaryArgument(node.Queries.Serializers))
            throw new BadHttpRequestException($"The argument of the query '{name}' has a serializer of its own: call it from your code");

        // A shell removes the quotes around a string or an id.
        string[] spellings = argument is null ? [""] : [argument, $"\"{JsonEncodedText.Encode(argument)}\""];
        var calls = Array.ConvertAll(spellings, text => new QueryCall(query.Name, Encoding.UTF8.GetBytes(text), query));
        var problems = Array.ConvertAll(calls, node.Queries.FindProblem);
        var readable = Array.IndexOf(problems, null);
        if (readable < 0)
            throw new BadHttpRequestException(argument is null
                ? $"The query '{name}' needs an argument: a text, a number or JSON"
                : problems[argument is ['{' or '[' or '"', ..] ? 0 : 1]!);

        if (argument is not null) TypedArgument.RequireZones(calls[readable], node.Definition.JsonOptions);
        return calls[readable];
    }

    public override async IAsyncEnumerable<JsonObject> ReadResultsAsync(
        QueryCall call, bool follows, [EnumeratorCancellation] CancellationToken end)
    {
        var view = new SerializedView(call);
        if (!follows)
        {
            yield return new() { ["result"] = await node.Client.ReadAsync(view, end).ConfigureAwait(false) };
            yield break;
        }

        // A slow caller gets only the latest result, like any other observer.
        var latest = Channel.CreateBounded<JsonNode?>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        using var subscription = node.Client.Observe(view).Subscribe(
            result => latest.Writer.TryWrite(result), latest.Writer.Complete, () => latest.Writer.Complete());
        await foreach (var result in latest.Reader.ReadAllAsync(end).ConfigureAwait(false)) yield return new() { ["result"] = result };
        throw CreateStopped();
    }

    public override async IAsyncEnumerable<JsonObject> ReadFeedAsync(
        FeedPosition? after, int count, bool follows, [EnumeratorCancellation] CancellationToken end)
    {
        var (feed, last) = (node.Feed, node.LatestState.Index);
        var start = after ?? FindStart(count);
        if (after is null) yield return CreateNote(start, DescribeHistory());

        var isAfterCommand = after is not null;     // the first entry of a cluster also counts as a migration
        while (true)
        {
            using var reader = new FeedReader<TState>(feed, start, filter: null);
            for (var hasGap = false; !hasGap;)
            {
                end.ThrowIfCancellationRequested();
                if (!follows && !reader.HasCommand && reader.Cursor.Position?.Index >= last) yield break;

                if (reader.ReadPage() is not { } page)
                {
                    if (reader.Cursor.End is not null) throw CreateStopped();
                    await reader.Cursor.WaitAsync(end).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                }
                else if (page.Item is FeedItem<TState>.Reset { Cause: var cause })
                {
                    // A reset skips all commands up to its state, but the window still has the latest of them.
                    hasGap = cause != ResetCause.Upgrade;
                    start = hasGap ? FindStart(int.MaxValue) : page.Position;
                    if (hasGap || isAfterCommand) yield return CreateNote(start, DescribeReset(cause, start.Index));
                }
                else if (reader.HasCommand && reader.PeekCommand() is var (position, command))
                {
                    reader.TakeCommand();
                    isAfterCommand = true;
                    yield return Describe(position, command);
                }
            }
        }
    }

    private static JsonObject CreateNote(FeedPosition position, string text) => new() { ["position"] = $"{position}", ["note"] = text };

    private static string DescribeReset(ResetCause cause, LogIndex index) => cause switch
    {
        ResetCause.Upgrade => $"A migration or a restore has changed the state at entry {index.Value}.",
        ResetCause.TooOld =>
            $"Commands are missing here, because the node no longer retains them. The change feed continues after entry {index.Value}.",
        _ => $"The cluster was restored or re-created. Its retained history begins after entry {index.Value}.",
    };

    private string DescribeHistory() => node.Feed.Window.LastDropped.Value is > 0 and var index
        ? $"The retained history of {node.Id} begins after entry {index}. For earlier commands, try rxraft log with a backup."
        : $"The retained history of {node.Id} is complete: it begins with the first command.";

    private FeedPosition FindStart(int count) => new(node.Feed.History, node.Feed.Window.FindStart(count));

    private RaftRequestException CreateStopped() => new(RequestFailure.Unavailable, $"{node.Id} has stopped");

    private JsonObject Describe(FeedPosition position, AppliedCommand applied)
    {
        var line = new JsonObject
        {
            ["position"] = $"{position}",
            ["index"] = position.Index.Value,
            ["time"] = StoredText.FormatTime(applied.UtcTicks),
            ["name"] = node.Definition.Commands[applied.Result.CommandType].Name,
            ["command"] = ToJson(StoredText.GetContent(applied.Bytes), () => node.Feed.Decode(position, applied.Bytes)),
        };
        try
        {
            line["result"] = ToJson(
                StoredText.GetContent(node.Definition.ResultSerializer.ToBytes(applied.Result)), () => applied.Result.Value);
        }
        catch (Exception failure)
        {
            line["result"] = new JsonObject { ["unwritable"] = failure.Message };       // as with a NaN in it
        }

        return line;
    }

    /// <summary>Returns JSON as it is. For another format, returns Base64 and the value's own text, which a search can match.</summary>
    private static JsonNode? ToJson(ReadOnlyMemory<byte> bytes, Func<object?> getValue) => StoredText.TryParse(bytes.Span, out var json)
        ? json
        : new JsonObject { ["text"] = $"{getValue()}", ["base64"] = Convert.ToBase64String(bytes.Span) };

    /// <summary>A view whose argument is already serialized, and whose result stays so.</summary>
    private sealed class SerializedView(QueryCall call) : ViewItem, IRaftView<TState, JsonNode?>
    {
        public ImmutableArray<ViewItem> Items => [this];

        public JsonNode? Evaluate(TState state) => throw new NotSupportedException("Only a node has the serializers for this view");

        public JsonNode? Build(ReadOnlySpan<object?> results) => (JsonNode?)results[0];

        public override QueryCall Serialize(QuerySerializers serializers) => call;

        public override object? ReadResult(ReadOnlyMemory<byte> bytes, QuerySerializers serializers) =>
            StoredText.TryParse(call.Definition!.ToPlainResult(bytes, serializers).Span, out var json)
                ? json
                : new JsonObject { ["base64"] = Convert.ToBase64String(bytes.Span) };
    }
}
