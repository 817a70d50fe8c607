using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A running node whose commands each have their own type of result.</summary>
/// <typeparam name="TState">The state of a <see cref="JsonStateMachine{TState}"/>.</typeparam>
public sealed class RaftNode<TState> : RaftNode<TState, ICommand<TState>, RaftResult>, IRaftClient<TState>
{
    internal RaftNode(NodeStateMachines machines, string part, IStateMachine<TState, ICommand<TState>, RaftResult> stateMachine)
        : base(machines, part, stateMachine) { }

    /// <inheritdoc/>
    public Task<TResult> ProposeAsync<TResult>(ICommand<TState, TResult> command, CancellationToken cancellationToken = default) =>
        StartProposal(command, key: null, TypedCommands.GetResult<TResult>, onTimeout: null, cancellationToken);

    /// <inheritdoc/>
    public Task<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, string idempotencyKey, CancellationToken cancellationToken = default)
    {
        CommandKey.ThrowIfInvalid(idempotencyKey);
        return StartProposal(command, idempotencyKey, TypedCommands.GetResult<TResult>, onTimeout: null, cancellationToken);
    }

    /// <inheritdoc/>
    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command) =>
        CreateProposal(command, key: null, TypedCommands.GetResult<TResult>);

    /// <inheritdoc/>
    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command, string idempotencyKey)
    {
        CommandKey.ThrowIfInvalid(idempotencyKey);
        return CreateProposal(command, idempotencyKey, TypedCommands.GetResult<TResult>);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<TResult> ProposeInOrder<TResult>(IAsyncEnumerable<ICommand<TState, TResult>> commands) =>
        TypedCommands.Unwrap<TResult>(base.ProposeInOrder(commands));

    /// <inheritdoc/>
    public IAsyncEnumerable<TResult> ProposeResumable<TResult>(
        string name, Func<long, IAsyncEnumerable<ICommand<TState, TResult>>> getRemaining) =>
        TypedCommands.Unwrap<TResult>(base.ProposeResumable(name, getRemaining));
}
