namespace RxRaft;

/// <summary>A state machine that forwards every member to another one, including those with a default implementation.</summary>
internal abstract class StateMachineWrapper<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> inner)
    : IStateMachine<TState, TCommand, TResult>
{
    public TState InitialState => inner.InitialState;

    public virtual ISerializer<TState> StateSerializer => inner.StateSerializer;

    public virtual ISerializer<TCommand> CommandSerializer => inner.CommandSerializer;

    public virtual ISerializer<TResult> ResultSerializer => inner.ResultSerializer;

    public bool AllowsMutableTypes => inner.AllowsMutableTypes;

    public virtual int MaxFeatureLevel => inner.MaxFeatureLevel;

    public int MinFeatureLevel => inner.MinFeatureLevel;

    public int MinClientFeatureLevel => inner.MinClientFeatureLevel;

    public virtual (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context) =>
        inner.Apply(state, command, context);

    public virtual int GetFeatureLevel(TCommand command) => inner.GetFeatureLevel(command);

    public bool FreesMemory(TCommand command) => inner.FreesMemory(command);

    public virtual TState UpgradeState(TState state, int featureLevel) => inner.UpgradeState(state, featureLevel);

    public virtual TState ApplyRestore(TState state, bool isClone, ApplyContext context) => inner.ApplyRestore(state, isClone, context);

    public virtual Option<Timer<TCommand>> GetNextTimer(TState state) => inner.GetNextTimer(state);

    public virtual object? GetComparedValue(TState state) => inner.GetComparedValue(state);
}
