using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A live query: the current value of a query, a view or the state, and then its changes. Cold and thread-safe.</summary>
/// <typeparam name="T">The value.</typeparam>
public interface IRaftObservable<T> : IObservable<T>
{
    /// <summary>Returns the same values, each with the index of the last entry in its state. A higher index means a newer state.</summary>
    IObservable<(LogIndex Index, T Value)> WithIndex();

    /// <summary>
    /// Waits until the subscribers of this object have a value that includes all commands which completed before the call, in any process.
    /// If those commands have not changed the value, the wait ends too, and nothing is emitted.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait, but no subscription.</param>
    /// <exception cref="InvalidOperationException">This object has never had a subscriber.</exception>
    /// <exception cref="RaftRequestException">
    /// <c>RequestTimeout</c> has passed, a subscription fails meanwhile, or the last one has failed before.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The node or client has stopped.</exception>
    /// <remarks>
    /// §6.4. It costs a linearizable read. It waits until <c>OnNext</c> has returned, so do not block on the task there. Behind an
    /// operator with a queue, such as <c>ObserveOn</c>, the value may still be in that queue. The task completes on an observer thread.
    /// A subscriber that leaves, as in <c>Switch</c>, is no longer waited for.
    /// </remarks>
    Task WaitUntilCurrentAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns an observable that waits as <see cref="WaitUntilCurrentAsync"/> does, for each subscription.</summary>
    /// <returns>One item and then the completion, on an observer thread or in virtual time. It fails as that wait does.</returns>
    IObservable<System.Reactive.Unit> WaitUntilCurrent();
}
