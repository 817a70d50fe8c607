using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>A state machine that forwards every member to another one. Checks and simulated faults override some of them.</summary>
internal abstract class StateMachineWrapper<TState> : RaftStateMachine<TState>
{
    private readonly RaftStateMachine<TState> inner;

    protected StateMachineWrapper(RaftStateMachine<TState> inner) : base(inner) => this.inner = inner;

    internal sealed override RaftStateMachine<TState> Unwrapped => inner.Unwrapped;

    public sealed override string Name => inner.Name;

    public sealed override IEnumerable<RaftQuery> Queries => inner.Queries;

    public sealed override TState InitialState => inner.InitialState;

    internal override ISerializer<TState> StateSerializer => inner.StateSerializer;

    internal override ISerializer<ICommand<TState>> CommandSerializer => inner.CommandSerializer;

    internal override ISerializer<RaftResult> ResultSerializer => inner.ResultSerializer;

    internal sealed override StateMachineContract Contract => inner.Contract;

    internal sealed override IEnumerable<RecordedContract> GetContracts() => inner.GetContracts().Any() ? base.GetContracts() : [];

    public sealed override bool AllowsMutableTypes => inner.AllowsMutableTypes;

    public override int MaxFeatureLevel => inner.MaxFeatureLevel;

    public sealed override int MinFeatureLevel => inner.MinFeatureLevel;

    public sealed override int MinClientFeatureLevel => inner.MinClientFeatureLevel;

    internal override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context) =>
        inner.Apply(state, command, context);

    public sealed override (TState State, TResult Result) Apply<TResult>(
        TState state, ICommand<TState, TResult> command, ApplyContext context)
    {
        var (next, result) = Apply(state, (ICommand<TState>)command, context);
        return (next, result.Unwrap<TResult>());
    }

    internal override CommandLevels GetLevels(ICommand<TState> command, ReadOnlySpan<byte> bytes) => inner.GetLevels(command, bytes);

    public sealed override bool FreesMemory(ICommand<TState> command) => inner.FreesMemory(command);

    public override TState UpgradeState(TState state, int featureLevel) => inner.UpgradeState(state, featureLevel);

    public override TState ApplyRestore(TState state, bool isClone, ApplyContext context) =>
        ((IStateMachine<TState>)inner).ApplyRestore(state, isClone, context);

    public override RaftTimer<TState>? GetNextTimer(TState state) => inner.GetNextTimer(state);

    public override object? GetComparedValue(TState state) => inner.GetComparedValue(state);

    protected sealed override ISerializer<T>? CreateSerializer<T>() => ((ISerializerSource)inner).CreateSerializer<T>();
}
