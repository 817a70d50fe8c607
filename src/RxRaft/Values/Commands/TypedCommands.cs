using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>What nodes and clients share to give each command its own type of result.</summary>
internal static class TypedCommands
{
    /// <summary>Returns whether these are the types of a <see cref="JsonStateMachine{TState}"/>.</summary>
    public static bool AreUsedBy<TState, TCommand, TResult>() =>
        typeof(TCommand) == typeof(ICommand<TState>) && typeof(TResult) == typeof(RaftResult);

    /// <summary>Casts a state machine for whose types <see cref="AreUsedBy"/> is true.</summary>
    public static IStateMachine<TState, ICommand<TState>, RaftResult> AsTyped<TState, TCommand, TResult>(
        this IStateMachine<TState, TCommand, TResult> machine) => (IStateMachine<TState, ICommand<TState>, RaftResult>)machine;

    /// <inheritdoc cref="RaftResult.Unwrap{TResult}(Type)"/>
    public static TResult GetResult<TResult>(Type command, RaftResult result) => result.Unwrap<TResult>(command);

    public static async IAsyncEnumerable<TResult> Unwrap<TResult>(
        IAsyncEnumerable<RaftResult> results, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var result in results.WithCancellation(cancellationToken).ConfigureAwait(false))
            yield return result.Unwrap<TResult>();
    }
}
