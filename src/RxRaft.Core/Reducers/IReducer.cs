namespace RxRaft;

/// <summary>The immutable state of a pure decision. Like <c>Raft.Step</c>, it gets the time with each input.</summary>
internal interface IReducer<TState, in TInput, TEffect>
{
    /// <summary>When it needs its next tick. An earlier tick does no harm.</summary>
    MonotonicTime Deadline { get; }

    Decision<TState, TEffect> Step(TInput input, MonotonicTime now);
}

/// <summary>The result of a step: the next state, and what must be done, in order.</summary>
internal sealed record Decision<TState, TEffect>(TState State, Seq<TEffect> Effects)
{
    public Decision(TState state, params TEffect[] effects) : this(state, effects.AsSeq()) { }

    public static implicit operator Decision<TState, TEffect>(TState state) => new(state, Seq<TEffect>());

    public Decision<TState, TEffect> With(TEffect effect) => new(State, Effects.Add(effect));

    /// <summary>Applies a further rule to the state, and keeps the effects of both.</summary>
    public Decision<TState, TEffect> Then(Func<TState, Decision<TState, TEffect>> rule)
    {
        var next = rule(State);
        return new(next.State, Effects.ConcatStrict(next.Effects));
    }

    /// <summary>Applies a rule once for each item.</summary>
    public Decision<TState, TEffect> ThenEach<T>(Seq<T> items, Func<TState, T, Decision<TState, TEffect>> rule) =>
        items.Fold(this, (decision, item) => decision.Then(state => rule(state, item)));
}
