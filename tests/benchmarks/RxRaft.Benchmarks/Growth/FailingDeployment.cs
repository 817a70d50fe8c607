using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using RxRaft.Hosting;
using static System.FormattableString;

namespace RxRaft.Benchmarks;

/// <summary>The largest group in an outage of its store: each partition moves at each failure, all the time.</summary>
internal sealed class FailingDeployment() : Deployment(replicaCount: 3)
{
    private static readonly TimeSpan Outage = TimeSpan.FromMinutes(10), CommandInterval = TimeSpan.FromMilliseconds(50);

    private volatile bool isStoreDown = true;
    private int failures, running;

    /// <summary>Runs one outage while another client sends commands, and returns a sentence with the result.</summary>
    public static async Task<string> RunAsync()
    {
        await using var deployment = new FailingDeployment();
        await deployment.StartVotersAsync();
        await deployment.StartReplicasAsync();
        var latencies = await deployment.MeasureCommandsAsync();

        deployment.isStoreDown = false;
        var recovery = Stopwatch.StartNew();
        await deployment.WaitForAllWorkAsync();
        return Invariant($"{deployment.failures:N0} failed runs, {deployment.Losses} leases lost. {latencies.Count:N0} commands: ")
            + Invariant($"median {latencies[latencies.Count / 2]:N1} ms, p99 {latencies[latencies.Count * 99 / 100]:N0} ms, ")
            + Invariant($"longest {latencies[^1]:N0} ms. All work ran {recovery.Elapsed.TotalSeconds:N0} s after the outage.");
    }

    public override Task WaitForAllWorkAsync() => WaitAsync(() => running == MemberDeployment.Partitions);

    protected override void Register(RaftBuilder raft) => raft.AddWorkers();

    protected override Task BeginWorkAsync(int index)
    {
        _ = GetReplica(index).Get<RaftWorkers>().Join("failing", MemberDeployment.Partitions).RunWhileOwnerAsync(WorkAsync);
        return WaitAsync(() => GetReplica(index).Joins > 0);
    }

    /// <returns>Their latencies in milliseconds, sorted.</returns>
    private async Task<List<double>> MeasureCommandsAsync()
    {
        await using var remote = RaftClient.Connect(new() { Cluster = "service", Addresses = Servers.Addresses }, new Bank());
        var bank = remote.GetClient<Accounts>();
        var latencies = new List<double>();
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Outage; await LockComparison.PauseAsync(CommandInterval))
        {
            var start = clock.Elapsed;
            await bank.ProposeAsync(new Deposit("a0", 1));
            latencies.Add((clock.Elapsed - start).TotalMilliseconds);
        }

        latencies.Sort();
        return latencies;
    }

    private Task WorkAsync(PartitionContext partition, CancellationToken stop)
    {
        if (isStoreDown)
        {
            Interlocked.Increment(ref failures);
            throw new IOException("The store is down");
        }

        Interlocked.Increment(ref running);
        stop.Register(() => Interlocked.Decrement(ref running));
        return new TaskCompletionSource().Task.WaitAsync(stop);
    }
}
