using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification.Workers;

/// <summary>Faults of real processes, which all work on partitions, take one lock in turn, and read settings that keep changing.</summary>
internal sealed class WorkersScenario(ServiceNode[] voters, ServiceNode[] clients, Firewall firewall, FencedStore store, string storeUrl)
    : ServiceScenario([.. voters, .. clients], maxWait: TimeSpan.FromMinutes(2))
{
    /// <summary>Neither five nor six processes get equal shares.</summary>
    private const int Partitions = 16;

    private const int BurstSize = 15_000;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    /// <summary>A partition without a write for this long has no running work.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(0.5);

    /// <summary>The processes without a current fault.</summary>
    private volatile ServiceNode[] healthy = [];

    /// <exception cref="DeployException">A step has failed.</exception>
    public async Task RunAsync()
    {
        BeginStep($"Start {voters.Length} nodes and {clients.Length} clients, with leases of {Lifetime.TotalSeconds} s");
        foreach (var process in Nodes) Start(process);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        var changes = ChangeSettingsAsync(timer);
        await WaitForRecoveryAsync();

        await DisturbAsync("Stop", clients, StopAsync, RestartAsync);
        foreach (var candidates in new[] { clients, voters })
        {
            await DisturbAsync("Kill", candidates, KillAsync, RestartAsync);
            await DisturbAsync("Pause", candidates, victim => Do(() => Pause(victim)), victim => Do(() => Resume(victim)));
            await DisturbAsync("Cut off", candidates, victim => Do(() => firewall.CutOff(victim)), _ => Do(firewall.Heal));
        }

        await FillDiskAsync();
        await MakeUnhealthyAsync(clients[0]);
        await OverloadAsync(clients[0]);
        await OverloadAsync(voters.Except([await FindLeaderAsync(voters)]).First());
        await KillClusterAsync();

        timer.Dispose();
        await changes;
        if (store.Audit.Fenced == 0) throw new DeployException("No paused process has written late, so the tokens were not tested");
        ExpectNoCriticalLog();
    }

    protected override void ThrowIfFailed()
    {
        if (!store.Audit.IsClean) throw new DeployException("The store has seen a violation");
        if (healthy.FirstOrDefault(process => !process.IsRunning) is { } ended)
            throw new DeployException($"{ended} has exited with code {ended.ExitCode}");
    }

    private static Task Do(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    /// <summary>Hits a client or the leader while it has the lock. The fault lasts until the others have taken over all its work.</summary>
    private async Task DisturbAsync(string verb, ServiceNode[] candidates, Func<ServiceNode, Task> begin, Func<ServiceNode, Task> end)
    {
        var victim = await WaitForLockHolderAsync(candidates == voters ? [await FindLeaderAsync(voters)] : candidates);
        BeginStep($"{verb} the {(candidates == voters ? "leader" : "client")} {victim}");
        var (since, moves) = (store.Now, store.Audit.Moves);
        healthy = [.. Nodes.Where(process => process != victim)];
        await begin(victim);
        await WaitForBalanceAsync();
        PrintEvidence("store", $"{DescribeShares()} after {(store.Now - since).TotalSeconds:0.0} s and {store.Audit.Moves - moves} moves");
        await WaitUntilAsync("another process uses the lock", () => healthy.Any(process => store.HasUsedLock($"{process}", since)));

        await end(victim);
        await WaitForRecoveryAsync();
    }

    /// <summary>Each voter has a small disk of its own. Another file fills that of the leader.</summary>
    private async Task FillDiskAsync()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            BeginStep("Leave out the full disk: only root can mount one");
            return;
        }

        var victim = await FindLeaderAsync(voters);
        BeginStep($"Fill the disk of the leader {victim}");
        var filler = Path.Combine(victim.DataDirectory, "filler");
        await Programs.Create("sh", "-c", "cat /dev/zero > \"$0\" 2> /dev/null || true", filler).RunAsync();
        PrintEvidence("store", $"{await FindLeaderAsync(voters.Except([victim]))} leads");
        await WaitForRecoveryAsync();
        PrintEvidence("store", $"{DescribeShares()}; the lock and the settings work");
        File.Delete(filler);
    }

    private async Task MakeUnhealthyAsync(ServiceNode victim)
    {
        BeginStep($"Let the work of the client {victim} throw on all partitions");
        var since = store.Now;
        healthy = [.. Nodes.Where(process => process != victim)];
        Expect(await victim.SendAsync("/unhealthy?value=true", body: ""), 200, "true");
        await WaitUntilAsync("the others work on all partitions", () => GetShares().Sum() == Partitions);
        PrintEvidence("store", $"{DescribeShares()} after {(store.Now - since).TotalSeconds:0.0} s");

        Expect(await victim.SendAsync("/unhealthy?value=false", body: ""), 200, "false");
        await WaitForRecoveryAsync();
    }

    private async Task OverloadAsync(ServiceNode sender)
    {
        BeginStep($"Let {sender} send {BurstSize} commands at once, each of which takes 1 ms");
        var (since, moves, locks) = (store.Now, store.Audit.Moves, store.Audit.Locks);
        Expect(await sender.SendAsync($"/burst?count={BurstSize}", body: ""), 200, "");
        var answered = await WaitForAnswerAsync(sender, "/burst", 200, @"^\d+$");
        await WaitForBalanceAsync();
        if (store.Audit.Moves != moves) throw new DeployException($"{store.Audit.Moves - moves} partitions have moved under load");

        var seconds = (store.Now - since).TotalSeconds;
        PrintEvidence("store", $"{answered} answered in {seconds:0.0} s, no move, {store.Audit.Locks - locks} turns with the lock");
    }

    private async Task KillClusterAsync()
    {
        BeginStep($"Kill all nodes, and restart the client {clients[0]} during the outage");
        healthy = clients[1..];
        foreach (var process in voters.Append(clients[0])) process.Kill();
        var deadline = store.Now + Lifetime;
        await WaitUntilAsync("the last requests have arrived", () => store.Now > deadline - Lifetime / 2);
        Start(clients[0]);
        await WaitUntilAsync("all leases have expired", () => store.Now > deadline + MaxSilence);
        if (clients.FirstOrDefault(client => store.CountPartitions($"{client}", since: deadline) > 0) is { } late)
            throw new DeployException($"{late} still works after {Lifetime.TotalSeconds} s without a cluster");

        foreach (var voter in voters) Start(voter);
        await WaitForRecoveryAsync();
        PrintEvidence("store", $"no work without a cluster; then {DescribeShares()}");
    }

    /// <summary>Every process must work on its share, get the lock, and read a new setting.</summary>
    private async Task WaitForRecoveryAsync()
    {
        healthy = [.. Nodes];
        var (since, setting, changes) = (store.Now, store.GetNewestSetting(), store.Audit.Changes);
        await WaitUntilAsync("each process uses the lock", () => Nodes.All(process => store.HasUsedLock($"{process}", since)));
        await WaitUntilAsync("the settings change", () => store.Audit.Changes > changes);
        await WaitForBalanceAsync();
        await WaitUntilAsync(
            $"each process has read a setting above {setting}", () => Nodes.All(process => store.GetSetting($"{process}") > setting));
    }

    private Task WaitForBalanceAsync() => WaitUntilAsync(() => $"{Partitions} partitions in even shares, but {DescribeShares()}", () =>
    {
        var shares = GetShares();
        return Task.FromResult(shares.Sum() == Partitions && shares.Max() - shares.Min() <= 1);
    });

    private List<int> GetShares() => [.. healthy.Select(process => store.CountPartitions($"{process}", since: store.Now - MaxSilence))];

    private string DescribeShares() => $"shares {string.Join('+', GetShares())}";

    private async Task<ServiceNode> WaitForLockHolderAsync(ServiceNode[] candidates)
    {
        ServiceNode? holder = null;
        var locks = store.Audit.Locks;
        await WaitUntilAsync($"{string.Join(" or ", candidates.AsEnumerable())} gets the lock", () =>
        {
            holder = candidates.FirstOrDefault(process => store.Audit.Locks > locks && store.FindLockHolder() == $"{process}");
            return holder is not null;
        });
        return holder!;
    }

    private async Task ChangeSettingsAsync(PeriodicTimer timer)
    {
        for (var turn = 0; await timer.WaitForNextTickAsync(); turn++)
        {
            if (healthy is [_, ..] running && await running[turn % running.Length].SendAsync("/counter", body: "") is (200, var value))
                store.AcknowledgeSetting(long.Parse(value, CultureInfo.InvariantCulture));
        }
    }

    private static Task KillAsync(ServiceNode victim) => Do(victim.Kill);

    private Task RestartAsync(ServiceNode victim) => Do(() => Start(victim));

    private void Pause(ServiceNode victim)
    {
        store.SetPaused($"{victim}", true);
        Signals.Send(Signals.Stop, victim.ProcessId);
    }

    private void Resume(ServiceNode victim)
    {
        Signals.Send(Signals.Continue, victim.ProcessId);
        store.SetPaused($"{victim}", false);
    }

    private void Start(ServiceNode process)
    {
        store.RequireNewestSetting($"{process}");
        string[] raft = clients.Contains(process)
            ? [.. voters.Select((voter, index) => $"Addresses:{index}={firewall.GetAddress(voter)}")]
            :
            [
                $"Id={process.Id}", $"Listen={process.RaftEndPoint}",
                $"DataDirectory={Path.Combine(process.DataDirectory, "raft")}",
                "Snapshots:Entries=200",        // so that nodes restart from snapshots
                .. voters.Select(voter => $"Peers:{voter.Id}={firewall.GetAddress(voter)}"),
            ];
        process.Run(
        [
            "Version=worker", $"Store={storeUrl}{process}", $"Lifetime={Lifetime}", $"Partitions={Partitions}", "Raft:Cluster=workers",
            .. raft.Select(setting => $"Raft:{setting}"),
        ]);
    }
}
