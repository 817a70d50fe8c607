using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Short forms for two to four views, whose values come from one state. For more, use <see cref="RaftView"/>.</summary>
public static class QueryExtensions
{
    /// <inheritdoc cref="IRaftClient{TState}.Observe"/>
    public static IRaftObservable<(T1, T2)> Observe<TState, T1, T2>(
        this IRaftClient<TState> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Observe(RaftView.Combine(first, second));
    }

    /// <inheritdoc cref="IRaftClient{TState}.Observe"/>
    public static IRaftObservable<(T1, T2, T3)> Observe<TState, T1, T2, T3>(
        this IRaftClient<TState> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second, IRaftView<TState, T3> third)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Observe(RaftView.Combine(first, second, third));
    }

    /// <inheritdoc cref="IRaftClient{TState}.Observe"/>
    public static IRaftObservable<(T1, T2, T3, T4)> Observe<TState, T1, T2, T3, T4>(
        this IRaftClient<TState> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third, IRaftView<TState, T4> fourth)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Observe(RaftView.Combine(first, second, third, fourth));
    }

    /// <inheritdoc cref="IRaftClient{TState}.Read"/>
    public static IObservable<(T1, T2)> Read<TState, T1, T2>(
        this IRaftClient<TState> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Read(RaftView.Combine(first, second));
    }

    /// <inheritdoc cref="IRaftClient{TState}.Read"/>
    public static IObservable<(T1, T2, T3)> Read<TState, T1, T2, T3>(
        this IRaftClient<TState> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second, IRaftView<TState, T3> third)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Read(RaftView.Combine(first, second, third));
    }

    /// <inheritdoc cref="IRaftClient{TState}.Read"/>
    public static IObservable<(T1, T2, T3, T4)> Read<TState, T1, T2, T3, T4>(
        this IRaftClient<TState> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third, IRaftView<TState, T4> fourth)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Read(RaftView.Combine(first, second, third, fourth));
    }

    /// <inheritdoc cref="IRaftClient{TState}.ReadAsync"/>
    public static Task<(T1, T2)> ReadAsync<TState, T1, T2>(
        this IRaftClient<TState> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.ReadAsync(RaftView.Combine(first, second), cancellationToken);
    }

    /// <inheritdoc cref="IRaftClient{TState}.ReadAsync"/>
    public static Task<(T1, T2, T3)> ReadAsync<TState, T1, T2, T3>(
        this IRaftClient<TState> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.ReadAsync(RaftView.Combine(first, second, third), cancellationToken);
    }

    /// <inheritdoc cref="IRaftClient{TState}.ReadAsync"/>
    public static Task<(T1, T2, T3, T4)> ReadAsync<TState, T1, T2, T3, T4>(
        this IRaftClient<TState> client, IRaftView<TState, T1> first, IRaftView<TState, T2> second,
        IRaftView<TState, T3> third, IRaftView<TState, T4> fourth, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.ReadAsync(RaftView.Combine(first, second, third, fourth), cancellationToken);
    }
}
