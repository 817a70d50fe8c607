using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace RxRaft.Orleans;

/// <summary>Sends the requests of all providers. Each returns current data or throws, within the request timeout. Thread-safe.</summary>
/// <param name="guard">Null in a client, which has no grains and may follow a new cluster.</param>
internal sealed class TableClient(
    IRaftClient<OrleansState> client, IOptions<RaftClusteringOptions> options, OrleansMetrics metrics,
    ILogger<TableClient> logger, SiloGuard? guard = null)
{
    private static readonly TimeSpan StartBackoff = TimeSpan.FromMilliseconds(250), StartLogPeriod = TimeSpan.FromSeconds(5);

    /// <summary>Reads linearizably.</summary>
    /// <exception cref="OrleansException">There is no answer. The message says why.</exception>
    public Task<T> ReadAsync<TArgument, T>(
        RaftQuery<OrleansState, TArgument, Answer<T>> query, TArgument argument, CancellationToken cancellationToken) =>
        SendAsync(query.Name, () => client.ReadAsync(query.For(argument), cancellationToken), answer => (answer.Value, "done"));

    /// <summary>Applies a command at most once, and returns the new ETag; null if an ETag of the command was not the current one.</summary>
    /// <exception cref="OrleansException">The command was rejected, or its outcome is unknown.</exception>
    public Task<string?> WriteAsync(OrleansCommand command, CancellationToken cancellationToken) => SendAsync<bool, string?>(
        command.GetType().Name, () => client.ProposeAsync(command, cancellationToken),
        answer => answer.Value ? (OrleansStateMachine.ToETag(answer.Revision), "done") : (null, "conflict"));

    /// <summary>Repeats a step of the start until it succeeds. The other processes may start minutes later.</summary>
    /// <param name="subject">What the process waits for.</param>
    /// <param name="attempt">Returns null on success, and otherwise the cause.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException"><see cref="RaftClusteringOptions.StartTimeout"/> has passed.</exception>
    public async Task WaitAtStartAsync(string subject, Func<CancellationToken, Task<string?>> attempt, CancellationToken cancellationToken)
    {
        var (clock, nextLog, limit) = (Stopwatch.StartNew(), TimeSpan.Zero, options.Value.StartTimeout);
        while (await TryAsync(attempt, cancellationToken).ConfigureAwait(false) is { } cause)
        {
            if (clock.Elapsed >= limit)
                throw new TimeoutException($"Waited {limit} for {subject}: start the missing silos, or raise StartTimeout ({cause})");
            if (clock.Elapsed >= nextLog)
            {
                logger.WaitingAtStart(subject, (int)clock.Elapsed.TotalSeconds, cause);
                nextLog = clock.Elapsed + StartLogPeriod;
            }

            await Task.Delay(StartBackoff, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<string?> TryAsync(Func<CancellationToken, Task<string?>> attempt, CancellationToken cancellationToken)
    {
        try
        {
            return await attempt(cancellationToken).ConfigureAwait(false);
        }
        catch (OrleansException failure) when (guard?.Refusal is null)
        {
            return failure.Message;
        }
    }

    private async Task<TResult> SendAsync<T, TResult>(
        string operation, Func<Task<Answer<T>>> send, Func<Answer<T>, (TResult Result, string Outcome)> evaluate)
    {
        var (start, outcome) = (Stopwatch.GetTimestamp(), "failed");
        try
        {
            (var result, outcome) = evaluate(await (guard?.CheckAsync(send) ?? send()).ConfigureAwait(false));
            return result;
        }
        catch (Exception failure) when (failure is RaftRequestException or ResultLostException or ObjectDisposedException)
        {
            // The exception may travel to the caller of a grain, where Orleans can create only the types that it knows.
            throw new OrleansException($"The request '{operation}' to the Raft cluster has failed: {failure.Message}");
        }
        finally
        {
            metrics.RecordRequest(operation, outcome, start);
        }
    }
}
