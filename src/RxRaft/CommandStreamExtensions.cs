using System.Collections.Generic;

namespace RxRaft;

/// <summary>Passes streams of commands to a node, which applies them in their order.</summary>
public static class CommandStreamExtensions
{
    internal const int DefaultBufferSize = 65_536;

    /// <summary>
    /// Proposes commands without waiting for each result. They are applied in the order given, each once, through retries, overload and
    /// changes of the leader. Commands of other callers may be applied between them.
    /// </summary>
    /// <param name="commands">The commands, in their order. Each subscription to the results subscribes to them, and proposes them.</param>
    /// <param name="node">Any node. Results arrive where code after <c>await node.ProposeAsync</c> runs, or within <c>OnNext</c>.</param>
    /// <param name="bufferSize">The number of commands that may wait to be sent, above 0.</param>
    /// <returns>
    /// One result for each command, in the same order, one at a time. After the last one it ends as <paramref name="commands"/> ended.
    /// It fails with a <see cref="CommandStreamException"/>, which says which commands were applied, if the state machine throws for a
    /// command, a command is null, cannot be serialized or is rejected, the next result does not come within the request timeout, a
    /// result is lost, the stream's session expires while a command is retried, or the node or client stops, also by disposal.
    /// </returns>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="bufferSize"/> is not above 0.</exception>
    /// <remarks>
    /// <para>
    /// No matter how the stream ends, even by unsubscribing, the applied commands are its first ones, without a gap. Up to 2,048 commands
    /// (1,024 at a remote client) or 4 MiB are in flight at a time. When the buffer is full too, <paramref name="commands"/> is blocked
    /// in <c>OnNext</c> until there is room. Where it cannot wait, the stream fails after the commands that it has accepted: in virtual
    /// time, in a browser, with <see cref="RaftNodeOptions.AllowSynchronousContinuations"/>, within the observer of the results, and after
    /// a minute without a result.
    /// </para>
    /// <para>
    /// §6.3. The stream has a session of its own, in which the cluster applies a command only after the one before it. If the session
    /// expires while the stream is idle, the stream continues in a new one, unless the cluster was restored.
    /// </para>
    /// </remarks>
    public static IObservable<TResult> ProposeTo<TState, TCommand, TResult>(
        this IObservable<TCommand> commands, RaftNode<TState, TCommand, TResult> node, int bufferSize = DefaultBufferSize)
    {
        ArgumentNullException.ThrowIfNull(node);

        // With synchronous continuations the source may run on the thread that applies commands, which would wait for itself.
        var canBlock = node.Runtime.Threads is ThreadPolicy { AllowSynchronousContinuations: false };
        return node.Streams.Propose(
            commands, bufferSize, canBlock, failure => node.Runtime.Observers.ReportFailure(nameof(ProposeTo), failure));
    }

    /// <summary>
    /// Proposes commands without waiting for each result. They are applied in the order given, each once, through retries, overload and
    /// changes of the leader. Commands of other callers may be applied between them.
    /// </summary>
    /// <param name="commands">The commands, in their order. Each enumeration of the results enumerates them, and proposes them.</param>
    /// <param name="node">Any node.</param>
    /// <returns>
    /// One result for each command, in the same order. After the last one it ends as <paramref name="commands"/> ended. It throws a
    /// <see cref="CommandStreamException"/> in the same cases as the overload for observables, and an
    /// <see cref="OperationCanceledException"/> if it is cancelled.
    /// </returns>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    /// <remarks>
    /// No matter how the stream ends, the applied commands are its first ones, without a gap. It reads at most 2,048 commands (1,024 at a
    /// remote client) or 4 MiB ahead of the results, and only while the next result is awaited. A source that blocks its thread delays the
    /// results.
    /// </remarks>
    public static IAsyncEnumerable<TResult> ProposeTo<TState, TCommand, TResult>(
        this IAsyncEnumerable<TCommand> commands, RaftNode<TState, TCommand, TResult> node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return node.Streams.Propose(commands);
    }
}
