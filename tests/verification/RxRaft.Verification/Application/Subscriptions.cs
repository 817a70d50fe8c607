using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Change = RxRaft.FeedItem<RxRaft.Verification.Application.Book>;
using IBookClient = RxRaft.IRaftClient<RxRaft.Verification.Application.Book>;

namespace RxRaft.Verification.Application;

/// <summary>What runs on the order book for the life of a process: a named stream, the feed, and an observed query.</summary>
internal sealed class Subscriptions(Shop shop, Acknowledgements counts, Func<SwarmProcess, bool> hasBook)
{
    private static readonly Fault[] Removals = [Faults.MemberChange, Faults.LostDisk, Faults.OutdatedDisk, Faults.DamagedLog];

    /// <summary>For each job, the number of orders that it has last seen, and the number that it must reach to count as current.</summary>
    private readonly Dictionary<Job, (long Seen, long Goal)> positions = [];

    /// <summary>The guides let a subscription fail if it loses data or session, its node stops applying, or upgrades are held.</summary>
    private bool MayFail => shop.DataLossCount > 0 || shop.HasSmallLimits
        || shop.Release is Release.FirstStateMachine or Release.MainBesideNamed
        || shop.Swarm.Incidents.Any(one => FragileNode.IsStoppedBy(one.Fault) || one.Fault == Faults.DamagedSnapshot);

    public static void AddTo(Shop shop, Acknowledgements counts, Func<SwarmProcess, bool> hasBook) =>
        new Subscriptions(shop, counts, hasBook).AddRules();

    private void AddRules()
    {
        if (shop.Random.NextBool(0.35)) Add("streams", ImportAsync, job => job.HasWaitedFor(10));
        if (shop.Random.NextBool(0.4)) Add("feeds", FollowAsync, job => job.HasWaitedFor(10));
        if (shop.Random.NextBool(0.3))
            Add("observations", ObserveAsync, job => job.HasWaitedFor(10) && positions.GetValueOrDefault(job).Seen < counts.Highest);
    }

    private void Add(string name, Func<Job, CancellationToken, Task> run, Func<Job, bool> isBehind)
    {
        var jobs = shop.AddJob(hasBook, job => job.RepeatAsync(1, end => RunAsync(job, end)));
        shop.ExpectProgress($"{name} continue", jobs, isBehind, promptSeconds: 18);

        async Task RunAsync(Job job, CancellationToken end)
        {
            var subscription = run(job, end);
            await Task.WhenAny(subscription);
            var cause = subscription.Exception?.InnerException?.Message ?? "it has completed";
            var isExcused = end.IsCancellationRequested || job.IsStopping || MayFail || IsRemoval(cause);
            shop.Swarm.Assert($"{name} outlast faults", isExcused, $"{job}: {cause}");
            await subscription;
        }
    }

    /// <summary>The operator removes a node that still runs, for good or to add it again.</summary>
    private bool IsRemoval(string cause) => cause.Contains("no longer a member", StringComparison.Ordinal) && shop.FindRecent(TimeSpan.Zero)
        .Any(one => Removals.Contains(one.Fault));

    private Task ImportAsync(Job job, CancellationToken end)
    {
        var file = $"{job.Process}.csv";
        var ticks = Observable.Interval(TimeSpan.FromSeconds(2), job.Get<IScheduler>());
        return job.Get<IBookClient>()
            .ProposeResumable(file, applied => ticks.Select(BookCommand (tick) => new BookCommand.Import(file, applied + tick)))
            .ForEachAsync(_ => job.ServedAt = shop.Swarm.Now, end);
    }

    /// <remarks>The simulated nodes check the keys of the observed lines. A migration changes one of them without a command.</remarks>
    private Task ObserveAsync(Job job, CancellationToken end)
    {
        var book = job.Get<IBookClient>();
        return book.Observe(OrderBook.Summary, OrderBook.Stock.ForEach(0, 1), OrderBook.Lines.For($"{job.Process}.csv"))
            .CombineLatest(book.Observe(OrderBook.Lines.For("migrated")), (view, _) => view)
            .ForEachAsync(OnView, end);

        void OnView((BookSummary Summary, IReadOnlyList<long> Stock, long Lines) view)
        {
            var total = view.Summary.Count + view.Stock.Sum();
            shop.Swarm.Assert("a view shows one state", total == 2 * OrderBook.ItemsPerShelf, $"{job}: {total} items in {view}");
            OnSeen(job, view.Summary.Count);
        }
    }

    private Task FollowAsync(Job job, CancellationToken end)
    {
        var count = 0L;
        if (!shop.Random.NextBool(0.5)) return ReadSlowlyAsync();

        var book = job.Get<IBookClient>();
        var changes = shop.Swarm.Seed % 2 == 0 ? book.ObserveFeed(OrderBook.ByType.For(nameof(BookCommand.Place))) : book.ObserveFeed();
        return changes.ForEachAsync(OnChange, end);

        // Like a projection that commits now and then, while further items arrive.
        async Task ReadSlowlyAsync()
        {
            var nextCommit = TimeSpan.Zero;
            await foreach (var change in job.Get<IBookClient>().ReadFeedAsync(cancellationToken: end))
            {
                OnChange(change);
                if (shop.Swarm.Now < nextCommit) continue;

                await job.WaitAsync(shop.Random.NextBetween(0, 3), end);
                nextCommit = shop.Swarm.Now + TimeSpan.FromSeconds(0.5);
            }
        }

        void OnChange(Change change)
        {
            if (change is Change.CaughtUp) OnSeen(job, count);
            if (change is Change.Reset reset) count = reset.State.Count;
            if (change is not Change.Applied applied) return;

            if (applied.Command is BookCommand.Place) count++;
            shop.Swarm.Assert("the feed has each command once", count.Equals(applied.Result), $"{job}: {applied.Result} is not {count}");
        }
    }

    private void OnSeen(Job job, long count)
    {
        var goal = Math.Min(positions.GetValueOrDefault(job).Goal, counts.Highest);
        if (count >= goal) job.ServedAt = shop.Swarm.Now;
        positions[job] = (count, count >= goal ? counts.Highest : goal);
    }
}
