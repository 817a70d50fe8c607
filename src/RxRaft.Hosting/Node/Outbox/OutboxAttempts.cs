using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Makes the attempts of an outbox during one lease. Thread-safe.</summary>
/// <remarks>
/// Handlers run on threads of their own, where one that blocks delays no other. On the thread pool, a few such handlers would delay the
/// whole process. The observer threads cancel their tokens, which must also work when the handlers can get no more threads.
/// </remarks>
internal sealed class OutboxAttempts<T>(NodeRuntime node, Term term, TimeSpan timeout, CancellationToken leaseLost)
{
    public required Func<OutboxItem<T>, WorkContext, CancellationToken, Task> Handle { get; init; }

    /// <summary>Proposes the command that removes the item with a key. Fails if the state still has the item afterwards.</summary>
    public required Func<string, Task> Remove { get; init; }

    /// <summary>Gets the key, the number of the attempt, and its failure.</summary>
    public required Action<string, int, Exception> OnFailure { get; init; }

    public void Start(OutboxAttempt<T> attempt, Action<OutboxEvent.AttemptEnded> onEnded) =>
        node.Threads.StartHandler(() => _ = RunAsync(attempt, onEnded));

    private async Task RunAsync(OutboxAttempt<T> attempt, Action<OutboxEvent.AttemptEnded> onEnded)
    {
        var end = new OutboxEvent.AttemptEnded(attempt.Item.Key, attempt.IsHandled, Failure: None);
        try
        {
            // The attempt has waited for a thread, and the timer that ends the lease may be late.
            if (node.Observers.Leases.IsHeld(term) && !leaseLost.IsCancellationRequested)
            {
                if (!attempt.IsHandled) await HandleAsync(attempt.Item).ContinueInline();
                end = end with { IsHandled = true };
                await RemoveAsync(end.Key).ContinueInline();
            }
        }
        catch (Exception) when (leaseLost.IsCancellationRequested)
        {
            // The item remains for the next holder of the lease.
        }
        catch (Exception failure)
        {
            end = end with { Failure = FailureText.Describe(failure) };

            // A removal ends on the thread of the node's own replies, which must not wait for a logger.
            node.Threads.Observers.Run(() => OnFailure(attempt.Item.Key, attempt.Number, failure));
        }
        finally
        {
            onEnded(end);
        }
    }

    private async Task HandleAsync(OutboxItem<T> item)
    {
        var cancellation = new CancellationTokenSource();       // never disposed, because the timer may be running at that moment
        using var registration = leaseLost.Register(Cancel);
        using var timer = node.Threads.ApplicationTimers.Schedule(timeout, Cancel);
        try
        {
            using var scope = new EssentialScope();
            await Handle(item, new(term.ToFencingToken()), cancellation.Token).ContinueInline();
        }
        catch (OperationCanceledException cancelled) when (cancellation.IsCancellationRequested)
        {
            throw LoggableMessages.Mark(new TimeoutException($"The handler did not finish within {timeout}", cancelled));
        }

        // Many handlers catch their cancellation and return, so such a return does not show that the work is done.
        if (cancellation.IsCancellationRequested)
        {
            throw LoggableMessages.Mark(new TimeoutException($"The handler returned after its timeout of {timeout}. "
                + "Its work may be done, and will be repeated: raise OutboxOptions.HandlerTimeout"));
        }

        void Cancel() => node.Threads.Observers.Run(() => LostTokens.CancelAndIgnoreFailures(cancellation));
    }

    /// <summary>The proposal continues after the lease: if it reaches the next leader in time, that one need not repeat the work.</summary>
    private Task RemoveAsync(string key)
    {
        var removal = Remove(key);
        _ = removal.ContinueWith(
            static failed => failed.Exception, CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return removal.WaitAsync(leaseLost);
    }
}
