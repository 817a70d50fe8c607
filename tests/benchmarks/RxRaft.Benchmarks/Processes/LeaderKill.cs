using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>The milliseconds until a write is acknowledged that was sent after the leader's end. Infinite if none is in 10 s.</summary>
internal sealed record LeaderKill(double FromClose, double FromKill)
{
    private const int WritersPerNode = 4;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>Kills the leader with SIGKILL while clients write at all nodes.</summary>
    /// <returns>Null if another node became the leader before the kill. Then no node is killed.</returns>
    public static async Task<LeaderKill?> MeasureAsync(ServerCluster cluster)
    {
        var leader = await cluster.WaitForLeaderAsync();
        using var toLeader = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await toLeader.ConnectAsync(IPAddress.Loopback, cluster.GetClientPort(leader));
        using var stop = new CancellationTokenSource(3 * MaxWait);

        // Opens the connections for the later writes, which is no part of a fail-over.
        await Task.WhenAll(ServerCluster.NodeIds.SelectMany(id => Enumerable.Repeat(id, 3 * WritersPerNode))
            .Select(id => cluster.TryWriteAsync(id, stop.Token)));
        var isKilled = false;
        var writes = ServerCluster.NodeIds.SelectMany(id => Enumerable.Repeat(id, WritersPerNode)).Select(KeepWritingAsync).ToList();
        try
        {
            await Observable.Timer(TimeSpan.FromMilliseconds(Random.Shared.Next(200, 300)));
            if (!(await cluster.GetStatusAsync(leader, stop.Token)).IsLeader) return null;

            // A thread of its own, so that the closing of the sockets is not noticed late.
            var result = await Task.Factory.StartNew(Kill, stop.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            cluster.Kill(leader);
            return result;
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(writes);
        }

        LeaderKill Kill()
        {
            var watch = Stopwatch.StartNew();
            isKilled = true;
            cluster[leader].Kill();
            toLeader.Poll(MaxWait, SelectMode.SelectRead);
            var closedAt = watch.Elapsed.TotalMilliseconds;
            var acknowledgedAt = WaitForWrite(cluster, leader, watch, writes, stop.Token);
            return new(acknowledgedAt - closedAt, acknowledgedAt);
        }

        async Task KeepWritingAsync(int id)
        {
            while (!stop.IsCancellationRequested && !(isKilled && id == leader))
                if (!await cluster.TryWriteAsync(id, stop.Token)) await Observable.Timer(RetryInterval);
        }
    }

    /// <summary>Starts new writes at intervals: etcd loses those that it forwards to the dead leader, and DotNext rejects them.</summary>
    private static double WaitForWrite(
        ServerCluster cluster, int killed, Stopwatch watch, List<Task> writes, CancellationToken cancellationToken)
    {
        var acknowledged = new TaskCompletionSource<double>();
        while (watch.Elapsed < MaxWait)
        {
            writes.AddRange(ServerCluster.NodeIds.Where(id => id != killed).Select(WriteAsync));
            if (acknowledged.Task.Wait(RetryInterval, cancellationToken)) return acknowledged.Task.Result;
        }

        return double.PositiveInfinity;

        async Task WriteAsync(int id)
        {
            if (await cluster.TryWriteAsync(id, cancellationToken)) acknowledged.TrySetResult(watch.Elapsed.TotalMilliseconds);
        }
    }
}
