using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Proposes commands to a replicated state machine, reads its state and observes it. Thread-safe.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <remarks>
/// <para>
/// §6. It is the same at a node and at a remote client, so a service is written once. Inject it after <c>AddStateMachine</c>, or call
/// <c>GetClient</c>. At a host's node, the first command or read starts the node, and live queries and change feeds wait for the start.
/// </para>
/// <para>
/// The arguments and results of queries are always serialized. A node that serves clients accepts only the
/// <see cref="RaftStateMachine.Queries"/>, also from its own process. For a remote client, each answer must fit into a frame (one network
/// message), which is at most 4 MiB by default.
/// </para>
/// </remarks>
public interface IRaftClient<TState>
{
    /// <summary>Observes the latest state, with the rules of <see cref="Observe"/>. An equal state may be repeated.</summary>
    /// <remarks>It is always the same object, so its <c>WaitUntilCurrentAsync</c> waits for all its subscribers.</remarks>
    IRaftObservable<TState> States { get; }

    /// <summary>The active feature level of the state machine, as far as this process knows. At least 1.</summary>
    /// <exception cref="NotSupportedException">A class of the application implements this interface, but not this property.</exception>
    /// <remarks>
    /// <para>
    /// Check it before you send anything that a level adds: <c>new Reserve(client.FeatureLevel &gt;= 2 ? channel : null)</c>. It is never
    /// above the active level, and falls only when the process learns that the cluster was restored or recovered to a lower one.
    /// </para>
    /// <para>
    /// It can be too low until the process hears from the cluster, as just after a start. <see cref="FeatureLevelChanges"/> waits for that.
    /// It is 1 while the state machine is not active, and at a remote client that has reached only nodes of RxRaft 0.1.0.
    /// </para>
    /// <para>
    /// A command that depends on it can differ between two calls with one idempotency key. So use a <see cref="RequestKey"/> with a
    /// fingerprint of the request.
    /// </para>
    /// </remarks>
    int FeatureLevel => throw CreateMissingMember(nameof(FeatureLevel));

    /// <summary>Observes <see cref="FeatureLevel"/>: its value as soon as the process has learned it, and then each change.</summary>
    /// <exception cref="NotSupportedException">A class of the application implements this interface, but not this property.</exception>
    /// <remarks>It follows the rules of the streams of an <see cref="IRaftNode"/>, and ends with the node or the client.</remarks>
    IObservable<int> FeatureLevelChanges => throw CreateMissingMember(nameof(FeatureLevelChanges));

    /// <summary>Proposes a command and returns its result. Retries if necessary, and never applies the command twice.</summary>
    /// <param name="command">The command for the state machine.</param>
    /// <param name="cancellationToken">Ends the wait and the retries. The command may have been applied, or still be applied later.</param>
    /// <exception cref="CommandFailedException">The state machine threw an exception for the command.</exception>
    /// <exception cref="RaftRequestException">
    /// The command or a retry was rejected, <c>RequestTimeout</c> has passed, or the cluster has dropped the session during the retries.
    /// Unless <see cref="RaftException.IsRetrySafe"/> is true, the command may have been applied.
    /// </exception>
    /// <exception cref="ResultLostException">
    /// The command was applied, but its result cannot be serialized, does not fit into a frame, cannot be read by this client, or was not
    /// kept for a repeated request.
    /// </exception>
    /// <exception cref="ArgumentException">The command cannot be serialized and read back. Nothing was sent.</exception>
    /// <exception cref="ObjectDisposedException">The node or client has stopped. The command may have been applied.</exception>
    /// <remarks>
    /// <para>
    /// §6.3. If one call has returned a result before another begins, then its command is applied first. Calls that overlap are
    /// applied in any order, even if one thread makes them. For commands in a given order, use <c>client.ProposeInOrder(commands)</c>.
    /// </para>
    /// <para>
    /// At a node, the command has then been applied there, and code after the <c>await</c> usually runs on a thread of the node. If that
    /// code takes long, other threads take over the other work of that thread. At a remote client it runs on the thread pool, or in its
    /// own context. In virtual time it runs at once, on the scheduler.
    /// </para>
    /// </remarks>
    Task<TResult> ProposeAsync<TResult>(ICommand<TState, TResult> command, CancellationToken cancellationToken = default);

    /// <summary>Proposes a command that is applied once, even if another call or another process repeats it with the same key.</summary>
    /// <param name="command">The command for the state machine. It must be the same in every call with this key.</param>
    /// <param name="idempotencyKey">
    /// Not empty. All clients share one set of keys, so add the user's name to a key from outside. The cluster keeps it for seven days
    /// unless its room is needed, and at least for <see cref="ProtocolOptions.IdempotencyKeyLifetime"/>. After that, a call applies the
    /// command again. A <see cref="RequestKey"/> with a time prevents that.
    /// </param>
    /// <param name="cancellationToken">Ends the wait and the retries. The command may have been applied, or still be applied later.</param>
    /// <returns>The result of the first command with this key. If that command has failed, its failure is thrown again.</returns>
    /// <exception cref="ArgumentException">The key is null or empty, or contains half a surrogate pair. Nothing was applied.</exception>
    /// <exception cref="RaftRequestException">
    /// With <see cref="RejectionCause.IdempotencyKeyReused"/>, the key belongs to another command. With
    /// <see cref="RejectionCause.IdempotencyKeyExpired"/>, the cluster may have forgotten it.
    /// </exception>
    /// <inheritdoc cref="ProposeAsync{TResult}(ICommand{TState, TResult}, CancellationToken)" path="/*[not(self::param)]"/>
    Task<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, string idempotencyKey, CancellationToken cancellationToken = default);

    /// <summary>Proposes a command with a key that may know when its operation began, or have a fingerprint of its request.</summary>
    /// <param name="command">The command for the state machine. It may differ between calls only if the key has a fingerprint.</param>
    /// <param name="key">The same in every call for this operation.</param>
    /// <param name="cancellationToken">Ends the wait and the retries. The command may have been applied, or still be applied later.</param>
    /// <inheritdoc cref="ProposeAsync{TResult}(ICommand{TState, TResult}, string, CancellationToken)" path="/returns|/exception"/>
    [OverloadResolutionPriority(-1)]        // so that the argument "default" is not ambiguous
    Task<TResult> ProposeAsync<TResult>(ICommand<TState, TResult> command, RequestKey key, CancellationToken cancellationToken = default);

    /// <summary>Returns an observable that stands for one command. It is applied at most once, however often you subscribe.</summary>
    /// <param name="command">The command for the state machine. The first subscription proposes it.</param>
    /// <returns>
    /// The result and then the completion, also for each later subscriber, on an observer thread or in virtual time. It fails with the
    /// exceptions of <c>ProposeAsync</c>.
    /// </returns>
    /// <exception cref="ArgumentNullException">The command is null.</exception>
    /// <remarks>
    /// §6.3. <c>Timeout</c> and <c>Retry</c> are safe. A new subscription joins the running request, or makes one if the last request
    /// certainly had no effect. Unsubscribing does not withdraw the command. If it may have been applied, the request goes on until a whole
    /// <c>RequestTimeout</c> has passed without a subscriber, or the cluster has dropped the session. Without an answer by then, each later
    /// subscription fails with <see cref="RequestFailure.Unknown"/>. So limit the retries. Repeated errors come 250 ms apart.
    /// </remarks>
    IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command);

    /// <summary>Returns an observable for a command that is applied once, even if another process repeats it with the same key.</summary>
    /// <param name="command">The command for the state machine. It must be the same in every call with this key.</param>
    /// <param name="idempotencyKey">The rules are those of <c>ProposeAsync</c>.</param>
    /// <exception cref="ArgumentException">The key is null or empty, or contains half a surrogate pair.</exception>
    /// <inheritdoc cref="Propose{TResult}(ICommand{TState, TResult})" path="/*[not(self::param)]"/>
    IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command, string idempotencyKey);

    /// <summary>Returns an observable for a command with a key that may have a time or a fingerprint.</summary>
    /// <param name="command">The command for the state machine. It may differ between calls only if the key has a fingerprint.</param>
    /// <param name="key">The rules are those of <c>ProposeAsync</c>.</param>
    /// <inheritdoc cref="Propose{TResult}(ICommand{TState, TResult}, string)" path="/returns|/exception"/>
    [OverloadResolutionPriority(-1)]
    IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command, RequestKey key);

    /// <summary>
    /// Proposes commands without waiting for each result. They are applied in the order given, each once, through retries, overload,
    /// changes of the leader and outages. Commands of other callers may be applied between them. To continue after a failure, a
    /// cancellation or a restart, use <c>ProposeResumable</c> instead.
    /// </summary>
    /// <param name="commands">The commands, in their order. The results can be enumerated once, unless that fails without effect.</param>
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
    IAsyncEnumerable<TResult> ProposeInOrder<TResult>(IAsyncEnumerable<ICommand<TState, TResult>> commands);

    /// <summary>
    /// Proposes the remaining commands of a named stream in their order, as <c>ProposeInOrder</c> does. Each command of the stream is
    /// applied once, even if another attempt resumes the stream after a failure or in another process.
    /// </summary>
    /// <param name="name">Identifies one sequence of commands in the whole cluster, such as a file. 1 to 256 bytes in UTF-8.</param>
    /// <param name="getRemaining">
    /// Gets the number of commands to skip, and returns the remaining commands. Called once in each attempt,
    /// where code after <c>await ProposeAsync</c> runs.
    /// </param>
    /// <returns>
    /// One result for each command of this attempt. Each enumeration is a new attempt, with the rules of the overload for observables. It
    /// throws an <see cref="OperationCanceledException"/> if it is cancelled.
    /// </returns>
    /// <exception cref="ArgumentException">An argument is null, or the name is invalid.</exception>
    IAsyncEnumerable<TResult> ProposeResumable<TResult>(string name, Func<long, IAsyncEnumerable<ICommand<TState, TResult>>> getRemaining);

    /// <summary>Proposes a command whose result type is unknown at compile time, like the generic overload.</summary>
    /// <inheritdoc cref="ProposeAsync{TResult}(ICommand{TState, TResult}, CancellationToken)" path="/*[not(self::summary)]"/>
    Task<object?> ProposeAsync(ICommand<TState> command, CancellationToken cancellationToken = default);

    /// <summary>Proposes a command with a key, whose result type is unknown at compile time, like the generic overload.</summary>
    /// <inheritdoc cref="ProposeAsync{TResult}(ICommand{TState, TResult}, string, CancellationToken)" path="/*[not(self::summary)]"/>
    Task<object?> ProposeAsync(ICommand<TState> command, string idempotencyKey, CancellationToken cancellationToken = default);

    /// <summary>Proposes a command with a key, whose result type is unknown at compile time, like the generic overload.</summary>
    /// <inheritdoc cref="ProposeAsync{TResult}(ICommand{TState, TResult}, RequestKey, CancellationToken)" path="/*[not(self::summary)]"/>
    [OverloadResolutionPriority(-1)]
    Task<object?> ProposeAsync(ICommand<TState> command, RequestKey key, CancellationToken cancellationToken = default);

    /// <summary>Returns an observable for a command whose result type is unknown at compile time, like the generic overload.</summary>
    /// <inheritdoc cref="Propose{TResult}(ICommand{TState, TResult})" path="/*[not(self::summary)]"/>
    IObservable<object?> Propose(ICommand<TState> command);

    /// <summary>Returns an observable for a command with a key, whose result type is unknown at compile time.</summary>
    /// <inheritdoc cref="Propose{TResult}(ICommand{TState, TResult}, string)" path="/*[not(self::summary)]"/>
    IObservable<object?> Propose(ICommand<TState> command, string idempotencyKey);

    /// <summary>Returns an observable for a command with a key, whose result type is unknown at compile time.</summary>
    /// <inheritdoc cref="Propose{TResult}(ICommand{TState, TResult}, RequestKey)" path="/*[not(self::summary)]"/>
    [OverloadResolutionPriority(-1)]
    IObservable<object?> Propose(ICommand<TState> command, RequestKey key);

    /// <summary>Proposes commands with different types of results in their order, by the rules of the typed overload.</summary>
    /// <inheritdoc cref="ProposeInOrder{TResult}" path="/*[not(self::summary)]"/>
    IAsyncEnumerable<object?> ProposeInOrder(IAsyncEnumerable<ICommand<TState>> commands);

    /// <summary>Proposes a named stream of commands with different types of results, by the rules of the typed overload.</summary>
    /// <inheritdoc cref="ProposeResumable{TResult}" path="/*[not(self::summary)]"/>
    IAsyncEnumerable<object?> ProposeResumable(string name, Func<long, IAsyncEnumerable<ICommand<TState>>> getRemaining);

    /// <summary>Removes the name and the count of a stream, and ends its current attempt. A later attempt begins at 0.</summary>
    /// <param name="name">The name of a stream that will never be resumed. It may be unknown.</param>
    /// <param name="cancellationToken">Ends the wait. The stream may still be forgotten, unless it is resumed first.</param>
    /// <exception cref="ArgumentException">An argument is null, or the name is invalid.</exception>
    /// <exception cref="RaftRequestException">The request has timed out, or was rejected, as when a new attempt has begun.</exception>
    /// <exception cref="ObjectDisposedException">The node or client has stopped.</exception>
    Task ForgetStreamAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Runs queries linearizably: on one state, with all commands that completed before the call, in any process.</summary>
    /// <param name="view">A query without an argument, <c>query.For(argument)</c>, or any other view.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The read has timed out, or the query is unknown, failed or too large.</exception>
    /// <exception cref="ArgumentException">The argument cannot be serialized.</exception>
    /// <exception cref="ObjectDisposedException">The node or client has stopped.</exception>
    /// <remarks>
    /// §6.4. A command of this client whose call was cancelled or has an unknown outcome is in the result, or will never be applied. Only
    /// to ensure that does a read add an entry to the log. If the cluster refuses the entry, as with a full disk, reads fail until a minute
    /// after that call, and then continue without this guarantee.
    /// </remarks>
    Task<T> ReadAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default);

    /// <summary>Returns an observable that makes one linearizable read for each subscription, as <see cref="ReadAsync"/> does.</summary>
    /// <returns>
    /// The value and then the completion, on an observer thread or in virtual time. It fails with the exceptions of <c>ReadAsync</c>.
    /// Repeated errors come 250 ms apart. Unsubscribing ends the read.
    /// </returns>
    /// <exception cref="ArgumentException">An argument cannot be serialized.</exception>
    IObservable<T> Read<T>(IRaftView<TState, T> view);

    /// <summary>Reads the whole state linearizably. For a state that is larger than a frame, a remote client needs a query.</summary>
    /// <exception cref="RaftRequestException">The read has timed out, or the state is too large.</exception>
    /// <exception cref="ObjectDisposedException">The node or client has stopped.</exception>
    Task<TState> ReadStateAsync(CancellationToken cancellationToken = default);

    /// <summary>Runs queries on the state of one node, also without a quorum. <b>That state may be arbitrarily old.</b></summary>
    /// <returns>The index of the last entry in that state, and the result. A higher index means a newer state.</returns>
    /// <exception cref="RaftRequestException">No node has answered in time, or the query is unknown, failed or too large.</exception>
    /// <exception cref="ArgumentException">The argument cannot be serialized.</exception>
    /// <exception cref="ObjectDisposedException">The node or client has stopped.</exception>
    Task<(LogIndex Index, T Result)> ReadStaleAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default);

    /// <summary>Reads the whole state of one node, also without a quorum. <b>That state may be arbitrarily old.</b></summary>
    /// <returns>The index of the last entry in the state, and that state. A higher index means a newer state.</returns>
    /// <exception cref="RaftRequestException">No node has answered in time, or the state is too large for a remote client.</exception>
    /// <exception cref="ObjectDisposedException">The node or client has stopped.</exception>
    /// <remarks>
    /// The state contains only committed commands. A node reads its own, with all commands that have completed there since its start.
    /// After a restart, that is the last snapshot, until a leader confirms the later entries. A node that has applied nothing yet does not
    /// answer, because its initial state would look like lost data.
    /// </remarks>
    Task<(LogIndex Index, TState State)> ReadStaleStateAsync(CancellationToken cancellationToken = default);

    /// <summary>Observes a live query: its current result, and then each change. Each value comes from one state.</summary>
    /// <returns>
    /// A cold observable. It fails with a <see cref="RaftRequestException"/> if the query is rejected or a value cannot be read. It
    /// completes when the node or client is disposed, and fails with the reason when the node in this process halts.
    /// </returns>
    /// <exception cref="ArgumentException">The argument cannot be serialized, or at a node, <c>ChangedBy</c> has a wrong type.</exception>
    /// <remarks>
    /// §6.4. The first value is read linearizably, without a time limit. So values never go back in time, even across failovers and
    /// restarts, unless the cluster is restored. If several changes follow each other quickly, the observer may get only the last one.
    /// Without a leader nothing arrives, so silence does not prove that a value is still current. Observers run outside the node, one value
    /// at a time, and may block. One that throws is unsubscribed. The node runs the query after each change of the state, once for all
    /// observers of the same argument, unless <c>ChangedBy</c> excludes that change, or only rows of a table have changed that it has not
    /// read. A node accepts up to <see cref="Limits.MaxObservers"/> observers,
    /// and a view counts once for each of its results. Repeated errors come 250 ms apart, so <c>Retry</c> needs no backoff.
    /// </remarks>
    IRaftObservable<T> Observe<T>(IRaftView<TState, T> view);

    /// <summary>
    /// Observes the change feed: the state, then every applied command with its result, in order, once and without a gap.
    /// </summary>
    /// <param name="after">The position of the last item that the subscriber has processed. With null it begins with a reset.</param>
    /// <param name="allowReset">
    /// If false, the change feed fails with <see cref="RejectionCause.ResetRequired"/> instead of sending a reset. A subscription without a
    /// position still gets its initial reset.
    /// </param>
    /// <returns>
    /// A cold observable, which completes when its client stops. It fails with a <see cref="RaftRequestException"/> if a node rejects
    /// the client or the filter, or if a state or a command cannot be read. A result that cannot be sent or read is marked as missing.
    /// A new subscription fails with <see cref="RejectionCause.TooManySubscribers"/> if this process, or every connected node, has no
    /// capacity for it. It also fails, with the reason, when the node in this process halts.
    /// </returns>
    /// <remarks>
    /// The position may come from any node; if the node that serves the feed is behind, the feed waits. Items arrive on threads of RxRaft,
    /// one at a time, and under load in batches. In virtual time they arrive at the instant of their step. An observer may block, and skips
    /// nothing until it is behind by <see cref="Limits.MaxFeedCommands"/> or <see cref="Limits.MaxFeedBytes"/>: it then gets a reset.
    /// A remote subscription moves between the nodes, and waits while none can be reached. Its state may be larger than a frame. Each node
    /// serves at most 4,096 subscriptions of one remote client.
    /// </remarks>
    IObservable<FeedItem<TState>> ObserveFeed(FeedPosition? after = null, bool allowReset = true);

    /// <summary>
    /// Observes the change feed through a filter at the node. <c>CaughtUp</c> advances the position past skipped commands.
    /// </summary>
    /// <param name="filter">A filter with its argument: <c>filter.For(argument)</c>.</param>
    /// <param name="after">The position of the last item that the subscriber has processed. With null it begins with a reset.</param>
    /// <param name="allowReset">If false, the feed fails instead of sending a reset, except the initial one without a position.</param>
    /// <exception cref="ArgumentException">The argument cannot be serialized.</exception>
    /// <inheritdoc cref="ObserveFeed(FeedPosition?, bool)" path="/*[not(self::param)]"/>
    IObservable<FeedItem<TState>> ObserveFeed(FeedSelection<TState> filter, FeedPosition? after = null, bool allowReset = true);

    /// <summary>Reads the change feed with <c>await foreach</c>, for a subscriber that awaits its own work.</summary>
    /// <param name="after">The position of the last item that the subscriber has processed. With null it begins with a reset.</param>
    /// <param name="allowReset">If false, the feed fails instead of sending a reset, except the initial one without a position.</param>
    /// <param name="cancellationToken">Ends the enumeration with an <see cref="OperationCanceledException"/>.</param>
    /// <returns>
    /// Each enumeration behaves like a subscription to <see cref="ObserveFeed(FeedPosition?, bool)"/>, and ends in the same way. It begins
    /// with the first <c>MoveNextAsync</c>.
    /// </returns>
    IAsyncEnumerable<FeedItem<TState>> ReadFeedAsync(
        FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default);

    /// <summary>Reads the change feed through a filter, with <c>await foreach</c>.</summary>
    /// <param name="filter">A filter with its argument: <c>filter.For(argument)</c>.</param>
    /// <param name="after">The position of the last item that the subscriber has processed. With null it begins with a reset.</param>
    /// <param name="allowReset">If false, the feed fails instead of sending a reset, except the initial one without a position.</param>
    /// <param name="cancellationToken">Ends the enumeration with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ArgumentException">The argument cannot be serialized.</exception>
    /// <inheritdoc cref="ReadFeedAsync(FeedPosition?, bool, CancellationToken)" path="/*[not(self::param)]"/>
    IAsyncEnumerable<FeedItem<TState>> ReadFeedAsync(
        FeedSelection<TState> filter, FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default);

    /// <remarks>With a default of level 1, the callers of a decorator would leave out new members for ever, in silence.</remarks>
    private NotSupportedException CreateMissingMember(string name) =>
        new($"{GetType().Name} does not implement IRaftClient.{name}: add that property, and in a decorator return the inner client's");
}
