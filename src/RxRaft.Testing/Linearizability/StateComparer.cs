using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>Compares states as nodes do: by the data that their state machine selects.</summary>
/// <param name="select">The <see cref="RaftStateMachine{TState}.GetComparedValue"/> of the state machine.</param>
internal sealed class StateComparer<TState>(Func<TState, object?> select) : IEqualityComparer<TState>
{
    // Most state machines select the state itself, whose own equality may be enough, and is faster than a digest.
    public bool Equals(TState? first, TState? second) => (select(first!), select(second!)) switch
    {
        (TState one, TState other) => ValueComparer<TState>.Default.Equals(one, other),
        var (one, other) =>
            ValueDifference.AreDeclaredEqual(first, second) || ValueDigest.Compute(one) == ValueDigest.Compute(other),
    };

    public int GetHashCode(TState state) => select(state) switch
    {
        TState whole => ValueComparer<TState>.Default.GetHashCode(whole),
        var part => ValueDigest.Compute(part).GetHashCode(),
    };
}
