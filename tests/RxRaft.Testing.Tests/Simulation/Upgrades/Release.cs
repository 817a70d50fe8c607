using System.Text.Json;

namespace RxRaft.Tests;

/// <summary>One release of a program that counts. Each command adds to the count, and its result contains the new count.</summary>
internal interface IRelease
{
    int MaxFeatureLevel { get; }

    void InstallOn(SimulatedCluster cluster, NodeId node);

    /// <summary>Proposes a command of this release, and returns the count in its result. The number selects the command.</summary>
    long Propose(SimulatedCluster cluster, NodeId node, int number, string? key);

    long ReadCount(SimulatedCluster cluster, NodeId node);
}

/// <summary>A state or a result with a count. A method, so that JSON does not see it.</summary>
internal interface ICounted
{
    long GetCount();
}

/// <param name="initial">The initial state.</param>
/// <param name="commands">The commands that this release sends.</param>
/// <param name="apply">Gets a state, a command and the feature level.</param>
/// <param name="json">By default the default options.</param>
internal sealed class Release<TState, TCommand, TResult>(
    TState initial, TCommand[] commands, Func<TState, TCommand, int, (TState, TResult)> apply, JsonSerializerOptions? json = null)
    : PlainStateMachine<TState, TCommand, TResult>(json), IRelease
    where TState : notnull
    where TResult : notnull
{
    public (int Min, int Max) Levels { get; init; } = (1, 1);

    public Func<TCommand, bool> NeedsLevel2 { get; init; } = _ => false;

    public Func<TState, TState> Upgrade { get; init; } = state => state;

    /// <summary>Reads the count of a state or a result.</summary>
    public Func<object, long> GetCount { get; init; } = value => ((ICounted)value).GetCount();

    /// <summary>Null for JSON. The types of other formats are mutable.</summary>
    public (ISerializer<TState> States, ISerializer<TCommand> Commands, ISerializer<TResult> Results)? Format { get; init; }

    public override ISerializer<TState>? StateFormat => Format?.States;

    public override ISerializer<TCommand> CommandFormat => Format?.Commands ?? base.CommandFormat;

    public override ISerializer<TResult> ResultFormat => Format?.Results ?? base.ResultFormat;

    public override bool AllowsMutableTypes => Format is not null;

    public override TState InitialState => initial;

    public override int MinFeatureLevel => Levels.Min;

    public override int MaxFeatureLevel => Levels.Max;

    public override int GetFeatureLevel(TCommand command) => NeedsLevel2(command) ? 2 : 1;

    public override TState UpgradeState(TState state, int featureLevel) => Upgrade(state);

    public override (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context) =>
        apply(state, command, context.FeatureLevel);

    public void InstallOn(SimulatedCluster cluster, NodeId node) => cluster.SetStateMachine(node, this);

    public long Propose(SimulatedCluster cluster, NodeId node, int number, string? key)
    {
        var (target, command) = (cluster.GetPlainNode<TState, TCommand, TResult>(node), commands[number % commands.Length]);
        var request = key is null ? target.ProposeAsync(command) : target.ProposeAsync(command, key);
        return GetCount(cluster.Await(request));
    }

    public long ReadCount(SimulatedCluster cluster, NodeId node) =>
        cluster.Await(cluster.GetPlainNode<TState, TCommand, TResult>(node).ReadAsync(state => GetCount(state)));
}
