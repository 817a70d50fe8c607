using System.Globalization;

namespace RxRaft.Samples.Playground;

/// <summary>A point in a run, between two actions of its scheduler.</summary>
/// <param name="Ticks">The virtual time.</param>
/// <param name="Actions">How many of the actions that are due at exactly this time have run.</param>
internal readonly record struct RunPosition(long Ticks, int Actions = RunPosition.AllActions)
{
    public const int AllActions = int.MaxValue;

    public bool IsBefore(RunPosition other) => Ticks < other.Ticks || (Ticks == other.Ticks && Actions < other.Actions);

    public override string ToString() =>
        Actions == AllActions ? Ticks.ToString(CultureInfo.InvariantCulture) : FormattableString.Invariant($"{Ticks}.{Actions}");
}

/// <summary>A command of a user or a lesson, with the point at which it was executed.</summary>
internal sealed record TimedCommand(RunPosition Position, string Text);

/// <summary>Everything that determines a run. As a link: <c>seed=1&amp;do=2500000:crash_S3,3000000.2:heal&amp;end=9000000</c>.</summary>
/// <param name="Lesson">The lesson in whose cluster the run begins; null for the cluster of the playground.</param>
/// <param name="Seed">The seed of the playground's cluster. A lesson has its own.</param>
/// <param name="Commands">The commands, in order.</param>
/// <param name="End">The point up to which it has run.</param>
internal sealed record RunScript(Lesson? Lesson, ulong Seed, IReadOnlyList<TimedCommand> Commands, RunPosition End)
{
    /// <summary>Enough for <see cref="Simulation.MaxCommands"/> of the longest commands.</summary>
    private const int MaxLinkLength = 64_000;

    public string ToLink()
    {
        var origin = Lesson is null ? FormattableString.Invariant($"seed={Seed}") : $"lesson={Lesson.Id}";
        var commands = string.Join(',', Commands.Select(command => $"{command.Position}:{command.Text.Replace(' ', '_')}"));
        return commands.Length == 0 ? $"{origin}&end={End}" : $"{origin}&do={commands}&end={End}";
    }

    /// <summary>Checks the form and the limits of a link. Its commands are checked when they are executed.</summary>
    /// <exception cref="ScriptException">The link is damaged.</exception>
    public static RunScript Parse(string link)
    {
        if (link.Length > MaxLinkLength) throw CreateError($"it has more than {MaxLinkLength} characters");

        var (origin, list, end) = link.Split('&').Select(part => part.Split('=')).ToArray() switch
        {
            [var first, ["end", var last]] => (first, [], last),
            [var first, ["do", var middle], ["end", var last]] => (first, middle.Split(','), last),
            _ => throw CreateError("it does not have the form seed=…&do=…&end=…"),
        };
        if (list.Length > Simulation.MaxCommands) throw CreateError($"it has more than {Simulation.MaxCommands} actions");

        var previous = new RunPosition(0, 0);
        var commands = Array.ConvertAll(list, item => item.Split(':') is [var position, var text]
            ? new TimedCommand(ReadPosition(position), text.Replace('_', ' '))
            : throw CreateError("an action does not have the form time:command"));
        return origin switch
        {
            ["seed", var seed] => new(null, ParseNumber(seed, ulong.MaxValue, "its seed"), commands, ReadPosition(end)),
            ["lesson", var id] => new(
                Playground.Lesson.All.FirstOrDefault(lesson => lesson.Id == id) ?? throw CreateError("its lesson does not exist"),
                Seed: 0, commands, ReadPosition(end)),
            _ => throw CreateError("it begins with neither a seed nor a lesson"),
        };

        RunPosition ReadPosition(string text)
        {
            var parts = text.Split('.', 2);
            var position = new RunPosition(
                (long)ParseNumber(parts[0], (ulong)Simulation.MaxDuration.Ticks, "a time"),
                parts.Length == 1 ? RunPosition.AllActions : (int)ParseNumber(parts[1], int.MaxValue, "the part after a point"));
            return previous = position.IsBefore(previous) ? throw CreateError("its times are not in order") : position;
        }
    }

    public static ScriptException CreateError(string problem) => new($"This link cannot be opened: {problem}. Copy the whole link again.");

    private static ulong ParseNumber(string text, ulong max, string name) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : throw CreateError($"{name} is not a number from 0 to {max}");
}
