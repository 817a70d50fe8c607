using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The node in this process: publishes its status as observables, and runs work while it is the leader. Thread-safe.</summary>
/// <remarks>
/// <para>
/// Inject it after <c>AddRaft</c>, at any time. Until the host has started the node, its observables and its work wait, and its
/// <see cref="Status"/> is that of a follower without members. If the start fails, they fail with its exception.
/// </para>
/// <para>
/// A new observer gets the current value within <c>Subscribe</c>. Later values arrive outside the node, on a thread of RxRaft, in order and
/// one at a time. An observer may block: it delays only other observers, and only briefly. It then skips to the latest value. In virtual
/// time it gets every value, at the same instant. The last value describes a stopped node. Then a disposal completes the stream, and a halt
/// fails it with the reason. An observer that throws is unsubscribed. A host logs the exception. Otherwise it goes to standard error.
/// </para>
/// </remarks>
public interface IRaftNode
{
    /// <summary>The node's own id.</summary>
    NodeId Id { get; }

    /// <summary>The status after the node's latest step. A stopped node is a follower without a leader. Thread-safe.</summary>
    NodeStatus Status { get; }

    /// <summary>The current <see cref="Status"/> and its changes.</summary>
    /// <remarks>Under load the indexes change with almost every step. In real time, an observer gets them about every 5 ms.</remarks>
    IObservable<NodeStatus> StatusChanges { get; }

    /// <summary>The term in which this node holds the leader lease, or null: the current value and every change.</summary>
    /// <remarks>
    /// §6.4.1. No two nodes hold the lease at the same time, as long as <see cref="ProtocolOptions.ClockDriftBound"/> holds. A term is
    /// checked again just before an observer gets it. A loss is never skipped, and waits neither for the thread pool nor for another
    /// observer. But the node does not wait for the observer either, so it may learn of the loss when another node already leads: use
    /// <see cref="WhileLeader"/> for work that only one node may do. A node with <see cref="ProtocolOptions.LeaderPriority"/> 0 never
    /// holds the lease.
    /// </remarks>
    IObservable<Term?> Lease { get; }

    /// <summary>The leader and term according to this node: the current value and every change.</summary>
    /// <remarks>The node names itself only while it holds its <see cref="Lease"/>, and a loss is delivered in the same way.</remarks>
    IObservable<Leadership> Leadership { get; }

    /// <summary>The node's role (§3.3): the current value and every change. In a network partition, a leader keeps it briefly.</summary>
    IObservable<NodeRole> Role { get; }

    /// <summary>
    /// The cluster configuration that this node uses: the current value and every change. A new configuration is used before it is
    /// committed, and given up if it is never committed (§4.1).
    /// </summary>
    IObservable<ClusterConfiguration> Membership { get; }

    /// <summary>The problems that need an operator, oldest first: the current value and every change. Empty if there are none.</summary>
    IObservable<IReadOnlyList<Alarm>> Alarms { get; }

    /// <summary>Completes when the node has stopped; fails with the reason when the node has halted, or could not start.</summary>
    Task Completion { get; }

    /// <summary>Returns the client of one of the node's state machines: always the same object, which ends with the node.</summary>
    /// <typeparam name="TState">The state of that state machine.</typeparam>
    /// <exception cref="InvalidOperationException">The node has no state machine with this state.</exception>
    IRaftClient<TState> GetClient<TState>();

    /// <summary>
    /// Runs work while this node is the leader, and restarts it in each term and after each failure. Executions never overlap.
    /// </summary>
    /// <param name="work">
    /// Gets a context, whose fencing token is the term, and a cancellation token. A store that remembers the highest fencing token
    /// it has seen, and rejects lower ones, is safe even from work that ignores its cancellation. The work is cancelled before it starts on
    /// another node, as long as <see cref="ProtocolOptions.ClockDriftBound"/> holds, and when this node stops. For fencing tokens after a
    /// loss of all data, see <see cref="ProtocolOptions.MinTerm"/>.
    /// </param>
    /// <param name="progressTimeout">
    /// An execution that reports no progress for this time is cancelled, and counts as failed, even if it has returned. The range is 1 s to
    /// 30 days. Null means no limit.
    /// </param>
    /// <param name="cancellationToken">Cancels the current execution and prevents further ones.</param>
    /// <exception cref="ArgumentException">The work is null, or the timeout is out of range.</exception>
    /// <returns>
    /// Completes when the node is disposed, or <paramref name="cancellationToken"/> is cancelled, and the work has returned. Fails with the
    /// reason when the node halts, so await it. Work that returns is not started again in the same term. Work that throws is logged, and
    /// starts again after 1 s, 2 s, 4 s, 8 s and then every 10 s. If it keeps failing for 30 s, the node raises
    /// <see cref="AlarmKind.LeaderWorkFailing"/>, and stays the leader.
    /// </returns>
    /// <remarks>
    /// The work starts when a quorum has answered the new leader. It is cancelled when the lease from that answer expires (§6.4.1); the
    /// lease counts from the time when the heartbeats were sent. A leader that regains its lease in the same term starts the work again,
    /// with the same term, when the cancelled execution has returned.
    /// If connections to this node are refused, another node may be elected and commit entries while the work still runs. The work of
    /// that node then waits for the end of this lease.
    /// </remarks>
    Task RunWhileLeaderAsync(
        Func<WorkContext, CancellationToken, Task> work, TimeSpan? progressTimeout = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Subscribes to work while this node holds its <see cref="Lease"/>, and forwards its values. Executions never overlap.
    /// </summary>
    /// <typeparam name="T">The values of the work.</typeparam>
    /// <param name="work">
    /// Gets the context with the fencing token (see <see cref="ProtocolOptions.MinTerm"/>), and returns the work. Called outside the node,
    /// for each lease and after each failure.
    /// </param>
    /// <returns>
    /// A cold observable: each subscription runs the work by itself. Values arrive on the thread on which the work emits them. Completes
    /// when the node is disposed. Fails with the reason when the node halts. Work that completes is not started again in the same term.
    /// An error of the work does not reach the observer: it is logged, and the work is subscribed again after a backoff.
    /// Each value counts as progress: see <see cref="WorkContext.ReportProgress"/>.
    /// </returns>
    /// <exception cref="ArgumentNullException">The work is null.</exception>
    /// <remarks>
    /// §6.4.1. The work starts and ends as with <c>RunWhileLeaderAsync</c>. Each value is checked against the lease and the
    /// clock, so forwarding stops before another node can get the lease. A call of the observer that has passed the check continues. The
    /// observer is part of the work: the next execution and a stop of the node wait until it has returned, and the work is unsubscribed.
    /// An election waits for neither.
    /// </remarks>
    IObservable<T> WhileLeader<T>(Func<WorkContext, IObservable<T>> work);
}
