using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Text.Json;

namespace RxRaft;

/// <summary>The non-generic base class of <see cref="RaftStateMachine{TState}"/>. Derive from the generic class.</summary>
/// <remarks>
/// A cluster can have several state machines, each with its own name and its own type of state. Each has its own sessions, idempotency
/// keys, timers, feature level and change feed. They share the members, the port, the log, the clocks and the snapshots. A state machine
/// that is added to a running cluster becomes active at its first use, and can then no longer be removed. Until it is active, reads see its
/// initial state. While a member lacks it, its commands are rejected with <see cref="RejectionCause.StateMachineNotActive"/>. A node that
/// lacks an active state machine stops applying.
/// </remarks>
[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicFields | DynamicallyAccessedMemberTypes.PublicProperties)]
public abstract class RaftStateMachine
{
    private protected RaftStateMachine() { }

    /// <summary>Identifies the state machine in the log and in snapshots, so it must never change. By default <c>main</c>.</summary>
    /// <remarks>1 to 24 lowercase ASCII letters, digits and hyphens. Each state machine of a cluster needs a different name.</remarks>
    public virtual string Name => ClientPermissions.Main;

    /// <summary>The queries and filters that remote clients may use. By default the public static ones of this class.</summary>
    /// <remarks>
    /// A node that serves clients rejects all others, also in its own process. Clients can always read the whole state and change feed.
    /// A node does not start if two have the same name, or if one is for another type of state or cannot be serialized.
    /// </remarks>
    public virtual IEnumerable<RaftQuery> Queries => FindStaticQueries();

    /// <summary>
    /// Whether states and results may have types that can be changed in place, such as arrays or protobuf messages. By default false.
    /// </summary>
    /// <remarks>
    /// Return true only if your code copies each object before it changes it. The node verifies this for each snapshot, and for as many
    /// commands as it can in 2 % of its time. Each check reads about 100,000 values of the state. A snapshot whose state has changed
    /// is discarded. At a command that has changed its state, the node stops applying, see <see cref="AlarmKind.ApplyStopped"/>.
    /// </remarks>
    public virtual bool AllowsMutableTypes => false;

    /// <summary>
    /// The highest feature level that this program supports, inclusive. By default the highest level that any
    /// <see cref="FeatureLevelAttribute"/> names, and at least <see cref="MinFeatureLevel"/>.
    /// </summary>
    /// <remarks>
    /// Override it for a changed rule, or for a new field that your own serializer or converter writes. Keep the old rule for lower values
    /// of <see cref="ApplyContext.FeatureLevel"/>. The cluster activates a level when all members support it, unless
    /// <see cref="ProtocolOptions.HoldUpgrades"/> holds it back.
    /// </remarks>
    public virtual int MaxFeatureLevel => Math.Max(MinFeatureLevel, Contract.HighestLevel);

    /// <summary>The lowest feature level whose rules this program still contains, from 1. By default 1.</summary>
    /// <remarks>
    /// A node stops applying at a command or snapshot of a lower level. So raise it only when every node has a snapshot at the new level.
    /// Each node takes one by itself when the level rises.
    /// </remarks>
    public virtual int MinFeatureLevel => 1;

    /// <summary>
    /// The <see cref="MaxFeatureLevel"/> that remote clients need once this level is active. By default the highest level that removes a
    /// member or gives a type its first derived type, and at least <see cref="MinFeatureLevel"/>. An older client would misread both.
    /// </summary>
    /// <remarks>
    /// Requests of clients below this level are rejected with <see cref="RejectionCause.ClientTooOld"/>. An old client that is still
    /// accepted skips new members, and gets an error for a new enum value, derived type or command. Raise this level if a serializer of
    /// your own gives no such error.
    /// </remarks>
    public virtual int MinClientFeatureLevel => Math.Max(MinFeatureLevel, Contract.MinClientLevel);

    /// <inheritdoc cref="ISerializerSource.JsonOptions"/>
    internal abstract JsonSerializerOptions JsonOptions { get; }

    internal abstract Type StateType { get; }

    /// <inheritdoc cref="IStateMachine{TState}.ApplicationType"/>
    internal abstract Type ApplicationType { get; }

    internal abstract StateMachineContract Contract { get; }

    /// <summary>The name in the protocol, where that of the main state machine is empty.</summary>
    internal string ProtocolName => Name == ClientPermissions.Main ? StateMachineLevel.Main : Name;

    /// <summary>That name with the levels that the state machine supports.</summary>
    internal StateMachineSupport Support => new(ProtocolName, MinFeatureLevel, MaxFeatureLevel);

    /// <summary>Returns the contract of each supported level, from the lowest one.</summary>
    internal virtual IEnumerable<RecordedContract> GetContracts() =>
        Enumerable.Range(MinFeatureLevel, MaxFeatureLevel - MinFeatureLevel + 1)
            .Select(level => new RecordedContract(ProtocolName, level, Contract.GetHash(level), Contract.ToJson(level)));

    /// <summary>Creates the error for a caller that asks a node or client for a state which it does not have.</summary>
    internal static InvalidOperationException CreateMissing(string owner, Type state, IEnumerable<RaftStateMachine> known)
    {
        var states = string.Join(", ", known.Select(machine => TypeNotKeptException.FormatName(machine.StateType)).DefaultIfEmpty("none"));
        return new($"{owner} has no state machine with the state {TypeNotKeptException.FormatName(state)}. The states are: {states}. "
            + "Ask for one of these, or add the state machine before the start");
    }

    internal abstract T Accept<T>(IStateMachineVisitor<T> visitor);

    private IEnumerable<RaftQuery> FindStaticQueries()
    {
        const BindingFlags Flags = BindingFlags.Public | BindingFlags.Static | BindingFlags.FlattenHierarchy;
        var fields = GetType().GetFields(Flags).Where(member => IsQuery(member.FieldType));
        var properties = GetType().GetProperties(Flags).Where(member => IsQuery(member.PropertyType));
        return fields.Select(member => member.GetValue(null)).Concat(properties.Select(member => member.GetValue(null)))
            .OfType<RaftQuery>().Where(query => query.StateType.IsAssignableFrom(StateType)).Distinct();

        static bool IsQuery(Type type) => type.IsAssignableTo(typeof(RaftQuery)) || ValueShape.IsOneOf(type, typeof(IRaftView<,>));
    }
}

/// <summary>A function that needs the type of a state machine's state.</summary>
internal interface IStateMachineVisitor<out T>
{
    T Visit<TState>(RaftStateMachine<TState> stateMachine);
}
