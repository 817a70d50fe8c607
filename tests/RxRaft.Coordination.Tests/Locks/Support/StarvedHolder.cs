using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>The program of <see cref="StarvationTests"/>: it takes a lock, and then blocks its whole thread pool for ever.</summary>
/// <remarks>
/// In a node, a caller also blocks after its <c>await</c>. The program answers each line of its input when a later renewal was confirmed,
/// or the lock is lost.
/// </remarks>
internal static class StarvedHolder
{
    public const string Command = "hold";

    public static int Main(string[] arguments)
    {
        if (arguments is not [Command, .. var options]) return TestProgram.RunAsync(arguments).GetAwaiter().GetResult();

        Hold(options);
        return 0;
    }

    private static void Hold(string[] arguments)
    {
        var host = LockHosts.BuildHost(arguments);
        host.Start();
        var handle = host.Services.GetRequiredService<RaftLockProvider>().CreateLock("a").Acquire();
        var lost = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken).Token;
        GiveUpLeadership(host);
        if (host.Services.GetService<IRaftNode>() is { } node) BlockAfterAwait(node);
        BlockThreadPool();
        var probe = Task.Run(() => { });
        Console.WriteLine("held");

        while (Console.ReadLine() is not null)
        {
            // The first renewal may have been sent before the line.
            for (var renewals = 0; renewals < 2; renewals++)
            {
                var before = GetValidity(host);
                SpinWait.SpinUntil(() => lost.WaitHandle.WaitOne(10) || GetValidity(host) > before);
            }

            Console.WriteLine(probe.IsCompleted ? "not starved" : lost.IsCancellationRequested ? "lost" : "renewed");
        }

        Environment.Exit(0);
    }

    /// <summary>So the renewals go to another voter first, if there is one.</summary>
    private static void GiveUpLeadership(IHost host)
    {
        var node = host.Services.GetService<IRaftNode>() is null ? null : host.Services.GetNode();
        while (node?.Status is { Role: NodeRole.Leader, Membership.Voters.Count: > 1 }) node.TransferLeadershipAsync(new(2)).Wait();
    }

    private static void BlockAfterAwait(IRaftNode node)
    {
        var (never, blocked) = (new ManualResetEvent(false), new ManualResetEvent(false));
        _ = Task.Run(async () =>
        {
            // An answer that is already there does not move the caller.
            while (Thread.CurrentThread.IsThreadPoolThread) await node.GetClient<LockTable>().ReadStateAsync();
            blocked.Set();
            never.WaitOne();
        });
        blocked.WaitOne();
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

    private static TimeSpan? GetValidity(IHost host) =>
        (host.Services.GetRequiredKeyedService<LeaseKeeper>("locks").Schedule.Lease.Case as LocalLease)?.ValidUntil.SinceStart;
}
