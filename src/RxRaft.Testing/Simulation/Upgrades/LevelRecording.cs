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

    /// <summary>Reads the text of a file. If it is not a recording, the exception can have any type.</summary>
    public static LevelRecording Parse(string text)
    {
        var file = JsonText.Parse(text);
        return new(
            file.GetJson("contract"),
            RecordedHistory.Parse(file.GetProperty("newCluster")),
            file.TryGetProperty("upgradedCluster", out var upgraded) ? RecordedHistory.Parse(upgraded) : null);
    }

    public string Format() => JsonText.CreateBlock(
        ("about", JsonText.Quote(About)),
        ("contract", JsonText.Indent(Contract)),
        ("newCluster", NewCluster.Format()),
        ("upgradedCluster", UpgradedCluster?.Format())) + "\n";
}

/// <summary>The commands of one cluster, between its first and its last state.</summary>
/// <param name="BeforeUpgrade">The last state at the previous level; null for a new cluster.</param>
/// <param name="Start">The state before the first command.</param>
/// <param name="Commands">The commands, in the order in which they were applied.</param>
/// <param name="End">The state after the last command.</param>
internal sealed record RecordedHistory(string? BeforeUpgrade, string Start, IReadOnlyList<RecordedCommand> Commands, string End)
{
    public ApplyContext LastContext => Commands[^1].Context;

    public static RecordedHistory Parse(JsonElement history) => new(
        history.FindJson("beforeUpgrade"),
        history.GetJson("start"),
        [.. history.GetProperty("commands").EnumerateArray().Select(RecordedCommand.Parse)],
        history.GetJson("end"));

    public string Format() => JsonText.CreateBlock(
        ("beforeUpgrade", BeforeUpgrade is null ? null : JsonText.Indent(BeforeUpgrade)),
        ("start", JsonText.Indent(Start)),
        ("commands", JsonText.CreateLines('[', Commands.Select(command => command.Format()), ']')),
        ("end", JsonText.Indent(End)));
}

/// <summary>One line of a recording.</summary>
/// <param name="Context">The context of the command. Its feature level is not stored.</param>
/// <param name="Command">The JSON of the command, with its stored name.</param>
/// <param name="Outcome">What the command did.</param>
internal sealed record RecordedCommand(ApplyContext Context, string Command, CommandOutcome Outcome)
{
    public static RecordedCommand Parse(JsonElement line) => new(
        new()
        {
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
