using System.CommandLine;
using System.CommandLine.Parsing;

namespace RxRaft.Tool;

/// <summary>Deals with what scripts and env files leave in the arguments and variables of all commands.</summary>
internal static class TypedArguments
{
    /// <summary>Removes the carriage return that a script with Windows line ends leaves in the last argument of a line.</summary>
    public static string[] RemoveLineEnd(string[] arguments) => arguments switch
    {
        [.. var others, "\r"] => others,
        [.. var others, var last] when last.EndsWith('\r') => [.. others, last[..^1]],
        _ => arguments,
    };

    /// <summary>Returns an environment variable without its wrapping; null if it is missing or empty.</summary>
    public static string? GetVariable(string name) =>
        TypedText.Unwrap(Environment.GetEnvironmentVariable(name) ?? "") is { Length: > 0 } value ? value : null;

    /// <summary>Checks each value that the help calls a file or a directory.</summary>
    /// <exception cref="ToolException">A path would lead to another place than its author meant.</exception>
    /// <remarks>A path that exists is taken literally, so that an operator can reach what was put there by mistake.</remarks>
    public static void RequireLiteralPaths(ParseResult input)
    {
        foreach (var value in input.CommandResult.Children)
        {
            if (FindPathName(value) is not { } name) continue;

            foreach (var path in value.Tokens.Select(token => token.Value))
                if (TypedPath.FindProblem(path) is { } problem && !Path.Exists(path))
                    throw new ToolException(ExitCode.Usage, $"{name} is {TypedText.Quote(path)}, {problem}");
        }
    }

    private static string? FindPathName(SymbolResult value) => value switch
    {
        OptionResult { Option: { HelpName: "file" or "directory" } option } => option.Name,
        ArgumentResult { Argument: { Name: "file" or "directory" or "journal" } argument } => $"The {argument.Name}",
        _ => null,
    };
}
