using System.Linq;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>The program of <see cref="StarvationTests"/>: it takes a lock, and then blocks its whole thread pool for ever.</summary>
/// <remarks>It answers each line of its input when a later renewal was confirmed, or the lock is lost.</remarks>
internal static class StarvedHolder
{
    public static void Main(string[] arguments)
    {
        var host = LockHosts.CreateHost(arguments);
        host.Start();
        var handle = host.Services.GetRequiredService<RaftLockProvider>().CreateLock("a").Acquire();
        var lost = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken).Token;
        GiveUpLeadership(host);
        BlockThreadPool();
        var probe = Task.Run(() => { });
        Console.WriteLine("held");

        while (Console.ReadLine() is not null)
        {
            // The first renewal may have been sent before the line.
            for (var renewals = 0; renewals < 2; renewals++)
            {
                var before = GetLease(handle).ValidUntil;
                SpinWait.SpinUntil(() => lost.WaitHandle.WaitOne(10) || GetLease(handle).ValidUntil > before);
            }

            Console.WriteLine(probe.IsCompleted ? "not starved" : lost.IsCancellationRequested ? "lost" : "renewed");
        }

        Environment.Exit(0);
    }

    /// <summary>So the renewals go to another voter first, if there is one.</summary>
    private static void GiveUpLeadership(IHost host)
    {
        var node = host.Services.GetRequiredService<RaftGroup>().NodeServices?.GetRequiredService<RaftNode>();
        while (node?.Status is { Role: NodeRole.Leader, Configuration.Voters.Count: > 1 }) node.TransferLeadershipAsync(new(2)).Wait();
    }

    private static void BlockThreadPool()
    {
        ThreadPool.SetMinThreads(4, 4);
        ThreadPool.SetMaxThreads(4, 4);
        var (never, blocked) = (new ManualResetEvent(false), new CountdownEvent(4));
        _ = Task.Run(() => Parallel.ForEach(Enumerable.Range(0, 100), _ =>
        {
            blocked.Signal();
            never.WaitOne();
        }));
        blocked.Wait();
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "lease")]
    private static extern ref Lease GetLease(RaftLockHandle handle);
}
