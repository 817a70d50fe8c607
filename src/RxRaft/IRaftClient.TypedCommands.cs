using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Proposes commands that each have their own type of result, reads the state and observes it. Thread-safe.</summary>
/// <typeparam name="TState">The state of a <see cref="JsonStateMachine{TState}"/>.</typeparam>
/// <remarks>
/// Inject it after <c>AddRaft</c>, <c>AddRaftClient</c> or <c>AddPart</c>. A command that is known only as an
/// <see cref="ICommand{TState}"/> goes to the inherited methods, which return a <see cref="RaftResult"/>.
/// </remarks>
public interface IRaftClient<TState> : IRaftClient<TState, ICommand<TState>, RaftResult>
{
    /// <inheritdoc cref="IRaftClient{S, C, R}.ProposeAsync(C, CancellationToken)"/>
    Task<TResult> ProposeAsync<TResult>(ICommand<TState, TResult> command, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="IRaftClient{S, C, R}.ProposeAsync(C, string, CancellationToken)"/>
    /// <exception cref="ArgumentException">The key is invalid, or was used for another type of command. Nothing was applied.</exception>
    Task<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, string idempotencyKey, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="IRaftClient{S, C, R}.Propose(C)"/>
    IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command);

    /// <inheritdoc cref="IRaftClient{S, C, R}.Propose(C, string)"/>
    IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command, string idempotencyKey);

    /// <inheritdoc cref="IRaftClient{S, C, R}.ProposeInOrder"/>
    IAsyncEnumerable<TResult> ProposeInOrder<TResult>(IAsyncEnumerable<ICommand<TState, TResult>> commands);

    /// <inheritdoc cref="IRaftClient{S, C, R}.ProposeResumable"/>
    IAsyncEnumerable<TResult> ProposeResumable<TResult>(string name, Func<long, IAsyncEnumerable<ICommand<TState, TResult>>> getRemaining);
}
