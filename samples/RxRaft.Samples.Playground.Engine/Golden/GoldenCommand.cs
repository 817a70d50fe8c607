using System.Globalization;
using LanguageExt;
using static LanguageExt.Prelude;

namespace RxRaft.Samples.Playground;

/// <summary>One command line: a name, arguments, and options such as <c>seed=1</c>. Reading an argument or option removes it.</summary>
internal sealed class GoldenCommand
{
    private readonly Queue<string> arguments;
    private readonly Dictionary<string, string> options;

    private GoldenCommand(string location, string text, Queue<string> arguments, Dictionary<string, string> options) =>
        (Location, Text, Name, this.arguments, this.options) = (location, text, arguments.Dequeue(), arguments, options);

    /// <summary>The file and line.</summary>
    public string Location { get; }

    /// <summary>The whole line.</summary>
    public string Text { get; }

    public string Name { get; }

    public bool HasArguments => arguments.Count > 0;

    /// <exception cref="GoldenException">The line does not begin with a name, or contains an option twice.</exception>
    public static GoldenCommand Parse(string location, string text)
    {
        var (arguments, options) = (new Queue<string>(), new Dictionary<string, string>(StringComparer.Ordinal));
        foreach (var part in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0) arguments.Enqueue(part);
            else if (arguments.Count == 0) throw new GoldenException(location, $"a command begins with its name, not with '{part}'");
            else if (!options.TryAdd(part[..equals], part[(equals + 1)..]))
                throw new GoldenException(location, $"the option {part[..equals]}= occurs twice");
        }

        return arguments.Count > 0
            ? new(location, text, arguments, options)
            : throw new GoldenException(location, $"'{text}' has no command");
    }

    /// <summary>Reads the next argument.</summary>
    /// <param name="description">The expected argument, such as "a key", for the error message.</param>
    public string ReadArgument(string description) =>
        arguments.TryDequeue(out var argument) ? argument : throw CreateError($"{Name} needs {description}");

    public Seq<string> ReadAllArguments()
    {
        var all = arguments.ToArray();
        arguments.Clear();
        return toSeq(all);
    }

    /// <summary>Reads the next argument, a node such as S1.</summary>
    public NodeId ReadNode() => ParseNode(ReadArgument("a node such as S1"));

    /// <summary>Reads all remaining arguments, which are nodes.</summary>
    public Seq<NodeId> ReadNodes() => ReadAllArguments().Map(ParseNode).Strict();

    /// <summary>Reads an option.</summary>
    /// <param name="name">The name of the option.</param>
    /// <param name="parse">Converts the value.</param>
    /// <param name="defaultValue">The result if there is no such option.</param>
    public T ReadOption<T>(string name, Func<string, T> parse, T defaultValue) =>
        options.Remove(name, out var value) ? parse(value) : defaultValue;

    public NodeId ParseNode(string text) =>
        text.StartsWith('S') && ulong.TryParse(text[1..], NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            ? new(id)
            : throw CreateError($"'{text}' is not a node such as S1");

    /// <summary>Parses a list such as S1,S2.</summary>
    public Seq<NodeId> ParseNodes(string text) => toSeq(text.Split(',')).Map(ParseNode).Strict();

    public int ParseInteger(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw CreateError($"'{text}' is not a whole number");

    public ulong ParseSeed(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seed)
            ? seed
            : throw CreateError($"'{text}' is not a whole number");

    /// <summary>Parses a duration such as 300ms or 1.5s.</summary>
    public TimeSpan ParseDuration(string text) =>
        text.EndsWith("ms", StringComparison.Ordinal) && ParseNumber(text[..^2]) is { } number ? TimeSpan.FromMilliseconds(number)
        : text.EndsWith('s') && ParseNumber(text[..^1]) is { } seconds ? TimeSpan.FromSeconds(seconds)
        : throw CreateError($"'{text}' is not a duration such as 300ms or 2s");

    /// <exception cref="GoldenException">An argument or option was not read: the command does not have it.</exception>
    public void RequireNothingLeft()
    {
        if (arguments.Count > 0) throw CreateError($"{Name} has no argument '{arguments.Peek()}'");
        if (options.Count > 0) throw CreateError($"{Name} has no option '{options.First().Key}='");
    }

    public GoldenException CreateError(string message) => new(Location, message);

    private static double? ParseNumber(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? number : null;
}
