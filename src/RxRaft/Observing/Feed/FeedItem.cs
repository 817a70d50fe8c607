namespace RxRaft;

/// <summary>An item of the change feed: a <see cref="Reset"/>, an <see cref="Applied"/> command, or <see cref="CaughtUp"/>.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
public closed record FeedItem<TState>
{
    /// <summary>A subscription that starts after this position continues with what follows this item.</summary>
    public FeedPosition Position { get; init; }

    /// <summary>The whole state at its position. It replaces all that the subscriber has derived from earlier items.</summary>
    public sealed record Reset : FeedItem<TState>
    {
        /// <summary>The state, or what a filter has selected of it.</summary>
        public required TState State { get; init; }

        /// <summary>Why the change feed sends this reset.</summary>
        public ResetCause Cause { get; init; }

        /// <summary>Creates the error for a subscriber that allows no reset.</summary>
        internal static RaftRequestException CreateError(FeedPosition? after, ResetCause cause) => new(new RequestOutcome.Rejected(
            RejectionCause.ResetRequired,
            $"the change feed cannot continue after {after} without a reset: " + cause switch
            {
                ResetCause.TooOld => "the next commands are no longer kept, or one has changed too many rows for a RowFilter. "
                    + "Allow a reset, or raise MaxFeedCommands and MaxFeedBytes, or change fewer rows at once",
                ResetCause.Upgrade => "a new feature level has changed the state. Allow a reset",
                ResetCause.FilterMissed => "the filter has left out a command that changes its part of the state. Correct the filter",
                _ => "the position is not in the history of this cluster, which may have been restored. Allow a reset",
            }));
    }

    /// <summary>A command that the state machine has applied. Duplicates and commands that threw are not in the change feed.</summary>
    /// <remarks>One pattern gives both with their types: <c>Applied { Command: Transfer transfer, Result: int left }</c>.</remarks>
    public sealed record Applied : FeedItem<TState>
    {
        private readonly object? result;

        /// <summary>The command, as the state machine's serializer reads it from the log. Subscribers share this object.</summary>
        public required ICommand<TState> Command { get; init; }

        /// <summary>What <c>Apply</c> has returned: a value of the type that the command declares.</summary>
        /// <exception cref="ResultLostException">The result is missing: see <see cref="HasResult"/>.</exception>
        public object? Result
        {
            get => MissingResultReason is { } reason ? throw new ResultLostException(reason) : result;
            init => result = value;
        }

        /// <summary>The <see cref="ApplyContext.WallClock"/> with which the command was applied. It is the same at every node.</summary>
        public DateTimeOffset WallClock { get; init; }

        /// <summary>False if the result could not be serialized, sent or read. That happens only at a remote client.</summary>
        public bool HasResult => MissingResultReason is null;

        /// <summary>Why the result is missing, in English; null if it is not.</summary>
        public string? MissingResultReason { get; init; }

        /// <summary>Describes the item, also if its result is missing.</summary>
        public override string ToString() =>
            $"Applied {{ Position = {Position}, Command = {Command}, Result = {(HasResult ? result : "missing")}, "
            + $"WallClock = {WallClock:O} }}";
    }

    /// <summary>The subscriber is current. Repeated about once a second, so a longer silence means a fault.</summary>
    /// <remarks>
    /// All commands up to its position have been delivered. A leader has confirmed with a quorum that they include every command that had
    /// completed before the subscription, and every command that had completed 2 s before the node sent this item.
    /// </remarks>
    public sealed record CaughtUp : FeedItem<TState>;
}

/// <summary>Why a change feed sends the whole state.</summary>
/// <remarks>The numbers are part of the protocol of remote clients, and must not change.</remarks>
public enum ResetCause
{
    /// <summary>The subscription has no position, and this is its first item.</summary>
    Start = 0,

    /// <summary>The next commands are no longer kept. The subscriber misses them, but the state contains their effects.</summary>
    /// <remarks>It is also the cause if a command has changed too many rows for a <c>RowFilter</c>.</remarks>
    TooOld = 1,

    /// <summary>
    /// The position is from another cluster, or from before a restore or recovery. Commands that the subscriber has seen may be lost.
    /// Only with this cause can the index go back.
    /// </summary>
    OtherHistory = 2,

    /// <summary><c>UpgradeState</c> or <c>ApplyRestore</c> has changed the state. The subscriber misses no command.</summary>
    Upgrade = 3,

    /// <summary>The filter has left out a command that changes its part of the state. The reset contains its effect.</summary>
    FilterMissed = 4,
}
