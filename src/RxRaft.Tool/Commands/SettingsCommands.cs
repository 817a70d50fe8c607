using System.CommandLine;
using System.Net.Http;

namespace RxRaft.Tool;

/// <summary>The commands that read and change the settings of a running cluster.</summary>
internal static class SettingsCommands
{
    private const int MaxShownLength = 60;

    /// <summary>Enough for a connected process to get a change, try it, and report.</summary>
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(2);

    public static Command Create() =>
        new("settings", "Read or change the replicated settings.") { CreateGet(), CreateSet(), CreateHistory(), CreateUndo() };

    private static Command CreateGet()
    {
        var key = DataCommands.CreateOptional("key", "Print only the value of this key, or the settings in this section.");
        return new Command("get", "Print the current settings.") { key }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var all = await client.ReadAsync<Dictionary<string, string>>("settings", cancellationToken);
                var wanted = input.GetValue(key);
                var found = all.Where(pair => wanted is null || IsInSection(pair.Key, wanted)).ToDictionary();
                if (wanted is not null && found.Count == 0) throw new ToolException(ExitCode.Refused, $"There is no setting '{wanted}'");

                var isOneKey = found.Count == 1 && found.Keys.Single().Length == wanted?.Length;
                output.Print(found, isOneKey ? found.Values : found.Select(pair => $"{pair.Key}={pair.Value}"));
                return ExitCode.Success;
            });
    }

    private static Command CreateSet()
    {
        var pairs = new Argument<string[]>("key=value") { Description = "The new values." };
        var removed = new Option<string[]>("--remove") { HelpName = "key", Description = "Remove this key, and all keys below it." };
        var replaced = new Option<string[]>("--replace")
        {
            HelpName = "section",
            Description = "Empty this list or section first, and hide its values from configuration files.",
        };
        var expected = new Option<string[]>("--if") { HelpName = "key=value", Description = "Only if the key has this value." };
        var missing = new Option<string[]>("--if-missing") { HelpName = "key", Description = "Only if the key does not exist." };
        var force = CreateForce();
        return new Command("set", "Change settings, all in one change.") { pairs, removed, replaced, expected, missing, force }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                var writes = Parse(input.GetValue(pairs), input.GetValue(removed));
                var conditions = Parse(input.GetValue(expected), input.GetValue(missing));
                var sections = input.GetValue(replaced) ?? [];
                string[] keys = [.. sections, .. writes.Keys];
                if (keys is []) throw new ToolException(ExitCode.Usage, "Nothing would change: give key=value, or --remove key");

                using var client = input.Connect();
                var request = new { Set = writes, If = conditions, Replace = sections };
                var stored = await client.ChangeAsync<Stored>(HttpMethod.Patch, "settings", request, cancellationToken);
                if (!input.GetValue(force)) await UndoIfRejectedAsync(client, "The change", stored.Revision, cancellationToken);
                if (stored.Revision == 0) output.Print(new { Changed = Array.Empty<string>() }, "The cluster has these values already.");
                else output.Print(new { Changed = keys }, $"Changed {string.Join(", ", keys)}.");
                return ExitCode.Success;
            });
    }

    private static Command CreateHistory() => new Command("history", "Print the latest changes, newest first, with time and author.")
        .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
        {
            using var client = input.Connect();
            var history = await client.ReadAsync<Entry[]>("settings/history", cancellationToken);
            var rows = history.SelectMany(entry => entry.Changes, (entry, change) =>
                new[] { $"{entry.Revision}", $"{entry.Date:u}", entry.Author, change.Key, Show(change.Before), Show(change.After) });
            string[] headings = ["REVISION", "TIME", "AUTHOR", "KEY", "BEFORE", "AFTER"];
            output.Print(history, history is [] ? ["The history is empty."] : Output.FormatTable([headings, .. rows]));
            return ExitCode.Success;
        });

    private static Command CreateUndo()
    {
        var revision = new Argument<long?>("revision")
        {
            Description = "From rxraft settings history. By default the latest change.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var force = CreateForce();
        return new Command("undo", "Restore the values from before one change, as a new change.") { revision, force }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var history = await client.ReadAsync<Entry[]>("settings/history", cancellationToken);
                var wanted = input.GetValue(revision);
                if (history is []) throw new ToolException(ExitCode.Refused, "The history is empty: there is nothing to undo");

                var undone = Array.Find(history, entry => entry.Revision == (wanted ?? entry.Revision))
                    ?? throw new ToolException(ExitCode.Refused, $"The history has no revision {wanted}: see rxraft settings history");

                var stored = await UndoAsync(client, undone.Revision, cancellationToken);
                var subject = $"The undo of revision {undone.Revision} ({string.Join(", ", undone.Changes.Select(change => change.Key))})";
                if (!input.GetValue(force)) await UndoIfRejectedAsync(client, subject, stored.Revision, cancellationToken);
                var lines = undone.Changes.Select(change => $"  {change.Key}: {Show(change.After)} -> {Show(change.Before)}");
                output.Print(undone, [$"Undid revision {undone.Revision} by {undone.Author}:", .. lines]);
                return ExitCode.Success;
            });
    }

    private static Option<bool> CreateForce() =>
        new("--force") { Description = "Keep the change even if a running process rejects it, and do not wait 2 s for a rejection." };

    private static Task<Stored> UndoAsync(ClusterClient client, long revision, CancellationToken cancellationToken) =>
        client.ChangeAsync<Stored>(HttpMethod.Put, $"settings/undo/{revision}", body: null, cancellationToken);

    /// <exception cref="ToolException">A process has not taken the change, or that is unknown.</exception>
    private static async Task UndoIfRejectedAsync(ClusterClient client, string subject, long revision, CancellationToken cancellationToken)
    {
        if (revision == 0 || await WaitForRejectionAsync(client, revision, cancellationToken) is not { } rejection) return;

        var problem = Output.ToOneLine($"'{rejection.Key}' is invalid for {rejection.Options} at {rejection.Process}, whose log says why");
        if (!rejection.IsCausedByChange)
            throw new ToolException(ExitCode.Degraded,
                $"{subject} is stored, but a process cannot take it before another problem is corrected: {problem}");

        try
        {
            await UndoAsync(client, revision, cancellationToken);
        }
        catch (ToolException failure)
        {
            throw new ToolException(failure.Code == ExitCode.Unknown ? ExitCode.Unknown : ExitCode.Degraded,
                $"A process has rejected the stored revision {revision}: {problem}. The undo has failed: {failure.Message}");
        }

        throw new ToolException(ExitCode.Refused,
            $"{subject} was undone, because a running process has rejected it: {problem}. Correct the value, or keep it with --force");
    }

    private static async Task<Rejection?> WaitForRejectionAsync(ClusterClient client, long revision, CancellationToken cancellationToken)
    {
        await Task.Delay(ReportTime, TimeProvider.System, cancellationToken);
        try
        {
            var history = await client.ReadAsync<Entry[]>("settings/history", cancellationToken);
            return Array.Find(history, entry => entry.Revision == revision)?.Rejection;
        }
        catch (ToolException failure)
        {
            // The exit code of the read would say that nothing was done.
            throw new ToolException(ExitCode.Degraded,
                $"The change is stored as revision {revision}, but it is unknown whether a process rejects it: {failure.Message}");
        }
    }

    private static bool IsInSection(string key, string section) => $"{key}:".StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase);

    private static string Show(string? value) => value switch
    {
        null => "(none)",
        { Length: > MaxShownLength } => $"{Output.ToOneLine(value[..MaxShownLength])}...",
        _ => Output.ToOneLine(value),
    };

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

    private sealed record Entry(long Revision, DateTimeOffset Date, string Author, Change[] Changes, Rejection? Rejection);

    private sealed record Rejection(string Process, string Options, string Key, bool IsCausedByChange);

    private sealed record Stored(long Revision);

    private sealed record Change(string Key, string? Before, string? After);
}
