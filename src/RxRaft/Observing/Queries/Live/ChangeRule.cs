using System.Collections.Generic;

namespace RxRaft;

/// <summary>One call of <c>ChangedBy</c>. The rules of a query share one index, where a collision only causes an evaluation.</summary>
internal closed record ChangeRule
{
    private static readonly object KeyOfAll = new();

    /// <summary>Returns the key of an argument of the query.</summary>
    public Func<object?, object?> GetKey { get; init; } = static argument => argument;

    public static ChangeRule ForCommands<TCommand, TResult, TKey>(Func<TCommand, TResult, IEnumerable<TKey>> getKeys) =>
        new OfCommands(typeof(TCommand), typeof(TResult), (command, result) =>
        {
            if (command is not TCommand own) return [];

            var value = ((RaftResult)result!).Value;
            return value is TResult || (value is null && default(TResult) is null) ? ChangeKey.From(getKeys(own, (TResult)value!)) : [];
        });

    public static ChangeRule ForStates<TState, TKey>(Func<TState, TState, IEnumerable<TKey>> getKeys) =>
        new OfStates((before, after) => ChangeKey.From(getKeys((TState)before!, (TState)after!)));

    public static ChangeRule ForAllArguments<TCommand>() =>
        ForCommands<TCommand, object?, object>((_, _) => [KeyOfAll]) with { GetKey = _ => KeyOfAll };

    public sealed record OfCommands(Type CommandType, Type ResultType, Func<object?, object?, IEnumerable<ChangeKey>> GetKeys) : ChangeRule;

    /// <param name="GetKeys">Gets an earlier and a later state.</param>
    public sealed record OfStates(Func<object?, object?, IEnumerable<ChangeKey>> GetKeys) : ChangeRule;
}
