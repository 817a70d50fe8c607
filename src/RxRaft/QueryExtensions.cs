using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Runs queries that have no argument.</summary>
public static class QueryExtensions
{
    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.ReadAsync"/>
    public static Task<T> ReadAsync<TState, TCommand, TResult, T>(
        this IRaftClient<TState, TCommand, TResult> client, RaftQuery<TState, T> query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.ReadAsync(query, Unit.Default, cancellationToken);
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.ReadStaleAsync"/>
    public static Task<(LogIndex Index, T Result)> ReadStaleAsync<TState, TCommand, TResult, T>(
        this IRaftClient<TState, TCommand, TResult> client, RaftQuery<TState, T> query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.ReadStaleAsync(query, Unit.Default, cancellationToken);
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.Observe"/>
    public static IObservable<(LogIndex Index, T Result)> Observe<TState, TCommand, TResult, T>(
        this IRaftClient<TState, TCommand, TResult> client, RaftQuery<TState, T> query)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Observe(query, Unit.Default);
    }
}
