using System.CommandLine;
using System.Net.Http;
using System.Text.Json;

namespace RxRaft.Tool;

/// <summary>The commands that show the data of a running cluster, and end its leases.</summary>
internal static class DataCommands
{
    public static Command CreateParts()
    {
        var name = CreateOptional("part", "Show only this part, such as locks, workers or settings.");
        return new Command("parts", "Show holders of locks, workers with their partitions, and other parts.") { name }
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
        return new Command("revoke", "Revoke one lock, or the lease of a process. One with a singleton service may exit.") { part, lease }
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

    public static Argument<string?> CreateOptional(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };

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
