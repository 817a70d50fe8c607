using System.CommandLine.Parsing;
using System.Globalization;
using System.Linq;
using System.Numerics;

namespace RxRaft.Verification;

/// <summary>Declares and reads the options of a command line, with errors that name the valid values.</summary>
internal static class CommandOptions
{
    /// <summary>Declares an option with a value.</summary>
    /// <param name="usage">The name and a placeholder for the value: <c>--seeds A..B</c>.</param>
    /// <param name="parse">Returns None for an invalid value.</param>
    /// <param name="validValues">Completes the sentence "it must be".</param>
    public static Cli.Option<T> Create<T>(string usage, string description, Func<string, Option<T>> parse, string validValues)
    {
        var words = usage.Split(' ');
        return new(words[0]) { HelpName = words[1], Description = description, Arity = Cli.ArgumentArity.ExactlyOne, CustomParser = Parse };

        T? Parse(ArgumentResult argument)
        {
            var text = argument.Tokens[0].Value;
            if (parse(text).Case is T value) return value;

            argument.AddError($"{words[0]} is {text}: it must be {validValues}");
            return default;
        }
    }

    /// <summary>Declares an option whose value is a whole number of at least 0.</summary>
    public static Cli.Option<T> CreateNumber<T>(string usage, string description) where T : IBinaryInteger<T> =>
        Create(usage, description, ParseNumber<T>, "a whole number of at least 0");

    /// <summary>Declares an option whose value is a whole number within inclusive limits.</summary>
    public static Cli.Option<int> CreateNumber(string usage, string description, int minimum, int maximum) => Create(
        usage, description, text => ParseNumber<int>(text).Filter(number => number >= minimum && number <= maximum),
        $"a whole number from {minimum} to {maximum}");

    /// <summary>Declares an option without a value.</summary>
    public static Cli.Option<bool> CreateFlag(string name, string description) =>
        new(name) { Description = description, Arity = Cli.ArgumentArity.Zero };

    /// <summary>Parses a whole number that consists of digits only.</summary>
    public static Option<T> ParseNumber<T>(string text) where T : IBinaryInteger<T> =>
        T.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? Some(number) : None;

    /// <summary>Returns the value of an option, if the command line has it.</summary>
    public static Option<T> Find<T>(this Cli.ParseResult input, Cli.Option<T> option) =>
        input.GetResult(option) is { Implicit: false } ? Some(input.GetRequiredValue(option)) : None;

    /// <summary>Adds options to a command, and sets its action: to read them, and to run with them.</summary>
    /// <param name="read">Returns the options, or the error.</param>
    /// <param name="run">Returns an <see cref="ExitCode"/>.</param>
    public static Cli.Command WithAction<T>(
        this Cli.Command command, Seq<Cli.Option> options, Func<Cli.ParseResult, Either<string, T>> read,
        Func<T, Cli.InvocationConfiguration, int> run)
    {
        foreach (var option in options) command.Add(option);
        command.SetAction(input => read(input).Match(
            values => run(values, input.InvocationConfiguration),
            error => CommandLine.Reject(error, input.InvocationConfiguration.Error)));
        return command;
    }

    /// <summary>Describes the first error of a command line in one line.</summary>
    public static string DescribeError(Cli.ParseResult input) => (input.UnmatchedTokens.ElementAtOrDefault(0), input.Errors[0]) switch
    {
        ({ } token, _) => $"unknown {(token.StartsWith('-') ? "option" : "argument")} '{token}': see --help",
        (_, { SymbolResult: OptionResult { IdentifierTokenCount: > 1 } result }) => $"{result.Option.Name} is given twice",
        (_, { SymbolResult: OptionResult { Tokens: [] } result }) => $"{result.Option.Name} needs a value",
        var (_, error) => error.Message.EndsWith('.') ? $"{error.Message[..^1]}: see --help" : error.Message,
    };
}
