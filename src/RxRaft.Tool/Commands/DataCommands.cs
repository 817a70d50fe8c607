using System.CommandLine;
using System.Net.Http;
using System.Text.Json;

namespace RxRaft.Tool;

/// <summary>The commands that show the data of a running cluster, and end its leases.</summary>
internal static class DataCommands
{
    public static Command CreateTables()
    {
        var name = CreateOptional("state-machine", "Show only this state machine, such as locks, workers or settings.");
        return new Command("tables", "Show holders of locks, workers with their partitions, and other tables.") { name }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var all = await client.ReadAsync<Table[]>("tables", cancellationToken);
                var tables = Array.FindAll(all, table => table.StateMachine == (input.GetValue(name) ?? table.StateMachine));
                if (tables is [] && input.GetValue(name) is { } missing)
                    throw new ToolException(ExitCode.Refused, $"There are no tables for '{missing}': rxraft status lists the names");

                const string Nothing = "No state machine shows anything in Describe. To see the rows of a state, run rxraft state.";
                output.Print(tables, tables is [] ? [Nothing] : tables.SelectMany(Format).Skip(1));
                return ExitCode.Success;
            });
    }

    public static Command CreateRevoke()
    {
        var machine = new Argument<string>("state-machine") { Description = "Such as locks or workers." };
        var lease = new Argument<string>("lease") { Description = "From the column LEASE of rxraft tables." };
        const string Description = "Revoke one lock, or the lease of a process. A process with a singleton service may then exit.";
        return new Command("revoke", Description) { machine, lease }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var request = new { StateMachine = input.GetValue(machine), Lease = input.GetValue(lease) };
                await client.ChangeAsync(HttpMethod.Put, "revocation", request, cancellationToken);
                output.Print(request, $"Revoked {request.Lease}. The next holder starts when the old one has released it, or it expires.");
                return ExitCode.Success;
            });
    }

    public static Command CreateState()
    {
        var machine = CommandExtensions.CreateStateMachineOption();
        return new Command("state", "Print the current state of a state machine: as JSON if it is JSON, otherwise in Base64.") { machine }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var path = $"state?stateMachine={Uri.EscapeDataString(input.GetValue(machine) ?? "")}";
                PrintState(await client.ReadBytesAsync(path, cancellationToken), output);
                return ExitCode.Success;
            });
    }

    public static Argument<string?> CreateOptional(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };

    private static void PrintState(byte[] bytes, Output output)
    {
        try
        {
            using var json = JsonDocument.Parse(bytes, new() { MaxDepth = StoredText.Readable.MaxDepth });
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
        var title = $"{table.StateMachine}: {table.Title}"
            + (table.HasMore ? $" (the first {table.Rows.Length}; rxraft state has all)" : "");
        string[] headings = [.. table.Columns.Select(column => column.ToUpperInvariant())];
        return table.Rows is []
            ? ["", $"{table.StateMachine}: no {table.Title}"]
            : ["", title, .. Output.FormatTable([headings, .. table.Rows])];
    }

    private sealed record Table(string StateMachine, string Title, string[] Columns, string[][] Rows, bool HasMore);
}
