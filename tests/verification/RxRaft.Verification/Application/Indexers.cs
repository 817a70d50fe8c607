using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;

namespace RxRaft.Verification.Application;

/// <summary>A group of workers, as in guides/workers.md: with tasks, or with observables.</summary>
internal sealed class Indexers
{
    private const string Group = "indexers";

    /// <summary>For how long a partition may stay away from its home.</summary>
    private static readonly TimeSpan LongestStay = TimeSpan.FromMinutes(15);

    private readonly Shop shop;
    private readonly string[] firstPartitions, nextPartitions;
    private readonly bool usesObservables;
    private readonly IEnumerable<Job> members;
    private readonly Dictionary<Job, IReadOnlyList<GroupMember>> seenMembers = [];

    private Indexers(Shop shop)
    {
        this.shop = shop;
        firstPartitions = ChoosePartitions();
        nextPartitions = shop.Random.NextBool(0.7) ? ChoosePartitions() : firstPartitions;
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

    public bool IsBalanced => Shares.Values is var shares && shares.Sum() == Partitions.Length && shares.Max() - shares.Min() <= 1;

    public bool AreListsCurrent => members.All(SeesAllMembers);

    private Store Store => shop.Store;

    /// <remarks>The last process is a client. No rule is checked in the middle of a rollout.</remarks>
    private string[] Partitions => GetPartitions(shop.Swarm.Processes[^1]);

    private IEnumerable<string> Unserved => Partitions.Where(partition => !Store.IsServed(partition));

    private IEnumerable<string> Late => Unserved.Where(partition => !shop.Swarm.MayWaitAfterCrashes($"group:{Group}", partition));

    private IEnumerable<string> Neglected => Late.Where(partition => Store.CanBeServed(partition) && !HasCrashLoop());

    private IEnumerable<Work> Overdue => Store.Overdue.Where(work => members.Contains(work.Job));

    public static void AddTo(Shop shop) => new Indexers(shop).AddRules();

    private void AddRules()
    {
        shop.Register((_, raft) => raft.AddWorkers());
        Store.AddFaults();
        Store.AddFaults(firstPartitions);

        var handovers = new HandoverCheck(shop, this);
        if (usesObservables || shop.CleanupSeconds == 0)
            shop.Swarm.Always("a single change moves only what it must, in time", handovers.Check, () => handovers.Problem);

        var kind = usesObservables ? "observables" : "tasks";
        shop.Swarm
            .Eventually($"{kind} serve all partitions", () => !Neglected.Any(), Shop.RecoveryLimit,
                () => $"Not {string.Join(", ", Neglected)}")
            .Eventually("members have equal shares", () => HasFaults() || Unserved.Any() || IsBalanced,
                Shop.RecoveryLimit + LongestStay + Store.ProgressDelay)
            .Eventually("healthy work has equal shares", () => HasFaults() || Store.WasEverFaulty || Unserved.Any() || IsBalanced,
                Shop.RecoveryLimit)
            .HoldsOrIsReported($"{kind} that do not run are reported", () => !NeedsReport() || !members.Any(), Group)
            .Eventually("PartitionsUnserved ends with its cause", () => !HasNeedlessAlarm(), Shop.RecoveryLimit + Store.ProgressDelay);
        shop.ExpectSteady("partitions stay served", () => !Neglected.Any(), forSeconds: 8, withinSeconds: 120);
        shop.ExpectPromptly("partitions pass on", () => !Late.Any() || shop.MayDelayLeases() || !HasHealthyMember(), seconds: 18);
        shop.ExpectAlarm(WorkerAlarms.PartitionsUnserved, "work that fails or is stuck", IsAlarmDue, promptSeconds: 58);
        shop.ExpectCheck("raft-workers", process => HasUnhealthyMember(process) ? false : null, withinSeconds: 16);
        shop.ExpectProgress("members see each other", members, job => !HasFaults() && !SeesAllMembers(job));
        shop.ExpectProgress("healthy members join again", members, job => seenMembers.ContainsKey(job) && !SeesItself(job));
    }

    private string[] ChoosePartitions() => [.. Enumerable.Range(0, 1 + shop.Random.NextInt(9)).Select(number => $"partition {number}")];

    private string[] GetPartitions(SwarmProcess process) => process.HasNextRelease ? nextPartitions : firstPartitions;

    /// <summary>Such a member gets a share at each start, which waits until its lease expires.</summary>
    private bool HasCrashLoop() => shop.FindRecent(TimeSpan.Zero).Any(one => one.Fault == Faults.CrashLoop && shop.HasWork(one.Process));

    private bool HasHealthyMember() => members.Any(job => job.Process.IsHealthy);

    private bool IsAlarmDue() => HasHealthyMember() && NeedsReport();

    private bool NeedsReport() => !Unserved.All(Store.HangsUnnoticed) && !HasCrashLoop();

    private bool HasNeedlessAlarm() => !Unserved.Any() && !Overdue.Any() && shop.Swarm.Processes
        .Any(node => node.IsHealthy && node.Alarms.Any(alarm => alarm.Kind == WorkerAlarms.PartitionsUnserved));

    private bool HasUnhealthyMember(SwarmProcess process) => members.Any(job => job.Process == process) && !shop.IsIdle
        && (shop.IsCutOff(process) || Overdue.Any(work => work.Job.Process == process) || FailsAlone(process));

    /// <summary>With other members, the partition would move on.</summary>
    private bool FailsAlone(SwarmProcess process) =>
        shop.Swarm.Processes.Count(shop.HasWork) == 1 && shop.FindRecent(TimeSpan.FromSeconds(15)).Count() == 1
        && Store.Has(WorkFault.Throws, process, Partitions[0]);

    private bool HasFaults() => shop.FindRecent(TimeSpan.Zero).Any();

    private bool SeesItself(Job job) => seenMembers[job].Any(member => member.Value == job.Process.Name);

    private bool SeesAllMembers(Job job) => seenMembers.GetValueOrDefault(job, []).Select(member => member.Value)
        .Order(StringComparer.Ordinal).SequenceEqual(members.Select(member => member.Process.Name).Order(StringComparer.Ordinal));

    private async Task WorkAsync(Job job, CancellationToken end)
    {
        if (job.IsStopping) return;

        await using var group = job.Get<RaftWorkers>().Join(Group, GetPartitions(job.Process).Length, job.Process.Name);
        using var watching = group.Members.Subscribe(list => seenMembers[job] = list);
        if (usesObservables)
        {
            using var working = group.WhileOwner(partition => Observe(CreateWork(job, partition, context: null, CancellationToken.None)))
                .Subscribe(_ => { });
            await job.WaitAsync(Timeout.InfiniteTimeSpan.TotalSeconds, end);
        }
        else
        {
            await group.RunWhileOwnerAsync((partition, stop) => RunAsync(CreateWork(job, partition, context: partition, stop)), end);
        }
    }

    private async Task RunAsync(Work work)
    {
        await Store.RunAsync(work);
        await Store.CleanUpAsync(work);
    }

    private IObservable<long> Observe(Work work) => Observable.Using(
        () => Store.Begin(work),
        _ => Observable.Interval(TimeSpan.FromSeconds(1), work.Job.Get<IScheduler>()).Do(_ => Store.Write(work)));

    private Work CreateWork(Job job, PartitionContext partition, WorkContext? context, CancellationToken stop)
    {
        Starts++;
        var name = GetPartitions(job.Process)[partition.Number];
        return new(job, name, partition.FencingToken, stop) { IsSupervised = true, Context = context };
    }
}
