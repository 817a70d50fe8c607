using System.CommandLine.Parsing;
using System.Globalization;
using System.Numerics;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>Declares the commands of the benchmarks and their options.</summary>
internal static class CommandOptions
{
    /// <summary>Declares an option whose value is a positive number. Its value is null if it is not given.</summary>
    public static Cli.Option<T?> CreateNumber<T>(string name, string description) where T : struct, INumber<T>
    {
        return new(name) { HelpName = "N", Description = description, CustomParser = Parse };

        T? Parse(ArgumentResult argument)
        {
            var text = argument.Tokens[0].Value;
            if (T.TryParse(text, CultureInfo.InvariantCulture, out var number) && number > T.Zero) return number;

            argument.AddError($"{name} must be a positive {(typeof(T) == typeof(int) ? "whole " : "")}number, not '{text}'");
            return null;
        }
    }

    public static Cli.Option<string> CreateText(string name, string description) => new(name) { Description = description };

    public static Cli.Option<bool> CreateFlag(string name, string description) =>
        new(name) { Description = description, Arity = Cli.ArgumentArity.Zero };

    public static Cli.Command RunsAsync(this Cli.Command command, Func<Cli.ParseResult, Task> action)
    {
        command.SetAction((input, _) => action(input));
        return command;
    }
}

/// <summary>A wrong argument that only the benchmark itself can detect.</summary>
internal sealed class UsageException(string message) : Exception(message);
