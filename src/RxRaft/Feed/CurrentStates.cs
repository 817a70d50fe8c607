using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The states of a node, from the moment at which a linearizable read has shown that it is current (§6.4).</summary>
/// <remarks>Before that, it may be replaying its log or be cut off, with an older state than a user has seen.</remarks>
internal static class CurrentStates
{
    /// <summary>The observers must not throw: see <see cref="ObserverGuard"/>.</summary>
    public static IObservable<(LogIndex Index, TState State)> Observe<TState, TCommand, TResult>(
        NodeFeed<TState, TCommand, TResult> feed, ClientRequests requests)
    {
        return Observable.Create<(LogIndex, TState)>(observer =>
        {
            var unsubscribed = new CancellationDisposable();
            var subscription = new SingleAssignmentDisposable();
            _ = SubscribeAsync();
            return new CompositeDisposable(unsubscribed, subscription);

            async Task SubscribeAsync()
            {
                var states = await WaitUntilCurrentAsync(feed.States, requests, unsubscribed.Token).ContinueInline();
                feed.Observers.Run(() => subscription.Disposable = states.Subscribe(observer));
            }
        });
    }

    /// <returns>What the observer gets from then on.</returns>
    private static async Task<IObservable<(LogIndex, TState)>> WaitUntilCurrentAsync<TState>(
        IObservable<(LogIndex, TState)> states, ClientRequests requests, CancellationToken unsubscribed)
    {
        while (true)
        {
            try
            {
                await requests.Repeat(end => requests.Confirm(end, unsubscribed), unsubscribed).ContinueInline();
                return states;
            }
            catch (RaftRequestException failure)
            {
                // A timeout ends only this read: an observation waits without a limit.
                if (failure.Failure == RequestFailure.Rejected) return Observable.Throw<(LogIndex, TState)>(failure);
            }
            catch (Exception failure) when (failure is ObjectDisposedException or OperationCanceledException)
            {
                return states.IgnoreElements();     // ends as the node has ended
            }
        }
    }
}
