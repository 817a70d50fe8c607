using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Performs the side effects in a transactional <see cref="Outbox{T}"/>. Add it with <c>AddOutbox</c>.</summary>
/// <typeparam name="T">Describes the work, for example an email.</typeparam>
public interface IOutboxHandler<T>
{
    /// <summary>Handles one item. If the call returns, the item is removed. If it throws, it is repeated after a backoff.</summary>
    /// <param name="item">It is handled <b>at least once</b>, so pass its key to the receiver, which must ignore repetitions.</param>
    /// <param name="context">
    /// A receiver that rejects lower fencing tokens than it has seen is safe from a deposed leader. The services of this call can inject
    /// the same object. Only a return counts as progress, so <see cref="WorkContext.ReportProgress"/> has no effect.
    /// </param>
    /// <param name="cancellationToken">
    /// Cancelled when the node loses its lease or stops, and after <see cref="OutboxOptions.HandlerTimeout"/>. A return after the
    /// cancellation does not count as a success: the item is attempted again.
    /// </param>
    /// <remarks>
    /// Called only while the node holds the leader's lease. The handler runs outside the thread pool, so it may block, except after
    /// <c>ConfigureAwait(false)</c>. Each call has a new scope of services. Up to <see cref="OutboxOptions.Concurrency"/> calls run at the
    /// same time. To give up an item that can never succeed, return before the token is cancelled. A call that ignores its token counts
    /// against the limit until it returns, and this node does not attempt that item or its group meanwhile. Until the handler returns, the
    /// commands that it proposes at this node are accepted even if a state or a log is full, or disk space is low. This exemption ends when
    /// the state reaches 1.5 times its limit.
    /// </remarks>
    Task HandleAsync(OutboxItem<T> item, WorkContext context, CancellationToken cancellationToken);
}
