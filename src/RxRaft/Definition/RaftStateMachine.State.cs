using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace RxRaft;

/// <summary>A replicated state machine: an initial state, and the <see cref="ICommand{TState, TResult}"/> types that change it.</summary>
/// <typeparam name="TState">
/// The state: a record of your own, whose type decides which commands belong to it. It must be immutable, so that a snapshot can be
/// written while further commands are applied. A node does not start if this type or that of a result can be changed in place, except
/// with <see cref="RaftStateMachine.AllowsMutableTypes"/>.
/// </typeparam>
/// <remarks>
/// <para>
/// §2.1. Every node applies the same commands in the same order and must reach the same state. So all members must depend only
/// on their arguments: not on the clock, on random numbers, or on the enumeration order of a hash table. A node runs commands, migrations,
/// timers and queries under the invariant culture. Services use the state machine through an <see cref="IRaftClient{TState}"/>.
/// </para>
/// <para>
/// If <c>Apply</c> throws, the state stays as it was, and the client gets a <see cref="CommandFailedException"/>. So exceptions must be
/// deterministic, too, and a correction needs a new feature level. A lack of memory or stack, a timeout of a regular expression and
/// code that cannot be loaded depend on the machine: then the node stops applying, see <see cref="AlarmKind.ApplyStopped"/>.
/// </para>
/// <para>
/// All values are JSON, unless you override <see cref="CreateSerializer"/>. <see cref="SystemTextJsonSerializer{T}"/> supports tuples and
/// the types of LanguageExt. A node does not start if the declarations show that a member would be lost, or be sorted by a culture; the
/// error names it. A command that would be read back as another one is not proposed. A snapshot whose state is read back differently is
/// discarded with an alarm. So is one whose state is sorted by a culture, or cannot be written, for example with a <c>NaN</c>.
/// </para>
/// </remarks>
public abstract class RaftStateMachine<TState> : RaftStateMachine, IStateMachine<TState>, ICommandApplier<TState>
{
    private readonly CommandTable<TState> commands;

    /// <summary>Creates the state machine, and finds its command types.</summary>
    /// <param name="options">The options for all values. By default <see cref="JsonSerializerOptions.Default"/>.</param>
    /// <param name="commandTypes">
    /// The commands; other types among them are skipped. By default all commands in the assembly of the state machine or of its state.
    /// </param>
    /// <exception cref="InvalidOperationException">There is no command, one has no name, or two have the same.</exception>
    [SuppressMessage("ApiDesign", "RS0022", Justification = "The base class has no protected members")]
    protected RaftStateMachine(JsonSerializerOptions? options = null, IEnumerable<Type>? commandTypes = null) =>
        (commands, JsonOptions) = StateMachineOptions.Complete<TState>(options, GetType(), commandTypes);

    /// <summary>Creates a wrapper, which has the commands and the options of another state machine.</summary>
    private protected RaftStateMachine(RaftStateMachine<TState> inner) => (commands, JsonOptions) = (inner.commands, inner.JsonOptions);

    /// <summary>The state before the first command, at <see cref="RaftStateMachine.MinFeatureLevel"/>.</summary>
    public abstract TState InitialState { get; }

    internal sealed override JsonSerializerOptions JsonOptions { get; }

    internal sealed override Type StateType => typeof(TState);

    /// <summary>Null if a client that may change the state may send every command.</summary>
    internal virtual CommandAdmission<TState>? Admit => null;

    /// <summary>Null if the state machine takes no calls.</summary>
    internal virtual StateCall<TState>? Answer => null;

    // The serializers are created at their first use, because CreateSerializer may need what a derived constructor sets.
    internal virtual ISerializer<TState> StateSerializer =>
        field ??= CreateSerializer<TState>() ?? SystemTextJsonSerializer<TState>.ForState(JsonOptions);

    internal virtual ISerializer<ICommand<TState>> CommandSerializer => field ??= CreateForCommands();

    internal virtual ISerializer<RaftResult> ResultSerializer => field ??= CreateForResults();

    internal override StateMachineContract Contract => field ??= StateMachineContract.Read(this);

    internal CommandTable<TState> Commands => commands;

    /// <summary>The state machine of the application, without the checks and simulated faults around it.</summary>
    internal virtual RaftStateMachine<TState> Unwrapped => this;

    /// <inheritdoc cref="IStateMachine{TState}.GrantsLeases"/>
    internal virtual bool GrantsLeases => false;

    internal sealed override Type ApplicationType => Unwrapped.GetType();

    TState IReplicatedMachine<TState>.InitialState
    {
        get
        {
            using var tables = new TableScope(JsonOptions, MinFeatureLevel);
            return InitialState;
        }
    }

    Type IStateMachine<TState>.ApplicationType => ApplicationType;

    StateMachineContract IStateMachine<TState>.Contract => Contract;

    CommandTable<TState> IStateMachine<TState>.Commands => commands;

    JsonSerializerOptions ISerializerSource.JsonOptions => JsonOptions;

    ISerializer<TState> IReplicatedMachine<TState>.StateSerializer => StateSerializer;

    ISerializer<ICommand<TState>> IStateMachine<TState>.CommandSerializer => CommandSerializer;

    ISerializer<RaftResult> IReplicatedMachine<TState>.ResultSerializer => ResultSerializer;

    /// <summary>Applies a command by calling its own <c>Apply</c>. Override it to add a rule for all commands.</summary>
    /// <typeparam name="TResult">The result that the command declares.</typeparam>
    /// <param name="state">The state after the previous command. It must not be changed.</param>
    /// <param name="command">The command.</param>
    /// <param name="context">The feature level and the time of the command.</param>
    /// <returns>The new state, and the result for the caller.</returns>
    /// <remarks>The rules of <see cref="ICommand{TState, TResult}.Apply"/> hold for it.</remarks>
    public virtual (TState State, TResult Result) Apply<TResult>(TState state, ICommand<TState, TResult> command, ApplyContext context)
    {
        ArgumentNullException.ThrowIfNull(command);
        using var tables = new TableScope(JsonOptions, context.FeatureLevel);       // for a unit test, which calls this method itself
        return command.Apply(state, context);
    }

    /// <summary>Returns the feature level that a command needs if it has a serializer or converter of your own. By default 1.</summary>
    /// <remarks>
    /// Until that level is active, the command is rejected. For JSON, the level follows from each <see cref="FeatureLevelAttribute"/> that
    /// the command uses. Runs on the thread of the caller that proposes the command.
    /// </remarks>
    public virtual int GetFeatureLevel(ICommand<TState> command) => 1;

    /// <summary>Returns whether a command is essential: accepted at the limit of a state, a log or a disk. By default false.</summary>
    /// <remarks>
    /// Return true for a command that removes data. It may also be true for one that can never enlarge the state. RxRaft does not verify
    /// this. A command with <see cref="RaftCommandAttribute.FreesMemory"/> is always essential. Only the node that proposes the command
    /// calls this method, on the thread of its caller, so a change needs no feature level.
    /// </remarks>
    public virtual bool FreesMemory(ICommand<TState> command) => false;

    /// <summary>Converts a state when a feature level becomes active. By default it stays as it is.</summary>
    /// <param name="state">The state at the level before. It must not be changed.</param>
    /// <param name="featureLevel">The new level: above <c>MinFeatureLevel</c>, and at most <c>MaxFeatureLevel</c>.</param>
    /// <returns>The state for the first command, read and snapshot at the new level.</returns>
    /// <remarks>
    /// Every node calls it once for each level, at the same entry of the log. So it must be deterministic, like <see cref="Apply"/>, and
    /// runs on the same thread. A new cluster that begins at a higher level converts <see cref="InitialState"/> too. Before a level rises,
    /// each node tries it on its current state, repeatedly and on another thread, and throws the result away. If it throws there, or its
    /// result fails the check of a snapshot, the level stays, and the node raises <see cref="AlarmKind.UpgradeFailed"/>.
    /// </remarks>
    public virtual TState UpgradeState(TState state, int featureLevel) => state;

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
    public virtual TState ApplyRestore(TState state, bool isClone, ApplyContext context) => state;

    /// <summary>Returns the command that is due next, and when. By default null: there is no timer.</summary>
    /// <param name="state">The result must depend on nothing else.</param>
    /// <remarks>
    /// <para>
    /// When a timer is due, the leader appends an entry. There every node calls this method, and applies the command if it is still due.
    /// So it must be deterministic, like <see cref="Apply"/>, also among equal deadlines, and a change needs a new feature level. After the
    /// command, it must return a later timer or null: otherwise the leader backs off, and raises <see cref="AlarmKind.TimerStuck"/>. Timers
    /// that fell due without a leader fire in their order. A timer that keeps setting itself to "now" is slowed to one command a second,
    /// and raises that alarm too.
    /// </para>
    /// <para>
    /// Runs on the thread that applies commands, after each batch of them, so it must be quick: take the first item of a sorted collection.
    /// The leader tries each due timer in advance: it calls <see cref="Apply"/> and this method on another thread, sometimes with another
    /// time in the context, and throws that state away. If that trial has not ended after 10 s, the leader raises
    /// <see cref="AlarmKind.TimerHangs"/>. The dry run of <see cref="UpgradeState"/> also calls this method on another thread.
    /// </para>
    /// </remarks>
    public virtual RaftTimer<TState>? GetNextTimer(TState state) => null;

    /// <summary>
    /// Selects the data by which a state is compared with its snapshot, and with the states of other nodes. By default all of it.
    /// </summary>
    /// <returns>Any object, always of the same type: a tuple of some members, for example, or a hash of your own.</returns>
    /// <remarks>
    /// <para>
    /// Objects are compared by their fields, also private ones; collections by their class, comparer and items, hash collections in
    /// any order. The result is also searched for parts that depend on a culture.
    /// Members with <see cref="RaftCacheAttribute"/> are left out, as are delegates and <c>Lazy</c>. So are those with <c>JsonIgnore</c>,
    /// <c>IgnoreDataMember</c> or <c>NonSerialized</c>, unless a constructor or an accessor can set them.
    /// Implement this method if equal states can still differ, as caches and the shapes of balanced trees do.
    /// </para>
    /// <para>
    /// Runs on the thread that writes snapshots, while commands are applied. After an exception, a snapshot is discarded with an alarm,
    /// and a comparison is skipped. For the check of a replay, it also runs on the thread that applies commands. After a change of the
    /// C# types, that check and the comparison between nodes use the whole serialized state instead. The dry run of an upgrade calls it on
    /// the thread pool, and so does the measurement for <see cref="Limits.MaxStateBytes"/>.
    /// </para>
    /// </remarks>
    public virtual object? GetComparedValue(TState state) => state;

    /// <summary>Returns the tables that operators see of a state, in <c>rxraft tables</c> and on the dashboard. By default none.</summary>
    /// <param name="state">The latest state of a node.</param>
    /// <param name="now">The wall-clock time at that node, so that a table can show ages.</param>
    /// <remarks>Runs on any thread, while commands are applied. An exception is shown in place of the tables.</remarks>
    public virtual IEnumerable<StateTable> Describe(TState state, DateTimeOffset now) => [];

    object IReplicatedMachine<TState>.ReadCommand(ReadOnlyMemory<byte> bytes) => CommandSerializer.Deserialize(bytes);

    (TState State, RaftResult Result) IReplicatedMachine<TState>.ApplyCommand(TState state, object command, ApplyContext context) =>
        ApplyInvariantly(state, (ICommand<TState>)command, context);

    (TState State, RaftResult Result) IStateMachine<TState>.Apply(TState state, ICommand<TState> command, ApplyContext context) =>
        ApplyInvariantly(state, command, context);

    TState IReplicatedMachine<TState>.UpgradeState(TState state, int featureLevel)
    {
        using var tables = new TableScope(JsonOptions, featureLevel);
        return UpgradeState(state, featureLevel);
    }

    TState IReplicatedMachine<TState>.ApplyRestore(TState state, bool isClone, ApplyContext context)
    {
        using var tables = new TableScope(JsonOptions, context.FeatureLevel);
        ApplyContextExtensions.RestartIds();
        return ApplyRestore(state, isClone, context);
    }

    RaftTimer<TState>? IStateMachine<TState>.GetNextTimer(TState state)
    {
        using var culture = InvariantScope.Enter();
        return GetNextTimer(state);
    }

    ReadOnlyMemory<byte>? IReplicatedMachine<TState>.FindDueTimer(
        TState state, TimerKind clock, ApplyContext context, ReadOnlyMemory<byte> expected) =>
        new DueTimerCommand<TState>(this, clock, context).Find(state, expected);

    CommandLevels IStateMachine<TState>.GetLevels(ICommand<TState> command, ReadOnlySpan<byte> bytes) => GetLevels(command, bytes);

    bool IStateMachine<TState>.IsEssential(ICommand<TState> command) => IsEssential(command);

    bool IStateMachine<TState>.GrantsLeases => Unwrapped.GrantsLeases;

    bool IStateMachine<TState>.HoldsLease(TState state, Fence fence) => Unwrapped.HoldsLease(state, fence);

    ISerializer<T>? ISerializerSource.CreateSerializer<T>() => CreateSerializer<T>();

    /// <summary>Applies a command whose type of result is not known, as a node does.</summary>
    internal virtual (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        // A command may have been proposed before the level rose, and be applied after it.
        var (kind, level) = (commands[command.GetType()], context.FeatureLevel);
        if (level >= Contract.FirstValueRemoval && Contract.GetCommand(kind.Name) is var declared && level >= declared.FirstRemoval
            && declared.FindLevels(CommandSerializer.ToBytes(command).Span).FindRemoval(level) is { } problem)
            throw new NotSupportedException(problem);

        return kind.Apply(this, state, command, context);
    }

    /// <inheritdoc cref="IStateMachine{TState}.GetLevels"/>
    internal virtual CommandLevels GetLevels(ICommand<TState> command, ReadOnlySpan<byte> bytes)
    {
        var declared = Contract.Commands.HighestLevel == 1
            ? new(Needed: 1)
            : Contract.GetCommand(commands[command.GetType()].Name).FindLevels(bytes);
        var ownLevel = GetFeatureLevel(command);
        return ownLevel <= declared.Needed
            ? declared
            : declared with { Needed = ownLevel, Added = Contract.GetCommand(commands[command.GetType()].Name).Command };
    }

    /// <inheritdoc cref="IStateMachine{TState}.IsEssential"/>
    internal bool IsEssential(ICommand<TState> command) => commands[command.GetType()].FreesMemory || FreesMemory(command);

    /// <inheritdoc cref="IStateMachine{TState}.HoldsLease"/>
    internal virtual bool HoldsLease(TState state, Fence fence) => false;

    internal sealed override T Accept<T>(IStateMachineVisitor<T> visitor) => visitor.Visit(this);

    /// <inheritdoc cref="RaftTimer{TState}(TimeSpan, ICommand{TState})"/>
    protected static RaftTimer<TState> At(TimeSpan elapsedTime, ICommand<TState> command) => new(elapsedTime, command);

    /// <inheritdoc cref="RaftTimer{TState}(DateTimeOffset, ICommand{TState})"/>
    protected static RaftTimer<TState> At(DateTimeOffset wallClock, ICommand<TState> command) => new(wallClock, command);

    /// <summary>Combines the next timers of several queues: the earliest, or the first of those that are due together.</summary>
    /// <returns>Null if all are null.</returns>
    /// <remarks>An elapsed time cannot be compared with a wall-clock time, so one timer of each kind is kept.</remarks>
    protected static RaftTimer<TState>? Earliest(params ReadOnlySpan<RaftTimer<TState>?> timers)
    {
        var earliest = default(RaftTimer<TState>);
        foreach (var timer in timers) earliest = earliest.Or(timer ?? default);
        return earliest.IsEmpty ? null : earliest;
    }

    /// <summary>Returns the serializer for a type that should not be JSON, such as a protobuf message. By default null: JSON.</summary>
    /// <typeparam name="T">The state, one type of command, the result of one, or the argument or result of a query or filter.</typeparam>
    /// <remarks>
    /// RxRaft adds the stored name to the bytes of a command and of its result. A value that is a member of another one is written by the
    /// serializer of that other value. Logs and snapshots outlive a release, so a new serializer must read the bytes of the earlier one.
    /// May be called on any thread, and several times for one type. The serializers must be thread-safe.
    /// </remarks>
    protected virtual ISerializer<T>? CreateSerializer<T>() => null;

    private (TState State, RaftResult Result) ApplyInvariantly(TState state, ICommand<TState> command, ApplyContext context)
    {
        using var culture = InvariantScope.EnterAt(context.LibraryLevel);
        using var tables = new TableScope(JsonOptions, context.FeatureLevel);
        return Apply(state, command, context);
    }

    private StoredNameSerializer<TState, ICommand<TState>> CreateForCommands() =>
        new(commands, static command => command.GetType(), kind => kind.CreateCommandSerializer(this));

    private StoredNameSerializer<TState, RaftResult> CreateForResults() =>
        new(commands, static result => result.CommandType, kind => kind.CreateResultSerializer(this));
}

/// <summary>Returns the command of a remote client as it enters the log, or refuses it. Runs at the node that receives it.</summary>
internal delegate Either<RequestOutcome.Rejected, ICommand<TState>> CommandAdmission<TState>(ICommand<TState> command, ClientAccess client);

/// <summary>Answers a remote client that may read the state. Unlike a query, it may have effects, and check further permissions.</summary>
/// <param name="state">As recent as that of a linearizable read.</param>
/// <remarks>It runs on a worker, one call of a connection at a time. The client may repeat a call.</remarks>
internal delegate Either<RequestOutcome.Rejected, byte[]> StateCall<in TState>(
    TState state, ReadOnlyMemory<byte> request, ClientAccess client);
