using System.Collections.Generic;

namespace RxRaft;

/// <summary>A <see cref="RaftPart{TState, TCommand, TResult}"/> of any types.</summary>
public abstract class RaftPart
{
    private protected RaftPart(string name, IEnumerable<RaftQuery> queries)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(queries);
        if (!PartLevel.IsValidName(name))
            throw new ArgumentException(TextFormat.Invariant(
                $"A part has the name '{name}': use 1 to {PartLevel.MaxNameLength} of the characters a-z, 0-9 and '-'"), nameof(name));
        if (name == ClientPermissions.Main)
            throw new ArgumentException($"The name '{name}' is reserved: give the part another", nameof(name));

        Name = name;
        Queries = queries.ToValueList();
    }

    private protected RaftPart() => (Name, Queries) = (PartLevel.Main, []);

    /// <summary>Identifies the part in the log and in snapshots, so it must never change.</summary>
    public string Name { get; }

    /// <summary>The queries and filters that callers may use, at a node and remotely.</summary>
    public IReadOnlyList<RaftQuery> Queries { get; }

    /// <summary>The name with the levels that the state machine supports.</summary>
    internal abstract PartSupport Support { get; }

    internal abstract T Accept<T>(IPartVisitor<T> visitor);
}

/// <summary>A further state machine in the log of a cluster, such as its locks or settings. Nodes and clients share it.</summary>
/// <typeparam name="TState">The state of the part.</typeparam>
/// <typeparam name="TCommand">Its commands.</typeparam>
/// <typeparam name="TResult">Their results.</typeparam>
/// <remarks>
/// A part has its own state, sessions, idempotency keys, timers, feature level and feed. It shares the members, the port, the log, the
/// clocks and the snapshots. In a running cluster it becomes active at its first use, and cannot be removed after that. Until then,
/// reads see its initial state. While a member lacks it, commands are rejected with <see cref="RejectionCause.PartNotActive"/>. A node
/// that lacks an active part stops applying.
/// </remarks>
public sealed class RaftPart<TState, TCommand, TResult> : RaftPart
{
    /// <summary>Defines a part.</summary>
    /// <param name="name">1 to 24 lowercase ASCII letters, digits and hyphens.</param>
    /// <param name="stateMachine">Follows the rules of every state machine.</param>
    /// <param name="queries">The queries and filters that callers may use. They can always read the whole state.</param>
    /// <exception cref="ArgumentException">An argument is null, or the name is invalid.</exception>
    public RaftPart(string name, IStateMachine<TState, TCommand, TResult> stateMachine, params IEnumerable<RaftQuery> queries)
        : base(name, queries)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        StateMachine = stateMachine;
    }

    /// <summary>Defines the main state machine, which is the part without a name.</summary>
    internal RaftPart(IStateMachine<TState, TCommand, TResult> stateMachine) => StateMachine = stateMachine;

    /// <summary>Applies the commands of the part.</summary>
    public IStateMachine<TState, TCommand, TResult> StateMachine { get; }

    /// <summary>Returns the tables that operators see of a state. By default none. Runs at a node, while commands are applied.</summary>
    /// <remarks>The second argument is the current wall-clock time at that node, so that a table can show ages.</remarks>
    public Func<TState, DateTimeOffset, IEnumerable<PartTable>> Describe { get; init; } = (_, _) => [];

    /// <summary>Null if a client that may change the part may send every command.</summary>
    internal CommandAdmission<TCommand>? Admit { get; init; }

    /// <summary>Null if the part takes no calls.</summary>
    internal PartCall<TState>? Answer { get; init; }

    internal override PartSupport Support => new(Name, StateMachine.MinFeatureLevel, StateMachine.MaxFeatureLevel);

    internal override T Accept<T>(IPartVisitor<T> visitor) => visitor.Visit(this);
}

/// <summary>Refuses the command of a remote client, or returns it as it enters the log. Runs at the node that receives it.</summary>
internal delegate Either<RequestOutcome.Rejected, TCommand> CommandAdmission<TCommand>(TCommand command, ClientAccess client);

/// <summary>Answers a remote client that may read the part. Unlike a query, it may have effects, and check further permissions.</summary>
/// <param name="state">As recent as that of a linearizable read.</param>
/// <remarks>It runs on a worker, one call of a connection at a time. The client may repeat a call.</remarks>
internal delegate Either<RequestOutcome.Rejected, byte[]> PartCall<in TState>(
    TState state, ReadOnlyMemory<byte> request, ClientAccess client);

/// <summary>A function that needs the types of a part.</summary>
internal interface IPartVisitor<out T>
{
    T Visit<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part);
}
