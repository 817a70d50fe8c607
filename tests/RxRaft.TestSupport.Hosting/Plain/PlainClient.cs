using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Protocol;

namespace RxRaft.TestSupport;

/// <summary>Wraps the values that a test proposes to a <see cref="PlainStateMachine{TState, TCommand, TResult}"/>.</summary>
public class PlainClient<TState, TCommand, TResult>(IRaftClient<TState> client)
{
    /// <summary>The real client, for all members that have nothing to wrap.</summary>
    public IRaftClient<TState> Client => client;

    public IRaftObservable<TState> States => client.States;

    public Task<TResult> ProposeAsync(TCommand command, CancellationToken cancellationToken = default) =>
        client.ProposeAsync(Wrap(command), cancellationToken);

    public Task<TResult> ProposeAsync(TCommand command, string idempotencyKey, CancellationToken cancellationToken = default) =>
        client.ProposeAsync(Wrap(command), idempotencyKey, cancellationToken);

    public IObservable<TResult> Propose(TCommand command) => client.Propose(Wrap(command));

    public IObservable<TResult> Propose(TCommand command, string idempotencyKey) => client.Propose(Wrap(command), idempotencyKey);

    public IAsyncEnumerable<TResult> ProposeInOrder(IAsyncEnumerable<TCommand> commands) => client.ProposeInOrder(Wrap(commands));

    public IObservable<TResult> ProposeInOrder(
        IObservable<TCommand> commands, int bufferSize = CommandStreamExtensions.DefaultBufferSize) =>
        client.ProposeInOrder(Wrap(commands), bufferSize);

    public IAsyncEnumerable<TResult> ProposeResumable(string name, Func<long, IAsyncEnumerable<TCommand>> getRemaining) =>
        client.ProposeResumable(name, count => Wrap(getRemaining(count)));

    public IObservable<TResult> ProposeResumable(
        string name, Func<long, IObservable<TCommand>> getRemaining, int bufferSize = CommandStreamExtensions.DefaultBufferSize) =>
        client.ProposeResumable(name, count => Wrap(getRemaining(count)), bufferSize);

    public Task<TState> ReadStateAsync(CancellationToken cancellationToken = default) => client.ReadStateAsync(cancellationToken);

    public Task<T> ReadAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default) =>
        client.ReadAsync(view, cancellationToken);

    public IRaftObservable<T> Observe<T>(IRaftView<TState, T> view) => client.Observe(view);

    public IObservable<FeedItem<TState>> ObserveFeed(FeedPosition? after = null, bool allowReset = true) =>
        client.ObserveFeed(after, allowReset);

    // A null stays a null, so that the real client refuses it.
    protected static ICommand<TState, TResult> Wrap(TCommand command) =>
        command is null ? null! : new Plain<TState, TCommand, TResult>(command);

    private static IAsyncEnumerable<ICommand<TState, TResult>> Wrap(IAsyncEnumerable<TCommand> commands) => commands?.Select(Wrap)!;

    private static IObservable<ICommand<TState, TResult>> Wrap(IObservable<TCommand> commands) => commands?.Select(Wrap)!;
}

/// <summary>A node together with the client of its <see cref="PlainStateMachine{TState, TCommand, TResult}"/>.</summary>
public sealed class PlainNode<TState, TCommand, TResult>(RaftNode node)
    : PlainClient<TState, TCommand, TResult>(node.GetClient<TState>()), IAsyncDisposable
{
    public RaftNode Node => node;

    public NodeId Id => node.Id;

    public NodeStatus Status => node.Status;

    /// <summary>The state after the entry applied last; the initial state at index 0.</summary>
    public (LogIndex Index, TState State) LatestState => node.Machines.Get<TState>().LatestState;

    /// <summary>Reads linearizably, on the thread that applies commands.</summary>
    public Task<T> ReadAsync<T>(Func<TState, T> read, CancellationToken cancellationToken = default) =>
        node.Machines.Get<TState>().ReadAsync(read, cancellationToken);

    /// <summary>Makes one attempt.</summary>
    public async Task<RequestOutcome<TResult>> TryProposeAsync(TCommand command, CancellationToken cancellationToken = default) =>
        (await node.Machines.Get<TState>().Client.TryProposeAsync(Wrap(command), cancellationToken).ContinueInline())
        .Map(result => result.Unwrap<TResult>());

    // A cluster wraps its node again for each access.
    public static bool operator ==(PlainNode<TState, TCommand, TResult>? left, PlainNode<TState, TCommand, TResult>? right) =>
        Equals(left, right);

    public static bool operator !=(PlainNode<TState, TCommand, TResult>? left, PlainNode<TState, TCommand, TResult>? right) =>
        !Equals(left, right);

    public override bool Equals(object? obj) => (obj as PlainNode<TState, TCommand, TResult>)?.Node == node;

    public override int GetHashCode() => node.GetHashCode();

    public ValueTask DisposeAsync() => node.DisposeAsync();
}
