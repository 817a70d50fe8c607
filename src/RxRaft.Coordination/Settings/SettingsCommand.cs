using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>A key with its value, or with null if it has none.</summary>
internal sealed record Setting(string Key, string? Value);

/// <summary>A command of the <see cref="SettingsStateMachine"/>.</summary>
[JsonDerivedType(typeof(Change), "change"), JsonDerivedType(typeof(Undo), "undo")]
[JsonDerivedType(typeof(Reject), "reject"), JsonDerivedType(typeof(Withdraw), "withdraw")]
internal abstract record SettingsCommand
{
    private SettingsCommand() { }

    /// <summary>The revision on which options have tried it. It is outdated after a later change of one of its top sections.</summary>
    public long CheckedRevision { get; init; } = long.MaxValue;

    /// <summary>The content of a <see cref="SettingsChange"/>.</summary>
    /// <param name="Writes">In their order. One without a value removes its key and all keys below it.</param>
    public sealed record Change(ImmutableList<Setting> Conditions, ImmutableList<Setting> Writes, string Author = "") : SettingsCommand;

    /// <summary>Gives the keys of an earlier change the values that they had before it.</summary>
    public sealed record Undo(long Revision, string Author) : SettingsCommand;

    /// <summary>Records that a running process does not use some changes.</summary>
    public sealed record Reject(ImmutableList<long> Revisions, SettingsRejection Report) : SettingsCommand;

    /// <summary>Records that the process uses them after all.</summary>
    public sealed record Withdraw(ImmutableList<long> Revisions, string Process) : SettingsCommand;
}

internal enum SettingsOutcome { Applied, ConditionFailed, Invalid, Outdated }

/// <summary>The result of a <see cref="SettingsCommand"/>.</summary>
/// <param name="Reason">Why it was not applied, in English. It quotes no value, because values may be secret.</param>
internal sealed record SettingsResult(SettingsOutcome Outcome, string Reason = "");
