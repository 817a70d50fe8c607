using System.Diagnostics.CodeAnalysis;
using System.Reactive.Disposables;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Gets the timeout of a command that may have been applied. Returns whether its attempts go on, with a new deadline.</summary>
internal delegate bool TimeoutHandler(RaftRequestException timeout);

/// <summary>One command for any number of subscriptions, which is applied at most once. Thread-safe.</summary>
/// <remarks>
/// §6.3. All subscriptions share one call, and so one number in the session. That call continues without a subscriber, because
/// the cluster stores the results of all later commands of the session until it has ended.
/// </remarks>
/// <param name="propose">Makes a call. It is used again only if the last call has certainly had no effect.</param>
/// <param name="onAbandoned">Gets a call that goes on, whenever a subscriber ends without its outcome.</param>
[SuppressMessage("Design", "CA1001", Justification = "The subject keeps the outcome for later subscribers")]
internal sealed class SharedProposal<T>(Func<TimeoutHandler, Task<T>> propose, Action<Task> onAbandoned) : IObservable<T>
{
    private readonly Lock gate = new();
    private AsyncSubject<T> outcome = new();

    /// <summary>That of the command's creator, or else of a subscriber. <c>Retry</c> subscribes outside their flow.</summary>
    private HeldLease? lease = LeaseScope.CurrentLease;

    private bool hasCall, wasSubscribedSinceTimeout;
    private volatile Task? call;

    /// <param name="observer">Must be quick, and must not throw.</param>
    public IDisposable Subscribe(IObserver<T> observer)
    {
        AsyncSubject<T> current;
        bool needsCall;
        lock (gate)
        {
            (current, needsCall) = (outcome, !hasCall);
            hasCall = wasSubscribedSinceTimeout = true;
            lease ??= LeaseScope.CurrentLease;
        }

        var subscription = current.Subscribe(observer);
        if (needsCall) _ = CallAsync();
        return Disposable.Create(() =>
        {
            subscription.Dispose();
            NoteIfAbandoned();
        });
    }

    private void NoteIfAbandoned()
    {
        if (call is { IsCompleted: false } running) onAbandoned(running);
    }

    private async Task CallAsync()
    {
        try
        {
            var started = StartCall();
            call = started;
            var result = await started.ContinueInline();
            outcome.OnNext(result);
            outcome.OnCompleted();
        }
        catch (RaftException failure) when (failure.IsRetrySafe)
        {
            FailCurrentSubscribers(failure, callContinues: false);
        }
        catch (RaftRequestException failure)
        {
            outcome.OnError(new RaftRequestException(RequestFailure.Unknown,
                $"{failure.Message}. This observable will not send the command again, because it might be applied twice: "
                + "read the state to learn what has happened"));
        }
        catch (Exception failure)
        {
            outcome.OnError(failure);
        }
    }

    private Task<T> StartCall()
    {
        using var scope = lease is null ? null : new LeaseScope(lease);
        return propose(OnTimeout);
    }

    private bool OnTimeout(RaftRequestException timeout)
    {
        lock (gate)
            if (!wasSubscribedSinceTimeout) return false;

        NoteIfAbandoned();
        FailCurrentSubscribers(timeout, callContinues: true);
        return true;
    }

    private void FailCurrentSubscribers(Exception failure, bool callContinues)
    {
        AsyncSubject<T> failed;
        lock (gate)
        {
            (failed, outcome) = (outcome, new());
            hasCall = callContinues;
            wasSubscribedSinceTimeout = false;
        }

        failed.OnError(failure);
    }
}
