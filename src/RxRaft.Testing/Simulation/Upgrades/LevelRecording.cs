using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text.Json;

namespace RxRaft.Testing;

/// <summary>What a state machine did at one feature level. All values are JSON in the form of <see cref="JsonText"/>.</summary>
/// <param name="Contract">The contract of the level.</param>
/// <param name="NewCluster">The history that begins with the initial state.</param>
/// <param name="UpgradedCluster">The history that continues the recording of the previous level; null if there was none.</param>
internal sealed record LevelRecording(string Contract, RecordedHistory NewCluster, RecordedHistory? UpgradedCluster)
{
    private const string About = "Written by UpgradeTest of RxRaft. Commit it, and keep it unchanged once its level is released.";

    public IEnumerable<RecordedHistory> Histories => UpgradedCluster is null ? [NewCluster] : [NewCluster, UpgradedCluster];

    /// <summary>The library level at which the commands were applied.</summary>
    private int LibraryLevel => NewCluster.LastContext.LibraryLevel;

    /// <summary>Reads the text of a file. If it is not a recording, the exception can have any type.</summary>
    /// <param name="path">The path of the file, for messages.</param>
    /// <exception cref="PropertyViolationException">The file needs a newer version of RxRaft.</exception>
    public static LevelRecording Parse(string text, string path)
    {
        var file = JsonText.Parse(text);
        var level = file.TryGetProperty("libraryLevel", out var stated) ? stated.GetInt32() : LibraryLevels.First;
        if (level > ClusterMetadata.MaxLibraryLevel) throw CreateTooNew(file, path, level);

        return new(
            file.GetJson("contract"),
            RecordedHistory.Parse(file.GetProperty("newCluster"), level),
            file.TryGetProperty("upgradedCluster", out var upgraded) ? RecordedHistory.Parse(upgraded, level) : null);
    }

    public string Format() => JsonText.CreateBlock(
        ("about", JsonText.Quote(About)),
        ("libraryLevel", TextFormat.Invariant($"{LibraryLevel}")),
        ("levelRelease", JsonText.Quote(LibraryLevels.FindRelease(LibraryLevel)!)),
        ("contract", JsonText.Indent(Contract)),
        ("newCluster", NewCluster.Format()),
        ("upgradedCluster", UpgradedCluster?.Format())) + "\n";

    private static PropertyViolationException CreateTooNew(JsonElement file, string path, int level)
    {
        var release = file.TryGetProperty("levelRelease", out var name) ? LibraryLevels.ParseRelease($"{name}") : null;
        var problem = LibraryRelease.DescribeNewerData(release, $"library level {level}", $"level {ClusterMetadata.MaxLibraryLevel}");
        return Violations.Create($"{path} {problem}");
    }
}

/// <summary>The commands of one cluster, between its first and its last state.</summary>
/// <param name="BeforeUpgrade">The last state at the previous level; null for a new cluster.</param>
/// <param name="Start">The state before the first command.</param>
/// <param name="Commands">The commands, in the order in which they were applied.</param>
/// <param name="End">The state after the last command.</param>
internal sealed record RecordedHistory(string? BeforeUpgrade, string Start, IReadOnlyList<RecordedCommand> Commands, string End)
{
    public ApplyContext LastContext => Commands[^1].Context;

    public static RecordedHistory Parse(JsonElement history, int libraryLevel) => new(
        history.FindJson("beforeUpgrade"),
        history.GetJson("start"),
        [.. history.GetProperty("commands").EnumerateArray().Select(line => RecordedCommand.Parse(line, libraryLevel))],
        history.GetJson("end"));

    public string Format() => JsonText.CreateBlock(
        ("beforeUpgrade", BeforeUpgrade is null ? null : JsonText.Indent(BeforeUpgrade)),
        ("start", JsonText.Indent(Start)),
        ("commands", JsonText.CreateLines('[', Commands.Select(command => command.Format()), ']')),
        ("end", JsonText.Indent(End)));
}

/// <summary>One line of a recording.</summary>
/// <param name="Context">The context of the command. Its levels are not stored in the line.</param>
/// <param name="Command">The JSON of the command, with its stored name.</param>
/// <param name="Outcome">What the command did.</param>
internal sealed record RecordedCommand(ApplyContext Context, string Command, CommandOutcome Outcome)
{
    public static RecordedCommand Parse(JsonElement line, int libraryLevel) => new(
        new()
        {
            LibraryLevel = libraryLevel,
            Index = new(line.GetProperty("index").GetUInt64()),
            Term = new(line.GetProperty("term").GetUInt64()),
            ElapsedTime = TimeSpan.ParseExact(line.GetProperty("elapsed").GetString()!, "c", CultureInfo.InvariantCulture),
            WallClock = line.GetProperty("time").GetDateTimeOffset(),
        },
        line.GetJson("command"),
        new(
            line.FindJson("result"),
            line.TryGetProperty("throws", out var type) ? type.GetString() : null,
            line.FindJson("changes") ?? CommandOutcome.NoChanges,
            line.GetProperty("digest").GetString()!));

    public string Format() => JsonText.CreateObject(
        ("index", TextFormat.Invariant($"{Context.Index.Value}")),
        ("term", TextFormat.Invariant($"{Context.Term.Value}")),
        ("elapsed", TextFormat.Invariant($"\"{Context.ElapsedTime:c}\"")),
        ("time", TextFormat.Invariant($"\"{Context.WallClock:yyyy-MM-ddTHH:mm:ss.fff}Z\"")),
        ("command", Command),
        ("result", Outcome.Result),
        ("throws", Outcome.ExceptionType is null ? null : JsonText.Quote(Outcome.ExceptionType)),
        ("changes", Outcome.Changes == CommandOutcome.NoChanges ? null : Outcome.Changes),
        ("digest", JsonText.Quote(Outcome.StateDigest)));
}

/// <summary>What a command did.</summary>
/// <param name="Result">The JSON of the result; null after an exception, and for a result that cannot be stored.</param>
/// <param name="ExceptionType">The exception's type name without its namespace; null if the command has succeeded.</param>
/// <param name="Changes">An object with the path and the new value of each changed part of the state. It only explains differences.</param>
/// <param name="StateDigest">The digest of the stored data of the whole state.</param>
internal sealed record CommandOutcome(string? Result, string? ExceptionType, string Changes, string StateDigest)
{
    public const string NoChanges = "{}";
}
