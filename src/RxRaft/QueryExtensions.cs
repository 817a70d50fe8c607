using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Short forms for a query with its argument, and for two to four views. For more, use <see cref="RaftView"/>.</summary>
public static class QueryExtensions
{
    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.Observe"/>
    public static IRaftObservable<T> Observe<TState, TCommand, TResult, TArgument, T>(
        this IRaftClient<TState, TCommand, TResult> client, RaftQuery<TState, TArgument, T> query, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(query);
        return client.Observe(query.For(argument));
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.Observe"/>
    public static IRaftObservable<(T1, T2)> Observe<TState, TCommand, TResult, T1, T2>(
        this IRaftClient<TState, TCommand, TResult> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Observe(RaftView.Combine(first, second));
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.Observe"/>
    public static IRaftObservable<(T1, T2, T3)> Observe<TState, TCommand, TResult, T1, T2, T3>(
        this IRaftClient<TState, TCommand, TResult> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Observe(RaftView.Combine(first, second, third));
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.Observe"/>
    public static IRaftObservable<(T1, T2, T3, T4)> Observe<TState, TCommand, TResult, T1, T2, T3, T4>(
        this IRaftClient<TState, TCommand, TResult> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third, IRaftView<TState, T4> fourth)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Observe(RaftView.Combine(first, second, third, fourth));
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.Read"/>
    public static IObservable<T> Read<TState, TCommand, TResult, TArgument, T>(
        this IRaftClient<TState, TCommand, TResult> client, RaftQuery<TState, TArgument, T> query, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(query);
        return client.Read(query.For(argument));
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.Read"/>
    public static IObservable<(T1, T2)> Read<TState, TCommand, TResult, T1, T2>(
        this IRaftClient<TState, TCommand, TResult> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Read(RaftView.Combine(first, second));
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.Read"/>
    public static IObservable<(T1, T2, T3)> Read<TState, TCommand, TResult, T1, T2, T3>(
        this IRaftClient<TState, TCommand, TResult> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Read(RaftView.Combine(first, second, third));
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.Read"/>
    public static IObservable<(T1, T2, T3, T4)> Read<TState, TCommand, TResult, T1, T2, T3, T4>(
        this IRaftClient<TState, TCommand, TResult> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third, IRaftView<TState, T4> fourth)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Read(RaftView.Combine(first, second, third, fourth));
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.ReadAsync"/>
    public static Task<T> ReadAsync<TState, TCommand, TResult, TArgument, T>(
        this IRaftClient<TState, TCommand, TResult> client, RaftQuery<TState, TArgument, T> query, TArgument argument,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(query);
        return client.ReadAsync(query.For(argument), cancellationToken);
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.ReadAsync"/>
    public static Task<(T1, T2)> ReadAsync<TState, TCommand, TResult, T1, T2>(
        this IRaftClient<TState, TCommand, TResult> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.ReadAsync(RaftView.Combine(first, second), cancellationToken);
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.ReadAsync"/>
    public static Task<(T1, T2, T3)> ReadAsync<TState, TCommand, TResult, T1, T2, T3>(
        this IRaftClient<TState, TCommand, TResult> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.ReadAsync(RaftView.Combine(first, second, third), cancellationToken);
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.ReadAsync"/>
    public static Task<(T1, T2, T3, T4)> ReadAsync<TState, TCommand, TResult, T1, T2, T3, T4>(
        this IRaftClient<TState, TCommand, TResult> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third, IRaftView<TState, T4> fourth, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.ReadAsync(RaftView.Combine(first, second, third, fourth), cancellationToken);
    }

    /// <inheritdoc cref="IRaftClient{TState, TCommand, TResult}.ReadStaleAsync"/>
    public static Task<(LogIndex Index, T Result)> ReadStaleAsync<TState, TCommand, TResult, TArgument, T>(
        this IRaftClient<TState, TCommand, TResult> client, RaftQuery<TState, TArgument, T> query, TArgument argument,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(query);
        return client.ReadStaleAsync(query.For(argument), cancellationToken);
    }
}
