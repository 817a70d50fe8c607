using System.Threading.Channels;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>Sends the requests of a client to the best node, and repeats them until their reply is final. Thread-safe.</summary>
/// <remarks>§6.2, §6.3.</remarks>
internal sealed class RequestSender(RemoteClientOptions options) : IAsyncDisposable
{
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(10), MaxPause = TimeSpan.FromMilliseconds(250);

    private readonly ConnectionPool pool = new(options);
    private readonly CancellationTokenSource disposed = new();
    private readonly SemaphoreSlim sessionGate = new(1);
    private OpenSession? session;
    private volatile string? lastCause;

    public Route Route => pool.Route;

    /// <summary>Gets the cluster's identity from each value and new session, before they are used. An exception ends the request.</summary>
    public Action<ulong>? CheckClusterIdentity { get; set; }

    /// <summary>Sends a read until it is answered with a value.</summary>
    public Task<Value> ReadAsync(Request request, CancellationToken cancellationToken) => WithTimeoutAsync(
        async token => RequireValue((await RepeatAsync(request, token).ConfigureAwait(false)).Reply), cancellationToken);

    /// <summary>Sends a command in the client's session; in a new session only if no attempt can have been applied.</summary>
    public Task<Value> ProposeAsync(Command command, CancellationToken cancellationToken) => WithTimeoutAsync(async token =>
    {
        while (true)
        {
            var current = Volatile.Read(ref session) ?? await OpenSessionAsync(token).ConfigureAwait(false);
            var (reply, mayBeApplied) = await ProposeInSessionAsync(command, current, token).ConfigureAwait(false);
            if (reply.SessionExpired is not null) Interlocked.CompareExchange(ref session, null, current);

            // The node that has refused this attempt may not have seen an earlier one.
            var refusal = reply.SessionExpired is not null ? "The cluster has dropped the session"
                : reply.Rejected is not null ? $"A retry was rejected: {reply.Rejected.Reason}" : null;
            if (mayBeApplied && refusal is not null)
                throw new RaftRequestException(new RequestOutcome.Unknown(), $"It is unknown whether the command was applied. {refusal}");
            if (reply.SessionExpired is null) return RequireValue(reply);
        }
    }, cancellationToken);

    /// <summary>Passes the values of an observation to a function, across connections, until the client is disposed.</summary>
    /// <exception cref="RaftRequestException">A node has rejected the query.</exception>
    public async Task ObserveAsync(Request request, Action<Value> onValue, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, disposed.Token);
        for (var (failures, last) = (1, (Value?)null); !stop.IsCancellationRequested; failures++)
        {
            var route = pool.Route;

            // Only the latest value waits, so a slow observer neither delays the connection nor fills the memory.
            var replies = Channel.CreateBounded<Reply>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
            using (route.Replaced.Register(() => replies.Writer.TryComplete()))
            using (stop.Token.Register(() => replies.Writer.TryComplete()))
            using (route.Connection?.Send(request, reply => replies.Writer.TryWrite(reply)))
            {
                await foreach (var reply in replies.Reader.ReadAllAsync(CancellationToken.None).ConfigureAwait(false))
                {
                    if (reply.HasRetry || reply.HasUnknown) break;

                    failures = 1;
                    var value = RequireValue(reply);
                    if (value.Value_ != last?.Value_) onValue(last = value);
                }
            }

            await PauseAsync(failures, route, stop.Token).ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await disposed.CancelAsync().ConfigureAwait(false);
        await pool.DisposeAsync().ConfigureAwait(false);
    }

    private T CheckIdentity<T>(T answer, ulong identity)
    {
        CheckClusterIdentity?.Invoke(identity);
        return answer;
    }

    private Value RequireValue(Reply reply) => reply.KindCase switch
    {
        Reply.KindOneofCase.Value => CheckIdentity(reply.Value, reply.Value.ClusterIdentity),
        Reply.KindOneofCase.Failed => throw new CommandFailedException(reply.Failed.ExceptionType, reply.Failed.Message, null),
        Reply.KindOneofCase.ResultLost => throw new InvalidOperationException(
            $"The command was applied, but its result cannot be sent: {reply.ResultLost}"),
        _ => throw CreateException(reply),
    };

    private static RaftRequestException CreateException(Reply reply) => reply.Rejected is not null
        ? new(reply.Rejected.ToOutcome())
        : new(new RequestOutcome.Unknown(), "The node has sent a reply that this client does not know: update RxRaft.Client");

    /// <summary>Waits a little longer after each failure, but not when there is a better node.</summary>
    private static async Task PauseAsync(int failures, Route route, CancellationToken cancellationToken)
    {
        using var wake = CancellationTokenSource.CreateLinkedTokenSource(route.Replaced, cancellationToken);
        await Task.Delay(ReconnectDelay.Calculate(failures, MinPause, MaxPause, Random.Shared.NextDouble()), wake.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<(Reply Reply, bool MayBeApplied)> ProposeInSessionAsync(Command command, OpenSession open, CancellationToken token)
    {
        (command.Session, command.Sequence) = (open.Id, open.Numbers.CreateRequestId().Sequence);
        command.FirstUnanswered = open.Numbers.FirstUnanswered;
        try
        {
            return await RepeatAsync(new() { Command = command }, token).ConfigureAwait(false);
        }
        finally
        {
            open.Numbers.MarkCompleted(command.Sequence);
        }
    }

    private async Task<OpenSession> OpenSessionAsync(CancellationToken token)
    {
        await sessionGate.WaitAsync(token).ConfigureAwait(false);
        try
        {
            if (Volatile.Read(ref session) is { } openedMeanwhile) return openedMeanwhile;

            var (reply, _) = await RepeatAsync(new() { OpenSession = new() }, token).ConfigureAwait(false);
            var id = reply.Session ?? throw CreateException(reply);
            return session = new(CheckIdentity(id, id.ClusterIdentity), new(new(id.Id)));
        }
        finally
        {
            sessionGate.Release();
        }
    }

    /// <returns>The final reply, and whether an earlier attempt may have had an effect.</returns>
    private async Task<(Reply Reply, bool MayBeApplied)> RepeatAsync(Request request, CancellationToken token)
    {
        for (var (failures, mayBeApplied) = (1, false); ; failures++)
        {
            token.ThrowIfCancellationRequested();
            var route = pool.Route;
            if (route.Connection is { } connection)
            {
                var answer = new TaskCompletionSource<Reply?>(TaskCreationOptions.RunContinuationsAsynchronously);
                using var replaced = route.Replaced.Register(() => answer.TrySetResult(null));
                using var sent = connection.Send(request, reply => answer.TrySetResult(reply));
                var reply = await answer.Task.WaitAsync(token).ConfigureAwait(false);
                lastCause = reply is { HasRetry: true } ? reply.Retry : reply is { HasUnknown: true } ? reply.Unknown : null;
                if (reply is { HasRetry: false, HasUnknown: false }) return (reply, mayBeApplied);

                mayBeApplied |= reply is not { HasRetry: true };
            }

            await PauseAsync(failures, route, token).ConfigureAwait(false);
        }
    }

    private async Task<Value> WithTimeoutAsync(Func<CancellationToken, Task<Value>> send, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, disposed.Token);
        stop.CancelAfter(options.RequestTimeout ?? Timeout.InfiniteTimeSpan);
        try
        {
            return await send(stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ObjectDisposedException.ThrowIf(disposed.IsCancellationRequested, typeof(RemoteClient));
            throw new RaftRequestException(new RequestOutcome.Unknown { TimeoutCause = DescribeDelay() });
        }
    }

    /// <summary>Says why requests do not complete at the moment.</summary>
    public string DescribeDelay()
    {
        var cause = pool.Route.Connection is { } connection ? lastCause ?? $"{connection.Node} has not answered" : "no node is connected";
        return pool.DescribeProblems() is { Count: > 0 } problems ? $"{cause} ({string.Join("; ", problems)})" : cause;
    }

    private sealed record OpenSession(Session Id, ClientSession Numbers);
}
