namespace RxRaft;

/// <summary>One change of a state in a backup: a command, an upgrade, or the start of the history. Immutable.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
public sealed class HistoryStep<TState>
{
    private readonly ISerializer<ICommand<TState>> serializer;
    private readonly AppliedCommand? applied;

    internal HistoryStep(
        FeedPosition position, DateTimeOffset wallClock, TState before, TState after, AppliedCommand? applied,
        ISerializer<ICommand<TState>> serializer)
    {
        (Position, WallClock, Before, After) = (position, wallClock, before, after);
        (this.applied, this.serializer) = (applied, serializer);
    }

    /// <summary>The position of the entry, as in the change feed. Its index is the one that the tool <c>rxraft</c> shows.</summary>
    public FeedPosition Position { get; }

    /// <summary>The <see cref="ApplyContext.WallClock"/> of the command. Without a command, that of the last one before, if any.</summary>
    public DateTimeOffset WallClock { get; }

    /// <summary>The command. Null in the first step, and where <c>UpgradeState</c> or <c>ApplyRestore</c> has changed the state.</summary>
    public ICommand<TState>? Command => field ??= applied is { } command ? serializer.Deserialize(command.Bytes) : null;

    /// <summary>What <c>Apply</c> has returned; null without a command.</summary>
    public object? Result => applied?.Result.Value;

    /// <summary>The state before this step. In the first step, it is the same as <see cref="After"/>.</summary>
    public TState Before { get; }

    /// <summary>The state after this step.</summary>
    public TState After { get; }

    /// <summary>Describes the step without its states.</summary>
    public override string ToString() =>
        TextFormat.Invariant($"{Position.Index.Value}  {BackupTimes.Format(WallClock)}  ")
        + (Command is null ? "no command" : $"{Command} => {Result}");
}
