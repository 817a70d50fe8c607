using System.Collections.Concurrent;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

/// <summary>Passes the grants of the cluster to the waiters of one provider. Thread-safe.</summary>
internal sealed class GrantObserver
{
    /// <summary>The time until the observation ends without waiters.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<long, LeaseHandle> expected = [];
    private readonly IObservable<Grant[]> observation;

    public GrantObserver(IObservable<Grant[]> grants, IScheduler scheduler) => observation = grants
        .RetryRequests(scheduler)
        .Catch(Observable.Empty<Grant[]>())     // the node or client has ended, and with it the lease of this process
        .Do(OnGrants)
        .IgnoreElements()
        .Publish()
        .RefCount(Delay, scheduler);

    /// <summary>Adds a request before its command is sent, since the grant may be observed before the result arrives.</summary>
    public void Expect(LeaseHandle lease) => expected[lease.Id.Number] = lease;

    public void Forget(LeaseHandle lease) => expected.TryRemove(lease.Id.Number, out _);

    /// <summary>Keeps the observation running. Only waiters need it.</summary>
    public IDisposable Observe() => observation.Subscribe();

    /// <summary>Takes the result of a release, which names the waiters of this provider that have got the lock.</summary>
    public void OnReleased(LockResult result)
    {
        if (result is LockResult.Released { Grants: [_, ..] grants }) OnGrants(grants);
    }

    private void OnGrants(IEnumerable<Grant> grants)
    {
        foreach (var grant in grants) expected.GetValueOrDefault(grant.Number)?.Hold(grant.Token);
    }
}
