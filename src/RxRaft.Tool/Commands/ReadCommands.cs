using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>The commands that run a query in a running cluster, and show its recent commands.</summary>
internal static class ReadCommands
{
    /// <summary>A node writes at least every 2 s, or reports within its request timeout that it is not current.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    public static Command CreateQuery()
    {
        var name = new Argument<string>("name") { Description = "The name of a public static query of the state machine." };
        var argument = DataCommands.CreateOptional("argument", "A text, a number or JSON, if the query has an argument.");
        var (machine, follow) = (CreateStateMachineOption(), CreateFollowOption("Keep running, and print each change of the result."));
        return new Command("query", "Run a named query, and print its result as JSON.") { name, argument, machine, follow }
            .WithConnectionOptions().WithAction((input, output, cancellationToken) =>
            {
                var path = "query?" + Encode("name", input.GetValue(name)) + Encode("argument", input.GetValue(argument))
                    + Encode("stateMachine", input.GetValue(machine));
                string? previous = null;
                return ReadAsync(input, () => path, input.GetValue(follow), Print, output, cancellationToken);

                void Print(JsonNode line)
                {
                    // A new connection begins with the current result.
                    var (result, text) = (line["result"], Format(line["result"]));
                    if (!input.GetValue(follow)) output.PrintJson(result);
                    else if (text != previous) output.PrintItem(result, text);
                    previous = text;
                }
            });
    }

    public static Command CreateFeed()
    {
        var (machine, search) = (CreateStateMachineOption(), CreateSearchOption());
        var follow = CreateFollowOption("Keep running, and print each new command.");
        var last = new Option<ulong?>("--last")
        {
            HelpName = "count",
            Description = "Begin with this many of the latest commands. Default: all commands that the node retains.",
            CustomParser = ParseNumber,
        };
        const string Description = "Print the recent commands of a running cluster, each with its index, time and result.";
        return new Command("feed", Description) { search, last, follow, machine }
            .WithConnectionOptions().WithAction((input, output, cancellationToken) =>
            {
                var count = Math.Min(input.GetValue(last) ?? int.MaxValue, int.MaxValue);
                var path = $"feed?last={count}&" + Encode("stateMachine", input.GetValue(machine));
                string? position = null;
                return ReadAsync(input, () => path + Encode("after", position), input.GetValue(follow), Print, output, cancellationToken);

                void Print(JsonNode line)
                {
                    position = (string?)line["position"];
                    var content = $"{line["name"]} {Format(line["command"])} => {Format(line["result"])}";
                    if (line["note"] is { } note) output.Inform($"{note}");
                    else if (Matches(content, input.GetValue(search)))
                        output.PrintItem(line, $"{line["index"]}  {line["time"]}  {content}");
                }
            });
    }

    private static Option<bool> CreateFollowOption(string description) => new("--follow", "-f") { Description = description };

    private static string Encode(string key, string? value) => value is null ? "" : $"{key}={Uri.EscapeDataString(value)}&";

    private static string Format(JsonNode? value) => value?.ToJsonString(StoredText.Readable) ?? "null";

    /// <summary>Prints the lines of a response. If it follows, it continues at any node, also after an outage of all nodes.</summary>
    private static async Task<ExitCode> ReadAsync(
        ParseResult input, Func<string> getPath, bool follows, Action<JsonNode> print, Output output, CancellationToken cancellationToken)
    {
        using var client = input.Connect();
        var (wasConnected, hasWarned) = (false, false);
        while (true)
            try
            {
                if (hasWarned) await Task.Delay(ReconnectDelay, cancellationToken);
                using var response = await client.DownloadAsync($"{getPath()}follow={follows}", cancellationToken);
                if (hasWarned) output.Inform($"Continuing at {response.RequestMessage?.RequestUri?.Authority}.");
                (wasConnected, hasWarned) = (true, false);
                using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken));
                while (await ReadLineAsync(lines, cancellationToken) is { } line)
                    if (line != "") print(Parse(line));
                if (!follows) return ExitCode.Success;

                throw new ToolException(ExitCode.Unavailable, "The node has ended its response");
            }
            catch (ToolException failure) when (failure.Code == ExitCode.Unavailable && follows && wasConnected)
            {
                if (!hasWarned) output.Warn($"{failure.Message}. Trying again");
                hasWarned = true;
            }
            catch (OperationCanceledException) when (follows && cancellationToken.IsCancellationRequested)
            {
                return ExitCode.Interrupted;        // the usual end, which needs no message
            }
    }

    private static async Task<string?> ReadLineAsync(StreamReader lines, CancellationToken cancellationToken)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        silence.CancelAfter(MaxSilence);
        try
        {
            return await lines.ReadLineAsync(silence.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            throw new ToolException(ExitCode.Unavailable, "The connection to the node was lost");
        }
    }

    private static JsonObject Parse(string text)
    {
        try
        {
            var line = JsonNode.Parse(text, documentOptions: new() { MaxDepth = StoredText.Readable.MaxDepth }) as JsonObject
                ?? throw new JsonException();
            return line["error"] is { } error
                ? throw new ToolException((bool?)line["isTemporary"] == true ? ExitCode.Unavailable : ExitCode.Refused, $"{error}")
                : line;
        }
        catch (JsonException)
        {
            throw new ToolException(ExitCode.Unavailable, "The node answered, but not like the endpoints of MapRaft");
        }
    }
}
