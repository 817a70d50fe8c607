namespace RxRaft;

/// <summary>A replicated state machine: an initial state, and a pure function that applies a command to a state.</summary>
/// <typeparam name="TState">
/// The state. It must be immutable, so that a snapshot can be written while further commands are applied. A node does not start if
/// this type or that of the results can be changed in place, except with <see cref="AllowsMutableTypes"/>.
/// </typeparam>
/// <typeparam name="TCommand">The commands that clients send.</typeparam>
/// <typeparam name="TResult">The results that clients receive. They are kept for retries, so they must be immutable, too.</typeparam>
/// <remarks>
/// <para>
/// §2.1. Every node applies the same commands in the same order and must reach the same state. So all members must depend only
/// on their arguments: not on the clock, on random numbers, or on the enumeration order of a hash table.
/// </para>
/// <para>
/// If <see cref="Apply"/> throws, the state stays as it was, and the client gets a <c>CommandFailedException</c>. So exceptions must be
/// deterministic, too, and a correction needs a new feature level. A lack of memory or stack, a timeout of a regular expression and
/// code that cannot be loaded depend on the machine: then the node stops applying, see <see cref="AlarmKind.ApplyStopped"/>.
/// </para>
/// </remarks>
public interface IStateMachine<TState, TCommand, TResult>
{
    /// <summary>The state before the first command, at <see cref="MinFeatureLevel"/>.</summary>
    TState InitialState { get; }

    /// <summary>Applies a command to a state.</summary>
    /// <param name="state">The state after the previous command. It must not be changed.</param>
    /// <param name="command">The command.</param>
    /// <param name="context">The feature level and the time of the command.</param>
    /// <returns>The new state, and the result for the client.</returns>
    (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context);

    /// <summary>
    /// Whether states and results may have types that can be changed in place, such as arrays or protobuf messages. By default false.
    /// </summary>
    /// <remarks>
    /// Return true only if your code copies each object before it changes it. The node checks that for each snapshot, and for as many
    /// commands as it can in 2 % of its time. Each check reads about 100,000 values of the state. A snapshot whose state has changed
    /// is discarded. At a command that has changed its state, the node stops applying, see <see cref="AlarmKind.ApplyStopped"/>.
    /// </remarks>
    bool AllowsMutableTypes => false;

    /// <summary>The highest feature level that this program supports, inclusive. By default 1.</summary>
    /// <remarks>
    /// Raise it with every change that an older program would apply differently: a new command, member or rule. Keep the old behaviour for
    /// lower values of <see cref="ApplyContext.FeatureLevel"/>. The cluster activates a level when all members support it, unless
    /// <see cref="ProtocolOptions.HoldUpgrades"/> holds it back.
    /// </remarks>
    int MaxFeatureLevel => 1;

    /// <summary>The lowest feature level whose rules this program still contains, from 1. By default 1.</summary>
    /// <remarks>
    /// A node stops applying at a command or snapshot of a lower level. So raise it only when every node has a snapshot at the new level.
    /// Each node takes one by itself when the level rises.
    /// </remarks>
    int MinFeatureLevel => 1;

    /// <summary>
    /// The <see cref="MaxFeatureLevel"/> that remote clients need once this level is active. By default <see cref="MinFeatureLevel"/>.
    /// </summary>
    /// <remarks>
    /// Raise it with a level whose results or states older clients cannot read, or that retires a command which they send. Their requests
    /// are then rejected with <see cref="RejectionCause.ClientTooOld"/>. New members in JSON do not need that: clients skip them.
    /// </remarks>
    int MinClientFeatureLevel => MinFeatureLevel;

    /// <summary>Returns the feature level that a command needs. Until it is active, the command is rejected. By default 1.</summary>
    /// <remarks>Runs on the thread of the caller that proposes the command.</remarks>
    int GetFeatureLevel(TCommand command) => 1;

    /// <summary>Returns whether a command is essential: accepted at the limit of a state, a log or a disk. By default false.</summary>
    /// <remarks>
    /// Return true for a command that removes data. It may also be true for one that can never enlarge the state. Nothing checks that.
    /// Only the node that proposes the command asks, on the thread of its caller, so a change needs no feature level.
    /// </remarks>
    bool FreesMemory(TCommand command) => false;

    /// <summary>Converts a state when a feature level becomes active. By default it stays as it is.</summary>
    /// <param name="state">The state at the level before. It must not be changed.</param>
    /// <param name="featureLevel">The new level: above <see cref="MinFeatureLevel"/>, and at most <see cref="MaxFeatureLevel"/>.</param>
    /// <returns>The state for the first command, read and snapshot at the new level.</returns>
    /// <remarks>
    /// Every node calls it once for each level, at the same entry of the log. So it must be deterministic, like <see cref="Apply"/>, and
    /// runs on the same thread. A new cluster that begins at a higher level converts <see cref="InitialState"/> too. Before a level rises,
    /// each node tries it on its current state, repeatedly and on another thread, and throws the result away. If it throws there, or its
    /// result fails the check of a snapshot, the level stays, and the node raises <see cref="AlarmKind.UpgradeFailed"/>.
    /// </remarks>
    TState UpgradeState(TState state, int featureLevel) => state;

    /// <summary>
    /// Changes the state after <c>rxraft restore</c> or <c>rxraft recover</c> has made a new cluster from it. By default it stays as it is.
    /// </summary>
    /// <param name="state">The last state of the old cluster that was saved. It must not be changed.</param>
    /// <param name="isClone">
    /// Whether the restore has changed the name of the cluster, so that the old one may still serve. For a state machine that becomes
    /// active later, it is also true while the outbox of an earlier clone is paused.
    /// </param>
    /// <param name="context">The entry that marks the restore. Its two clocks are those of the last entries before it.</param>
    /// <returns>The state for the first command, timer and linearizable read of the new cluster.</returns>
    /// <remarks>
    /// Remove what describes the old deployment, such as the addresses of its processes. Every node calls it once for each restore, at the
    /// same entry of the log. So it must be deterministic, like <see cref="Apply"/>, and a change needs a new feature level. If it throws,
    /// the node stops applying until it is restarted with a corrected program.
    /// A state machine that is not active in the restored data gets one call when it becomes active, with its initial state.
    /// </remarks>
    TState ApplyRestore(TState state, bool isClone, ApplyContext context) => state;

    /// <summary>Returns the command that is due next, and when. By default none.</summary>
    /// <param name="state">The leader's latest state. The result must depend on nothing else.</param>
    /// <remarks>
    /// <para>
    /// The leader proposes the command when it is due, and never earlier. It may be applied late or twice, also after a command that has
    /// made it needless, so <see cref="Apply"/> must check what is due. After it, this method must return a later timer or none: otherwise
    /// the leader backs off, and raises <see cref="AlarmKind.TimerStuck"/>. Timers that fell due without a leader fire in their order. A
    /// timer that keeps setting itself to "now" is slowed to one command a second, and raises that alarm too.
    /// </para>
    /// <para>
    /// Runs on the thread that applies commands, after each batch of them, so it must be quick: take the first item of a sorted collection.
    /// The leader tries each due timer in advance: it calls <see cref="Apply"/> and this method on another thread, sometimes with another
    /// time in the context, and throws that state away. The dry run of <see cref="UpgradeState"/> also calls this method on another thread.
    /// </para>
    /// </remarks>
    Option<Timer<TCommand>> GetNextTimer(TState state) => None;

    /// <summary>Converts states for snapshots.</summary>
    /// <remarks>
    /// Snapshots are streamed to the storage. To stream them back too, implement <see cref="ISerializer{T}.DeserializeSequence"/>.
    /// </remarks>
    ISerializer<TState> StateSerializer { get; }

    /// <summary>Converts commands for the log.</summary>
    ISerializer<TCommand> CommandSerializer { get; }

    /// <summary>Converts results for snapshots. Stored results answer clients that retry a command (§6.3).</summary>
    /// <remarks>
    /// A snapshot drops a result that cannot be written, is read back differently, or has more than 16 MiB. The node logs a warning, and
    /// a repeated request may get a <c>ResultLostException</c>.
    /// </remarks>
    ISerializer<TResult> ResultSerializer { get; }

    /// <summary>
    /// Selects the data by which a state is compared with its snapshot, and with the states of other nodes. By default all of it.
    /// </summary>
    /// <returns>Any object, always of the same type: a tuple of some members, for example, or a hash of your own.</returns>
    /// <remarks>
    /// <para>
    /// Objects are compared by their fields, also private ones; collections by their class, comparer and items, hash collections in
    /// any order. The result is also searched for parts that depend on a culture or time zone.
    /// Members with <c>JsonIgnore</c>, <c>IgnoreDataMember</c> or <c>NonSerialized</c> are left out, as are delegates and <c>Lazy</c>.
    /// Implement this method if equal states can still differ, as caches and the shapes of balanced trees do.
    /// </para>
    /// <para>
    /// Runs on the thread that writes snapshots, while commands are applied. After an exception, a snapshot is discarded with an alarm,
    /// and a comparison is skipped. For the check of a replay, it also runs on the thread that applies commands. After a change of the
    /// types, that check compares the whole serialized state instead. The dry run of an upgrade calls it on the thread pool, and so
    /// does the measurement for <see cref="Limits.MaxStateBytes"/>.
    /// </para>
    /// </remarks>
    object? GetComparedValue(TState state) => state;
}
