using System.Collections.Concurrent;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Hosting;

namespace RxRaft.Benchmarks;

/// <summary>Three new voters with default settings, and the replicas of a service that gives them work.</summary>
internal abstract class Deployment(int replicaCount) : IAsyncDisposable
{
    private const int WarmUpCommands = 30_000;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10), MaxWait = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<int, Replica> replicas = [];
    private int lostByStopped;

    public WorkerServers Servers { get; } = new(hasBank: true, hasLocks: true);

    public int ReplicaCount => replicaCount;

    /// <summary>The leases or locks that replicas have lost so far. None of them is ever killed.</summary>
    public virtual int Losses => lostByStopped + replicas.Values.Sum(replica => replica.LostLeases);

    /// <exception cref="TimeoutException">The condition is still false after minutes.</exception>
    public static async Task WaitAsync(Func<bool> condition) =>
        await Observable.Interval(PollInterval).FirstAsync(_ => condition()).Timeout(MaxWait);

    /// <summary>Starts the voters, and has .NET compile their code, which would otherwise be most of the measured time.</summary>
    public async Task StartVotersAsync()
    {
        Servers.StartNodes();
        await Servers.WaitForLeaderAsync();
        await using var remote = RaftClient.Connect(new() { Cluster = "service", Addresses = Servers.Addresses }, new Bank());
        var bank = remote.GetClient<Accounts>();
        var callers = new ParallelOptions { MaxDegreeOfParallelism = 16 };
        await Parallel.ForAsync(
            0, WarmUpCommands, callers, async (account, stop) => await bank.ProposeAsync(new Deposit($"a{account}", 1), stop));
    }

    public Task StartReplicasAsync() => Task.WhenAll(Enumerable.Range(0, replicaCount).Select(StartReplicaAsync));

    /// <summary>Stops a replica before it starts the next one, because at a limit there is no room for both.</summary>
    public async Task ReplaceReplicaAsync(int index)
    {
        await EndWorkAsync(index);
        await StopReplicaAsync(index);
        await StartReplicaAsync(index);
    }

    /// <summary>Waits until all work is seen to run, from now on.</summary>
    /// <exception cref="TimeoutException">Some of it does not.</exception>
    public abstract Task WaitForAllWorkAsync();

    /// <summary>Waits for the time at which a fault does the most harm.</summary>
    public virtual Task WaitForPeakAsync() => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        using (Servers) await Task.WhenAll(replicas.Keys.Select(StopReplicaAsync));
    }

    protected Replica GetReplica(int index) => replicas[index];

    protected abstract void Register(RaftBuilder raft);

    /// <summary>Gives a new replica its work, and waits until the cluster has accepted that.</summary>
    protected abstract Task BeginWorkAsync(int index);

    /// <summary>Ends the work that the host of a replica does not end by itself.</summary>
    protected virtual Task EndWorkAsync(int index) => Task.CompletedTask;

    private async Task StartReplicaAsync(int index)
    {
        await (replicas[index] = new(Servers, Register)).StartAsync();
        await BeginWorkAsync(index).WaitAsync(MaxWait);
    }

    private async Task StopReplicaAsync(int index)
    {
        if (!replicas.TryRemove(index, out var replica)) return;

        await replica.StopAsync();
        Interlocked.Add(ref lostByStopped, replica.LostLeases);
    }
}
