using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The deadlines, retry backoffs and closing of a channel, for all kinds of requests. Thread-safe.</summary>
internal interface IRequestChannel
{
    /// <summary>Cancelled when the node has stopped, or the remote client was disposed. Callbacks may run within a step.</summary>
    CancellationToken Closed { get; }

    /// <summary>The options of every task after which code of a caller continues.</summary>
    /// <remarks>
    /// Attempts and backoffs end on a thread of the channel, so retries need no thread pool. Code of a caller is reached only through a
    /// task with these options, or through <see cref="RunContinuation"/>. A node's own threads may run such code.
    /// </remarks>
    TaskCreationOptions CallerTaskOptions => TaskCreationOptions.None;

    /// <summary>Runs the code of a client where it delays neither the node nor other clients.</summary>
    void RunContinuation(IThreadPoolWorkItem continuation);

    /// <summary>Returns the deadline of a request that begins now.</summary>
    Deadline CreateDeadline();

    bool HasPassed(Deadline deadline);

    /// <summary>Says why requests do not complete at the moment.</summary>
    string DescribeDelay();

    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The channel is closed.</exception>
    void ThrowIfClosed(CancellationToken cancellationToken);

    /// <summary>Waits until another attempt is worthwhile.</summary>
    /// <param name="deadline">That of the request.</param>
    /// <param name="failures">The number of attempts of this request that have failed, at least 1.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">No attempt can succeed any more, because the node was removed from the cluster.</exception>
    Task BackOff(Deadline deadline, int failures, CancellationToken cancellationToken);
}

/// <summary>The retries that are the same for all channels.</summary>
internal static class RequestChannelExtensions
{
    /// <summary>Returns a task with the same outcome, and with the <see cref="IRequestChannel.CallerTaskOptions"/>.</summary>
    public static Task<T> ForCaller<T>(this IRequestChannel channel, Task<T> task)
    {
        var result = new TaskCompletionSource<T>(channel.CallerTaskOptions);
        task.ContinueWith(result.SetFromTask, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return result.Task;
    }

    /// <inheritdoc cref="ForCaller{T}"/>
    public static Task ForCaller(this IRequestChannel channel, Task task)
    {
        var result = new TaskCompletionSource(channel.CallerTaskOptions);
        task.ContinueWith(result.SetFromTask, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return result.Task;
    }

    /// <summary>Repeats a request that does no harm if it is executed twice, such as a read, until it succeeds.</summary>
    /// <param name="channel">Limits the time.</param>
    /// <param name="attempt">Makes one attempt, which ends at the given deadline.</param>
    /// <param name="cancellationToken">Ends the retries.</param>
    /// <param name="mayHaveEffect">True if a caller could notice an attempt that has got no answer.</param>
    /// <param name="deadline">That of a request that has begun earlier.</param>
    /// <exception cref="RaftRequestException">The request was rejected, or has timed out.</exception>
    public static async Task<T> Repeat<T>(
        this IRequestChannel channel, Func<Deadline, Task<RequestOutcome<T>>> attempt, CancellationToken cancellationToken,
        bool mayHaveEffect = false, Deadline? deadline = null)
    {
        var end = deadline ?? channel.CreateDeadline();
        var isUncertain = false;
        try
        {
            for (var failures = 1; ; failures++)
            {
                channel.ThrowIfClosed(cancellationToken);
                var outcome = await attempt(end).ContinueInline();
                if (outcome.IsApplied || outcome is RequestOutcome<T>.Rejected) return outcome.GetResult();

                isUncertain |= mayHaveEffect && !outcome.HadNoEffect;
                await channel.WaitBeforeRetry(end, failures, isUncertain, cancellationToken).ContinueInline();
            }
        }
        catch (RaftRequestException failure) when (isUncertain && failure.Rejection is { } rejected)
        {
            throw RaftRequestException.ForRejectedRetry(rejected);
        }
    }

    /// <inheritdoc cref="IRequestChannel.BackOff"/>
    /// <exception cref="RaftRequestException">The deadline has passed, or the node was removed.</exception>
    public static async Task WaitBeforeRetry(
        this IRequestChannel channel, Deadline deadline, int failures, bool mayHaveEffect, CancellationToken cancellationToken)
    {
        channel.ThrowIfPassed(deadline, mayHaveEffect);
        await channel.BackOff(deadline, failures, cancellationToken).ContinueInline();
        channel.ThrowIfPassed(deadline, mayHaveEffect);
    }

    /// <exception cref="RaftRequestException">The deadline has passed.</exception>
    public static void ThrowIfPassed(this IRequestChannel channel, Deadline deadline, bool mayHaveEffect)
    {
        if (channel.HasPassed(deadline)) throw RaftRequestException.ForTimeout(channel.DescribeDelay(), mayHaveEffect);
    }
}
