using System.CommandLine;
using System.Net.Http;
using System.Text.Json;

namespace RxRaft.Tool;

/// <summary>The commands that show the data of a running cluster, and change its settings.</summary>
internal static class DataCommands
{
    public static Command CreateParts()
    {
        var name = CreateOptional("part", "Show only this part, such as locks, workers or settings.");
        return new Command("parts", "Show the holders of locks, the workers with their partitions, and other parts.") { name }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var all = await client.ReadAsync<Table[]>("parts", cancellationToken);
                var tables = Array.FindAll(all, table => table.Part == (input.GetValue(name) ?? table.Part));
                if (tables is [] && input.GetValue(name) is { } missing)
                    throw new ToolException(ExitCode.Refused, $"No part '{missing}' has anything to show: rxraft status lists the parts");

                output.Print(tables, tables is [] ? ["No part has anything to show."] : tables.SelectMany(Format).Skip(1));
                return ExitCode.Success;
            });
    }

    public static Command CreateRevoke()
    {
        var part = new Argument<string>("part") { Description = "Such as locks or workers." };
        var lease = new Argument<string>("lease") { Description = "From the column LEASE of rxraft parts." };
        return new Command("revoke", "End the lease of a lock or of a worker, such as one that hangs.") { part, lease }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var request = new { Part = input.GetValue(part), Lease = input.GetValue(lease) };
                await client.ChangeAsync(HttpMethod.Put, "revocation", request, cancellationToken);
                output.Print(request, $"Revoked {request.Lease}. The next holder starts when the old one has released it, or it expires.");
                return ExitCode.Success;
            });
    }

    public static Command CreateState()
    {
        var part = new Option<string>("--part") { HelpName = "name", Description = "Print the state of this part instead." };
        return new Command("state", "Print the current state of the state machine: as JSON if it is JSON, otherwise in Base64.") { part }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var path = $"state?part={Uri.EscapeDataString(input.GetValue(part) ?? "")}";
                PrintState(await client.ReadBytesAsync(path, cancellationToken), output);
                return ExitCode.Success;
            });
    }

    public static Command CreateSettings() => new("settings", "Read or change the replicated settings.") { CreateGet(), CreateSet() };

    private static Command CreateGet()
    {
        var key = CreateOptional("key", "Print only the value of this key, or the settings in this section.");
        return new Command("get", "Print the current settings.") { key }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var all = await client.ReadAsync<Dictionary<string, string>>("settings", cancellationToken);
                var wanted = input.GetValue(key);
                var found = all.Where(pair => wanted is null || $"{pair.Key}:".StartsWith($"{wanted}:", StringComparison.OrdinalIgnoreCase))
                    .ToDictionary();
                if (wanted is not null && found.Count == 0) throw new ToolException(ExitCode.Refused, $"There is no setting '{wanted}'");

                var isOneKey = found.Count == 1 && found.Keys.Single().Length == wanted?.Length;
                output.Print(found, isOneKey ? found.Values : found.Select(pair => $"{pair.Key}={pair.Value}"));
                return ExitCode.Success;
            });
    }

    private static Command CreateSet()
    {
        var pairs = new Argument<string[]>("key=value") { Description = "The new values." };
        var removed = new Option<string[]>("--remove") { HelpName = "key", Description = "Remove this key." };
        var expected = new Option<string[]>("--if") { HelpName = "key=value", Description = "Only if the key has this value." };
        var missing = new Option<string[]>("--if-missing") { HelpName = "key", Description = "Only if the key does not exist." };
        return new Command("set", "Change settings, all in one change.") { pairs, removed, expected, missing }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                var writes = Parse(input.GetValue(pairs), input.GetValue(removed));
                var conditions = Parse(input.GetValue(expected), input.GetValue(missing));
                if (writes.Count == 0) throw new ToolException(ExitCode.Usage, "Nothing would change: give key=value, or --remove key");

                using var client = input.Connect();
                await client.ChangeAsync(HttpMethod.Patch, "settings", new { Set = writes, If = conditions }, cancellationToken);
                output.Print(new { Changed = writes.Keys }, $"Changed {string.Join(", ", writes.Keys)}.");
                return ExitCode.Success;
            });
    }

    private static Argument<string?> CreateOptional(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };

    private static Dictionary<string, string?> Parse(string[]? pairs, string[]? keysWithoutValue)
    {
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var key in keysWithoutValue ?? []) Add(key, value: null);
        foreach (var pair in pairs ?? [])
        {
            // A misspelled option must not become a setting.
            if (pair.StartsWith('-') || pair.Split('=', 2) is not [var key, var value])
                throw new ToolException(ExitCode.Usage, $"'{pair}' is neither an option nor key=value: see rxraft settings set --help");
            Add(key, value);
        }

        return values;

        void Add(string key, string? value)
        {
            if (!values.TryAdd(key, value)) throw new ToolException(ExitCode.Usage, $"The key '{key}' is given twice: give it once");
        }
    }

    private static void PrintState(byte[] bytes, Output output)
    {
        try
        {
            using var json = JsonDocument.Parse(bytes);
            output.PrintJson(json);
        }
        catch (JsonException)
        {
            var text = Convert.ToBase64String(bytes);
            output.Print(new { Base64 = text }, text);
        }
    }

    private static IEnumerable<string> Format(Table table)
    {
        var title = $"{table.Part}: {table.Title}" + (table.HasMore ? $" (the first {table.Rows.Length}; rxraft state has all)" : "");
        string[] headings = [.. table.Columns.Select(column => column.ToUpperInvariant())];
        return table.Rows is [] ? ["", $"{table.Part}: no {table.Title}"] : ["", title, .. Output.FormatTable([headings, .. table.Rows])];
    }

    private sealed record Table(string Part, string Title, string[] Columns, string[][] Rows, bool HasMore);
}
