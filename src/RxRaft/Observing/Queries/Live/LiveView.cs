using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>One observer at a node, with a subscription for each query and argument of its view.</summary>
internal sealed class LiveView
{
    private readonly IObserver<ViewUpdate<QueryValue>> observer;
    private ViewUpdate<QueryValue>? collected;
    private bool hasValue, hasEnded, isSyncing;

    /// <param name="observer">Must be thread-safe and quick, and must not throw. It may get a result twice.</param>
    public LiveView(QuerySubscription[] subscriptions, IObserver<ViewUpdate<QueryValue>> observer)
    {
        (Subscriptions, this.observer) = (subscriptions, observer);
        foreach (var subscription in subscriptions) subscription.View = this;
    }

    public QuerySubscription[] Subscriptions { get; }

    /// <summary>The limit of a remote observer's connection.</summary>
    public int MaxFrameBytes { get; init; } = int.MaxValue;

    /// <summary>Its first state must not be older.</summary>
    public LogIndex FirstIndex { get; set; }

    /// <summary>Keeps a result for the next <see cref="Publish"/>. Only one thread at a time calls these two.</summary>
    public void Collect(int position, QueryValue value) => (collected ??= new()).Results[position] = value;

    /// <summary>Passes the collected results on, unless a query has yet to deliver its first one.</summary>
    public void Publish(LogIndex index)
    {
        var update = collected ?? new();
        hasValue |= update.Results.Count == Subscriptions.Length;
        if (!hasValue) return;

        collected = null;
        update.Index = index;
        Send(update);
    }

    /// <returns>False if one is under way.</returns>
    public bool TryBeginSync() => !Interlocked.Exchange(ref isSyncing, true);

    public void ConfirmSync()
    {
        Volatile.Write(ref isSyncing, false);
        Send(new() { IsSynced = true });
    }

    /// <summary>Ends the view with the error, or with a completion if it is null. For any thread; only the first call counts.</summary>
    public void End(Exception? error)
    {
        if (Interlocked.Exchange(ref hasEnded, true)) return;

        observer.OnEnded(error);
    }

    /// <remarks>The result of a query that has failed is old, and must not appear beside newer ones.</remarks>
    private void Send(ViewUpdate<QueryValue> update)
    {
        if (!Volatile.Read(ref hasEnded)) observer.OnNext(update);
    }
}

/// <summary>One query and argument of a <see cref="LiveView"/>.</summary>
internal sealed class QuerySubscription(RaftQuery query, ReadOnlyMemory<byte> argument, int position = 0)
{
    public RaftQuery Query => query;

    public Fingerprint Argument { get; } = new(argument.ToArray());

    public int Position => position;

    /// <summary>Whether a remote client wants only the changes of a result that is a table.</summary>
    public bool TakesRows { get; init; }

    public LiveView View { get; set; } = null!;

    /// <summary>Where its results wait for the next round. Null if it is alone in its view, and needs no rounds.</summary>
    public Dictionary<QuerySubscription, QueryValue>? Buffer { get; set; }

    /// <summary>Takes the next result, on the thread of its query.</summary>
    public void Publish(QueryValue value)
    {
        if (Buffer is not null)
        {
            Buffer[this] = value;
            return;
        }

        View.Collect(position, value);
        View.Publish(value.Index);
    }
}
