using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>A group of workers, as in guides/workers.md: with tasks, or with observables.</summary>
internal sealed class Indexers
{
    private const string Group = "indexers";

    private readonly Shop shop;
    private readonly string[] partitions;
    private readonly bool usesObservables;
    private readonly IEnumerable<Job> members;
    private readonly Dictionary<Job, IReadOnlyList<GroupMember>> seenMembers = [];

    private Indexers(Shop shop)
    {
        this.shop = shop;
        partitions = [.. Enumerable.Range(0, 1 + shop.Random.NextInt(9)).Select(number => $"partition {number}")];
        usesObservables = shop.Random.NextBool(0.3);

        // Idle workers write nothing to the log, except those in a follower.
        members = shop.AddJob(shop.HasWork, job =>
            job.Process.IsNode ? job.RunUntilIdleAsync(end => WorkAsync(job, end)) : WorkAsync(job, job.Stopping));
    }

    /// <summary>How often work has started on a partition.</summary>
    public int Starts { get; private set; }

    /// <summary>The number of partitions on which each running member works.</summary>
    public Dictionary<SwarmProcess, int> Shares =>
        members.ToDictionary(job => job.Process, job => Store.Running.Count(work => work.Job == job));

    public bool IsBalanced => Shares.Values is var shares && shares.Sum() == partitions.Length && shares.Max() - shares.Min() <= 1;

    public bool AreListsCurrent => members.All(SeesAllMembers);

    private Store Store => shop.Store;

    private IEnumerable<string> Unserved => partitions.Where(partition => !Store.IsServed(partition));

    public static void AddTo(Shop shop) => new Indexers(shop).AddRules();

    private void AddRules()
    {
        shop.Register((_, raft) => raft.AddWorkers());
        Store.AddTroubles();
        Store.AddTroubles(partitions);

        // Among fifty kinds of troubles, too few seeds would have those that move partitions.
        if (shop.Random.NextBool(0.4))
            shop.SetWeight(20, Troubles.Stop, Troubles.Kill, Troubles.Crash, Troubles.Isolation, Troubles.Partition);

        var handovers = new HandoverCheck(shop, this);
        var neglected = Unserved.Where(Store.CanBeServed);
        var kind = usesObservables ? "observables" : "tasks";
        shop.Swarm
            .Eventually($"{kind} serve all partitions", () => !neglected.Any(), Shop.RecoveryLimit,
                () => $"Not {string.Join(", ", neglected)}")
            .Eventually("members have equal shares", () => HasTroubles() || Unserved.Any() || IsBalanced, Shop.RecoveryLimit)
            .HoldsOrIsReported($"{kind} that do not run are reported", () => Unserved.All(Store.HangsUnnoticed) || !members.Any(), Group)
            .Always("a single change moves only what it must, in time", handovers.Check, () => handovers.Problem);
        shop.ExpectProgress("members see each other", members, job => !HasTroubles() && !SeesAllMembers(job));
        shop.ExpectProgress("healthy members join again", members, job => seenMembers.ContainsKey(job) && !SeesItself(job));
    }

    private bool HasTroubles() => shop.FindRecent(TimeSpan.Zero).Any();

    private bool SeesItself(Job job) => seenMembers[job].Any(member => member.Value == job.Process.Name);

    private bool SeesAllMembers(Job job) => seenMembers.GetValueOrDefault(job, []).Select(member => member.Value)
        .Order(StringComparer.Ordinal).SequenceEqual(members.Select(member => member.Process.Name).Order(StringComparer.Ordinal));

    private async Task WorkAsync(Job job, CancellationToken end)
    {
        if (job.IsStopping) return;

        await using var group = job.Get<RaftWorkers>().Join(Group, partitions.Length, job.Process.Name);
        using var watching = group.Members.Subscribe(list => seenMembers[job] = list);
        if (usesObservables)
        {
            using var working = group.WhileOwner(partition => Observe(CreateWork(job, partition, CancellationToken.None)))
                .Subscribe(_ => { });
            await job.WaitAsync(TimeSpan.SecondsPerDay, end);
        }
        else
        {
            await group.RunWhileOwnerAsync((partition, stop) => Store.RunAsync(CreateWork(job, partition, stop)), end);
        }
    }

    private IObservable<long> Observe(Work work) => Observable.Using(
        () => Store.Begin(work),
        _ => Observable.Interval(TimeSpan.FromSeconds(1), work.Job.Get<IScheduler>()).Do(_ => Store.Write(work)));

    private Work CreateWork(Job job, OwnedPartition partition, CancellationToken stop)
    {
        Starts++;
        return new(job, partitions[partition.Number], partition.FencingToken, stop);
    }
}
