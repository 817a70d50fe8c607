using System.Collections.Immutable;

namespace RxRaft.Coordination;

/// <summary>A key with its value, or with null if it has none.</summary>
internal sealed record Setting(string Key, string? Value);

/// <summary>A command of the <see cref="SettingsStateMachine"/>.</summary>
internal closed record SettingsCommand : ICommand<SettingsState, SettingsResult>
{
    /// <summary>The revision on which options have tried it. It is outdated after a later change of one of its top sections.</summary>
    public long CheckedRevision { get; init; } = long.MaxValue;

    public (SettingsState State, SettingsResult Result) Apply(SettingsState state, ApplyContext context) =>
        SettingsStateMachine.ApplyCommand(state, this, context);

    /// <summary>The content of a <see cref="SettingsChange"/>.</summary>
    /// <param name="Writes">In their order. One without a value removes its key and all keys below it.</param>
    [RaftCommand("change")]
    public sealed record Change(ImmutableList<Setting> Conditions, ImmutableList<Setting> Writes, string Author = "") : SettingsCommand;

    /// <summary>Gives the keys of an earlier change the values that they had before it.</summary>
    [RaftCommand("undo")]
    public sealed record Undo(long Revision, string Author) : SettingsCommand;

    /// <summary>Tells the writer of a change that a running process has not taken it.</summary>
    [RaftCommand("reject")]
    public sealed record Reject(long Revision, RejectionReport Report) : SettingsCommand;
}

internal enum SettingsOutcome { Applied, ConditionFailed, Invalid, Outdated }

/// <summary>The result of a <see cref="SettingsCommand"/>.</summary>
/// <param name="Reason">Why it was not applied, in English. It quotes no value, because values may be secret.</param>
/// <param name="Revision">The one that it has created; 0 if no value has changed.</param>
internal sealed record SettingsResult(SettingsOutcome Outcome, string Reason = "", long Revision = 0);
