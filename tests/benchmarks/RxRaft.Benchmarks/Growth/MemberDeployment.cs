using System.Diagnostics;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using RxRaft.Hosting;

namespace RxRaft.Benchmarks;

/// <summary>20 replicas share the members of one large group. Each also has one member of every further group.</summary>
internal sealed class MemberDeployment(int members, int furtherGroups = 0) : Deployment(replicaCount: 20)
{
    /// <summary>Of each group.</summary>
    public const int Partitions = 4_096;

    private const string LargeGroup = "large";

    private int running, starts, owners;
    private long lastStart;

    /// <summary>How often the work on a partition has begun.</summary>
    public int Starts => starts;

    public TimeSpan TimeSinceLastStart => Stopwatch.GetElapsedTime(lastStart);

    public override Task WaitForAllWorkAsync() =>
        WaitAsync(() => running == Partitions * (1 + furtherGroups) && owners == members + ReplicaCount * furtherGroups);

    /// <summary>Adds a member to the large group until it has its share, and waits until the others have taken that back.</summary>
    public async Task JoinAndLeaveAsync()
    {
        var share = 0;
        await using (Join(replica: 0, LargeGroup, onStart: () => Interlocked.Increment(ref share)))
            await WaitAsync(() => share >= Partitions / (members + 1));
        await WaitForAllWorkAsync();
    }

    protected override void Register(RaftBuilder raft) => raft.AddWorkers();

    protected override Task BeginWorkAsync(int index)
    {
        string[] groups =
        [
            .. Enumerable.Range(0, members).Where(member => member % ReplicaCount == index).Select(_ => LargeGroup),
            .. Enumerable.Range(0, furtherGroups).Select(group => $"further-{group}"),
        ];
        foreach (var group in groups) Join(index, group);
        return WaitAsync(() => GetReplica(index).Joins >= groups.Length);
    }

    private WorkerGroup Join(int replica, string name, Action? onStart = null)
    {
        var (group, owned) = (GetReplica(replica).Get<RaftWorkers>().Join(name, Partitions), 0);
        group.WhileOwner(_ => Observable.Create<int>(_ =>
        {
            lastStart = Stopwatch.GetTimestamp();
            Interlocked.Increment(ref starts);
            if (Interlocked.Increment(ref owned) == 1) Interlocked.Increment(ref owners);
            Interlocked.Increment(ref running);
            onStart?.Invoke();
            return () =>
            {
                Interlocked.Decrement(ref running);
                if (Interlocked.Decrement(ref owned) == 0) Interlocked.Decrement(ref owners);
            };
        })).Subscribe();
        return group;
    }
}
