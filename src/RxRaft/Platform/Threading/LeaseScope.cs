using System.Threading;

namespace RxRaft;

/// <summary>Makes the commands of an async flow depend on a lease, until it is disposed. Thread-safe.</summary>
/// <remarks>
/// A task that has inherited the scope and outlives it, such as the consumer of a channel, no longer belongs to the work. A call that has
/// begun within the scope keeps its lease in all attempts.
/// </remarks>
internal sealed class LeaseScope : IDisposable
{
    private static readonly AsyncLocal<LeaseScope?> Ambient = new();

    private volatile HeldLease? lease;
    private LeaseScope? outer;

    /// <param name="lease">With null, the flow depends on no lease.</param>
    public LeaseScope(HeldLease? lease)
    {
        (this.lease, outer) = (lease, Current);
        Ambient.Value = this;
    }

    /// <summary>That of the calling code; null if it has no scope, or that has ended.</summary>
    public static HeldLease? CurrentLease => Ambient.Value?.lease;

    private static LeaseScope? Current => Ambient.Value is { lease: not null } scope ? scope : null;

    /// <summary>Returns the leases of the calling code and of its token; null if there are none.</summary>
    public static HeldLease[]? FindLeases(CancellationToken cancellationToken) =>
        LeaseTokenSource.AddLeases(CurrentLease?.Alone, cancellationToken);

    /// <summary>Creates a service without the lease of the calling code.</summary>
    /// <remarks>Its dependencies may be shared, and start a consumer or a stream for other callers when they are first resolved.</remarks>
    public static T CreateOutside<T>(Func<T> create)
    {
        using (new LeaseScope(lease: null)) return create();
    }

    /// <summary>Returns an observer that runs within the current scope. The threads that deliver values do not carry it.</summary>
    public static IObserver<T> Bind<T>(IObserver<T> observer) => Current is { } scope ? new BoundObserver<T>(scope, observer) : observer;

    /// <summary>Returns an action that runs within the current scope, also from a queue that does not carry it.</summary>
    public static Action Bind(Action action) => Current is { } scope ? () => scope.Run(static inner => inner(), action) : action;

    public void Dispose()
    {
        lease = null;
        if (Ambient.Value == this) Ambient.Value = outer;
        outer = null;
    }

    private void Run<TArgument>(Action<TArgument> action, TArgument argument)
    {
        var previous = Ambient.Value;
        Ambient.Value = this;
        try
        {
            action(argument);
        }
        finally
        {
            Ambient.Value = previous;
        }
    }

    private sealed class BoundObserver<T>(LeaseScope scope, IObserver<T> observer) : IObserver<T>
    {
        private readonly Action<T> onNext = observer.OnNext;

        public void OnNext(T value) => scope.Run(onNext, value);

        public void OnError(Exception error) => scope.Run(observer.OnError, error);

        public void OnCompleted() => scope.Run(static inner => inner.OnCompleted(), observer);
    }
}
