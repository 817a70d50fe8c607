using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using RxRaft.Coordination;
using static System.FormattableString;

namespace RxRaft.Benchmarks;

/// <summary>Whether the largest sizes that the manual promises survive a killed leader and a rolling deployment.</summary>
internal static class CoordinationLimits
{
    private static readonly (string Title, Func<Deployment> Create)[] Sizes =
    [
        ("1,000 jobs in 40 replicas", () => new JobDeployment(jobs: 1_000, replicas: 40)),
        ("2,000 members of one group, 16,384 partitions in four", () => new MemberDeployment(members: 2_000, furtherGroups: 3)),
        ("100,000 held locks", () => new LockDeployment(held: 100_000)),
    ];

    private static readonly (string Title, Func<Deployment, Task> RunAsync)[] Steps =
    [
        ("start", deployment => deployment.StartReplicasAsync()),
        ("leader killed", KillLeaderAsync),
        ("voters restarted", RestartVotersAsync),
        ("replicas replaced", ReplaceReplicasAsync),
    ];

    /// <summary>Runs all steps once at each size, and returns the table.</summary>
    public static async Task<string> RunAsync()
    {
        var rows = new List<string[]>();
        foreach (var (title, create) in Sizes)
        {
            await using var deployment = create();
            await deployment.StartVotersAsync();
            List<string> row = [title];
            foreach (var step in Steps)
            {
                row.Add(await RunStepAsync(deployment, step.RunAsync));
                Console.Error.WriteLine($"{title}, {step.Title}: {row[^1]}");       // the table takes minutes
            }

            rows.Add([.. row]);
        }

        return Markdown.FormatTable(["", .. Steps.Select(step => step.Title)], rows);
    }

    private static async Task<string> RunStepAsync(Deployment deployment, Func<Deployment, Task> step)
    {
        var (before, clock) = (deployment.Losses, Stopwatch.StartNew());
        try
        {
            await step(deployment);
            clock.Stop();

            // A lease that was not renewed during the step may last for another lifetime.
            await LockComparison.PauseAsync(new LeaseOptions().Lifetime);
            await deployment.WaitForAllWorkAsync();
            return Invariant($"all runs, {deployment.Losses - before:N0} lost ({clock.Elapsed.TotalSeconds:N0} s)");
        }
        catch (TimeoutException failure)
        {
            Console.Error.WriteLine(failure);
            return Invariant($"**not all runs**, {deployment.Losses - before:N0} lost");
        }
    }

    private static async Task KillLeaderAsync(Deployment deployment)
    {
        var leader = await deployment.Servers.WaitForLeaderAsync();
        await deployment.WaitForPeakAsync();
        deployment.Servers.Kill(leader);
        await StartAgainAsync(deployment.Servers, leader);
    }

    /// <summary>The leader is first, so that the leadership moves at least twice.</summary>
    private static async Task RestartVotersAsync(Deployment deployment)
    {
        var leader = await deployment.Servers.WaitForLeaderAsync();
        foreach (var id in ServerCluster.NodeIds.OrderBy(id => id != leader))
        {
            await deployment.Servers.StopNodeAsync(id);
            await StartAgainAsync(deployment.Servers, id);
        }
    }

    /// <summary>Waits for the readiness of the node, as a deployment does before it stops the next one.</summary>
    private static async Task StartAgainAsync(WorkerServers servers, int id)
    {
        servers.StartNodes();
        var isReady = Observable.FromAsync(() => servers.IsReadyAsync(id)).Delay(TimeSpan.FromMilliseconds(100));
        await isReady.Repeat().FirstAsync(ready => ready).Timeout(TimeSpan.FromMinutes(2));
        await servers.WaitForLeaderAsync();
    }

    private static async Task ReplaceReplicasAsync(Deployment deployment)
    {
        for (var index = 0; index < deployment.ReplicaCount; index++) await deployment.ReplaceReplicaAsync(index);
    }
}
