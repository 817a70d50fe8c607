namespace RxRaft.Tests;

/// <summary>Has one typed command, which holds a value and changes nothing. For tests of what a node checks at its start.</summary>
internal sealed class ConstantStateMachine<TState, TValue, TResult>(Func<TState> initial)
    : RaftStateMachine<TState>(commandTypes: [typeof(Set)])
{
    public bool IsMutable { get; init; }

    public override TState InitialState => initial();

    public override bool AllowsMutableTypes => IsMutable;

    [RaftCommand("set")]
    private sealed record Set(TValue Value) : ICommand<TState, TResult>
    {
        public (TState, TResult) Apply(TState state, ApplyContext context) => (state, default!);
    }
}
