using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace RxRaft.Tool;

/// <summary>What all commands share.</summary>
internal static class CommandExtensions
{
    /// <summary>Sets what a command does.</summary>
    public static Command WithAction(this Command command, Func<ParseResult, Output, CancellationToken, Task<ExitCode>> action)
    {
        command.SetAction(async (input, cancellationToken) =>
        {
            using var output = new Output(input);
            return (int)await action(input, output, cancellationToken);
        });
        return command;
    }

    /// <summary>Sets a blocking action for a command. It gets a thread, so that Ctrl+C ends the program in any case.</summary>
    public static Command WithAction(this Command command, Func<ParseResult, Output, CancellationToken, ExitCode> action) =>
        command.WithAction((input, output, cancellationToken) => Task.Run(() => action(input, output, cancellationToken)));

    /// <summary>Creates the option that names the data directory of a node.</summary>
    public static Option<string> CreateDataOption(string description = "Read the directory of a stopped node.", bool isRequired = false) =>
        new("--data") { HelpName = "directory", Description = description, Required = isRequired };

    /// <summary>Creates the option that names a state machine.</summary>
    public static Option<string> CreateStateMachineOption() =>
        new("--state-machine") { HelpName = "name", Description = "The name of the state machine. Default: main." };

    /// <summary>Creates the option that selects lines by a text, for <see cref="Matches"/>.</summary>
    public static Option<string> CreateSearchOption() => new("--search")
    {
        HelpName = "text",
        Description = "Show only the commands that contain this text, such as an id. The search is case-insensitive.",
    };

    /// <summary>Whether a line contains a text as it is, or with the escapes that it has in JSON.</summary>
    /// <param name="search">Null for all lines.</param>
    public static bool Matches(string line, string? search) => search is null || line.Contains(search, StringComparison.OrdinalIgnoreCase)
        || line.Contains(StoredText.Escape(search), StringComparison.OrdinalIgnoreCase);

    /// <summary>Parses the id of a node: <c>2</c>, or <c>S2</c> as in the logs.</summary>
    public static NodeId ParseId(string text) =>
        ulong.TryParse(text is ['S' or 's', .. var rest] ? rest : text, NumberStyles.None, provider: null, out var id) && id > 0
            ? new(id)
            : throw new ToolException(ExitCode.Usage, $"'{text}' is not the id of a node: write a number from 1, such as 2 or S2");

    /// <summary>Parses the value of an option that is a whole number, with a plainer error than the default.</summary>
    public static ulong? ParseNumber(ArgumentResult argument)
    {
        var text = argument.Tokens[^1].Value;
        if (ulong.TryParse(text, NumberStyles.None, provider: null, out var number)) return number;

        argument.AddError($"{(argument.Parent as OptionResult)?.Option.Name} is '{text}', but must consist of digits");
        return null;
    }

    /// <summary>Returns the values of an option that can be repeated, or separated by commas.</summary>
    public static string[] SplitValues(IEnumerable<string>? values) =>
        string.Join(',', values ?? []).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
