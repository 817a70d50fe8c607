using System.CommandLine.Help;
using System.CommandLine.Parsing;
using System.Globalization;
using System.IO;
using System.Linq;

namespace RxRaft.Samples;

/// <summary>Declares and reads the options of a command line. Each problem is one line.</summary>
internal static class CommandOptions
{
    /// <summary>Declares an option with a value.</summary>
    /// <param name="usage">The name and a placeholder for the value: <c>--data dir</c>.</param>
    /// <param name="parse">Returns the value, or the problem.</param>
    public static Cli.Option<T> Create<T>(string usage, string description, Func<string, Either<string, T>> parse)
    {
        var words = usage.Split(' ');
        return new(words[0]) { HelpName = words[1], Description = description, Arity = Cli.ArgumentArity.ExactlyOne, CustomParser = Parse };

        T? Parse(ArgumentResult argument)
        {
            var result = parse(argument.Tokens[0].Value);
            if (result.IsRight) return (T)result;

            argument.AddError((string)result);
            return default;
        }
    }

    /// <summary>Declares an option whose value is a whole number within inclusive limits.</summary>
    /// <param name="unit">Such as " of MiB", for the error.</param>
    public static Cli.Option<int> CreateNumber(string name, string description, int minimum, int maximum, string unit = "") => Create(
        $"{name} number", description,
        text => ParseNumber(text, minimum, maximum)
            .ToEither($"{name} must be a whole number{unit} from {minimum} to {maximum}, not '{text}'"));

    public static Cli.Option<string> CreateDirectory(string name, string description) => Create(
        $"{name} dir", description,
        text => Some(text).Filter(path => !string.IsNullOrWhiteSpace(path)).ToEither($"{name} must be a directory, not '{text}'"));

    public static Cli.Option<bool> CreateFlag(string name, string description) =>
        new(name) { Description = description, Arity = Cli.ArgumentArity.Zero };

    public static HelpOption CreateHelp() => new("--help", "-h") { Action = new HelpAction { MaxWidth = 120 } };

    /// <summary>Parses a whole number that consists of digits only, within inclusive limits.</summary>
    public static Option<int> ParseNumber(string text, int minimum, int maximum) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= minimum && number <= maximum
            ? number
            : None;

    /// <returns>The parsed command line, or its first problem.</returns>
    public static Either<string, Cli.ParseResult> Parse(Cli.Command root, Seq<string> args)
    {
        var input = root.Parse(args.ToArray(), new() { ResponseFileTokenReplacer = null });
        return input.Action is not HelpAction && FindProblem(input) is { } problem ? problem : input;
    }

    /// <summary>Returns the help for the command, if the command line asks for it.</summary>
    public static Option<string> FindHelp(this Cli.ParseResult input)
    {
        if (input.Action is not HelpAction) return None;

        using var text = new StringWriter();
        input.Invoke(new() { Output = text });
        return $"{text}".TrimEnd();
    }

    public static bool Has(this Cli.ParseResult input, Cli.Option option) => input.GetResult(option) is { Implicit: false };

    public static Option<T> Find<T>(this Cli.ParseResult input, Cli.Option<T> option) =>
        input.Has(option) ? Some(input.GetRequiredValue(option)) : None;

    public static Either<string, T> Require<T>(this Cli.ParseResult input, Cli.Option<T> option) =>
        input.Find(option).ToEither($"{option.Name} is needed");

    private static string? FindProblem(Cli.ParseResult input)
    {
        var isRoot = input.CommandResult == input.RootCommandResult;
        if (input.UnmatchedTokens is [var token, ..])
            return $"unknown {(token.StartsWith('-') ? "option" : isRoot ? "command" : "argument")} '{token}'";
        if (!isRoot && input.RootCommandResult.Children.OfType<OptionResult>().FirstOrDefault(option => !option.Implicit) is { } early)
            return $"{early.Option.Name} cannot stand before the command '{input.CommandResult.Command.Name}'";
        if (input.CommandResult.Children.OfType<OptionResult>().FirstOrDefault(option => option.IdentifierTokenCount > 1) is { } repeated)
            return $"{repeated.Option.Name} is given twice";

        return input.Errors switch
        {
            [] => null,
            [{ SymbolResult: OptionResult { Tokens: [] } option }, ..] => $"{option.Option.Name} needs a value",
            [var error, ..] => error.Message,
        };
    }
}
