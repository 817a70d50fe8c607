using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Runs the work that a node does only while it is the leader.</summary>
/// <param name="lease">The term in which the node holds its lease, or none: the current value and every change.</param>
/// <param name="scheduler">Starts the work.</param>
/// <param name="cancel">Cancels the token of the work at once. Its callbacks may run later.</param>
internal sealed class LeaderWorkRunner(IObservable<Option<Term>> lease, IScheduler scheduler, Action<CancellationTokenSource> cancel)
{
    private readonly Lock gate = new();
    private Seq<LeaderWorkItem> workItems = [];

    /// <summary>Runs work in every lease, until it fails, the node stops or the token is cancelled.</summary>
    public async Task Run(Func<Term, CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        var workItem = new LeaderWorkItem(work, scheduler, cancel);
        lock (gate) workItems = workItems.Add(workItem);
        try
        {
            using var leaseSubscription = lease.Subscribe(workItem);
            using var cancellation = cancellationToken.Register(() => workItem.Stop(error: null));
            await workItem.Completion.ConfigureAwait(false);
        }
        finally
        {
            lock (gate) workItems = workItems.Filter(other => other != workItem).Strict();
        }
    }

    /// <summary>Whether the calling code is part of this work.</summary>
    public bool IsCaller
    {
        get
        {
            lock (gate) return workItems.Exists(workItem => workItem == LeaderWorkItem.Current.Value);
        }
    }

    /// <summary>Cancels all work.</summary>
    /// <returns>Completes when all work has returned, except for work that calls this method itself.</returns>
    public Task Stop(Exception? error)
    {
        Seq<LeaderWorkItem> all;
        lock (gate) all = workItems;
        foreach (var workItem in all) workItem.Stop(error);
        return Task.WhenAll(all.Filter(workItem => workItem != LeaderWorkItem.Current.Value).Map(workItem => workItem.Completion).Strict());
    }
}
