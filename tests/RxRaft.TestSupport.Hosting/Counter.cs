namespace RxRaft.TestSupport;

/// <summary>Adds each command to its state, and returns the sum.</summary>
public sealed class Counter : PlainStateMachine<int, int, int>
{
    public override int InitialState => 0;

    public override (int State, int Result) Apply(int state, int command, ApplyContext context) => (state + command, state + command);
}
