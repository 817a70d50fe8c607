namespace RxRaft;

/// <summary>An item of the feed: a <see cref="Reset"/>, an <see cref="Applied"/> command, or the mark <see cref="CaughtUp"/>.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TCommand">The commands that clients propose.</typeparam>
/// <typeparam name="TResult">The results that clients get.</typeparam>
public abstract record FeedItem<TState, TCommand, TResult>
{
    private FeedItem(FeedPosition position) => Position = position;

    /// <summary>A subscription that starts after this position continues with what follows this item.</summary>
    public FeedPosition Position { get; init; }

    /// <summary>The whole state. It replaces all that the subscriber has derived from earlier items.</summary>
    /// <param name="Position">The last entry that the state contains.</param>
    /// <param name="State">The state.</param>
    /// <param name="Cause">Why the feed sends it.</param>
    public sealed record Reset(FeedPosition Position, TState State, ResetCause Cause) : FeedItem<TState, TCommand, TResult>(Position)
    {
        /// <summary>Creates the error for a subscriber that allows no reset.</summary>
        internal static RaftRequestException CreateError(FeedPosition? after, ResetCause cause) => new(new RequestOutcome.Rejected(
            RejectionCause.ResetRequired,
            $"the feed cannot continue after {after} without a reset: " + cause switch
            {
                ResetCause.TooOld => "the next commands are no longer kept. Allow a reset, or raise MaxFeedCommands and MaxFeedBytes",
                ResetCause.Upgrade => "a new feature level has changed the state. Allow a reset",
                _ => "the position is not in the history of this cluster, which may have been restored. Allow a reset",
            }));
    }

    /// <summary>A command that the state machine has applied. Duplicates and commands that threw are not in the feed.</summary>
    public sealed record Applied : FeedItem<TState, TCommand, TResult>
    {
        private readonly TResult result;
        private readonly string? missingResultReason;       // the equality of an option would start LanguageExt's scan of all types

        /// <summary>Creates the item of a command with its result.</summary>
        public Applied(FeedPosition position, TCommand command, TResult result) : base(position)
        {
            Command = command;
            this.result = result;
        }

        /// <summary>The command, as the state machine's serializer reads it from the log. Subscribers share this object.</summary>
        public TCommand Command { get; init; }

        /// <summary>What <c>Apply</c> has returned.</summary>
        /// <exception cref="ResultLostException">The result is missing: see <see cref="HasResult"/>.</exception>
        public TResult Result => missingResultReason is null ? result : throw new ResultLostException(missingResultReason);

        /// <summary>False if the result could not be serialized, sent or read. That happens only at a remote client.</summary>
        public bool HasResult => missingResultReason is null;

        /// <summary>Why the result is missing, in English; none if it is not.</summary>
        public Option<string> MissingResultReason
        {
            get => Optional(missingResultReason);
            init => missingResultReason = value.Case as string;
        }

        /// <summary>Describes the item, also if its result is missing.</summary>
        public override string ToString() =>
            $"Applied {{ Position = {Position}, Command = {Command}, Result = {(HasResult ? result : "missing")} }}";
    }

    /// <summary>The subscriber is current. Repeated about once a second, so a longer silence means a fault.</summary>
    /// <param name="Position">All commands up to here have been delivered.</param>
    /// <remarks>
    /// A leader has confirmed with a quorum that the earlier items contain every command that had completed before the subscription,
    /// and every one that had completed 2 s before the node sent this mark.
    /// </remarks>
    public sealed record CaughtUp(FeedPosition Position) : FeedItem<TState, TCommand, TResult>(Position);
}

/// <summary>Why a feed sends the whole state.</summary>
/// <remarks>The numbers are part of the protocol of remote clients, and must not change.</remarks>
public enum ResetCause
{
    /// <summary>The subscription has no position, and this is its first item.</summary>
    Start = 0,

    /// <summary>The next commands are no longer kept. The subscriber misses them, but the state contains their effects.</summary>
    TooOld = 1,

    /// <summary>
    /// The position is from another cluster, or from before a restore or recovery. Commands that the subscriber has seen may be lost.
    /// Only with this cause can the index go back.
    /// </summary>
    OtherHistory = 2,

    /// <summary><c>UpgradeState</c> or <c>ApplyRestore</c> has changed the state. The subscriber misses no command.</summary>
    Upgrade = 3,
}
