using System.IO;
using RxRaft.Protocol;
using RxRaft.Storage;

namespace RxRaft.Testing;

/// <summary>The procedures of operations/runbook.md and backup.md, each with the loss that calls for it.</summary>
internal static class Disasters
{
    /// <summary>Shorter than a lease, so that the holders of the old cluster are still at work.</summary>
    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan CloneLifetime = TimeSpan.FromSeconds(15);

    public static void DamageSnapshot(Incident incident)
    {
        // Another node must have the content.
        var (fleet, node) = (incident.Fleet, incident.ChooseMember());
        if (fleet.Members.Exists(member => member.Storage.IsSnapshotDamaged)) return;

        incident.Operator.TakeSnapshots();
        fleet.Trace.Add($"a bit flips in the snapshot of {node}");
        node.Storage.DamageSnapshot();
        if (incident.Random.NextBool(0.5)) node.Kill();
        else if (incident.Random.NextBool(0.6)) fleet.CheckFiles(node);
        incident.OnEnd(() => fleet.CheckFiles(node));       // until then, only a start or a transfer to a follower finds it
    }

    public static void DamageLog(Incident incident)
    {
        var (run, node) = (incident.Run, incident.ChooseMember());
        run.Trace.Add($"a bit flips in the log of {node}");
        node.Storage.DamageLog();
        run.Site.CheckFiles(node);
        run.Operator.RequireAlarm(node, AlarmKind.LogDamaged);
        run.Operator.RequireUnavailable(node);
        run.Operator.ReplaceDisk(node);
    }

    public static void LoseDisk(Incident incident, bool restoresImage)
    {
        if (!incident.Operator.CanReplaceDisk) return;

        var node = incident.ChooseMember();
        var image = restoresImage ? TakeOutdatedImage(incident, node) : null;
        incident.Fleet.Trace.Add($"{node} loses its disk");
        node.PowerOff();
        incident.Operator.ReplaceDisk(node, image);
    }

    public static void Restore(Incident incident)
    {
        var (run, first, takenAt) = (incident.Run, incident.ChooseMember(), incident.Run.Now);
        var backup = TakeBackup(run);
        run.Wait(TimeSpan.FromSeconds(incident.Random.NextBetween(0, 10)));
        run.Trace.Add($"the operator stops all nodes, and restores the backup at {first}");
        Replace(incident, first, () => backup, lostSince: takenAt);
    }

    public static void Recover(Incident incident)
    {
        var (run, survivor) = (incident.Run, incident.ChooseMember());
        run.Trace.Add($"all nodes but {survivor} lose their disks");
        foreach (var lost in run.Site.Members.Except([survivor])) lost.PowerOff();

        // The survivor may be behind by any time.
        Replace(incident, survivor, () => incident.Cluster.BackUpStorage(survivor.Node), lostSince: TimeSpan.Zero);
    }

    public static void Clone(Incident incident)
    {
        var run = incident.Run;
        var backup = TakeBackup(run);
        var clone = run.AddStaging(incident.Random);
        var node = clone.Processes[0];
        node.HoldUpgrades = run.Site.Members[0].HoldUpgrades;
        Found(clone, node, backup, incident.Random, isClone: true);

        incident.OnTick = () => run.CheckSafety(clone.Swarm.Definition.CloneInvariants);
        run.Operator.RequireAt(node, "read the clone", async operations => (await operations.CreateBackupAsync()).Dispose());
        run.Wait(CloneLifetime);
        incident.OnTick = null;

        run.Operator.RequireAt(node, "start the outbox of the clone", operations => operations.StartOutboxAsync());
        if (!run.WaitUntil(() => !node.Has(AlarmKind.OutboxPaused), CloneLifetime))
            run.Trace.Fail(RuleKind.Monitoring, $"the remedy for {AlarmKind.OutboxPaused} works", "the clone still has that alarm");
        run.Trace.Alarms.AddRange(clone.Trace.Alarms);
        node.IsDeployed = false;
        node.Kill();
    }

    /// <summary>Copies the disk of a node, restarts the node, and lets it work on.</summary>
    /// <returns>Null unless all other nodes have noticed the restart. Only then can they detect that the image is old.</returns>
    private static StorageBackup? TakeOutdatedImage(Incident incident, SwarmProcess node)
    {
        var (cluster, image) = (incident.Cluster, StorageBackup.Blank);
        incident.Operator.RepairCluster();
        incident.Operator.Restart(node, () => image = cluster.BackUpStorage(node.Node));
        incident.Wait(TimeSpan.FromSeconds(0.5));
        if (image.State.Metadata is not { Info: { StartCount: > 0 } old }) return null;

        var disks = incident.Fleet.Members.Except([node]).Select(other => cluster.GetDurableState(other.Node));
        return disks.All(disk => disk.Metadata?.Peers.Find(node.Node).Exists(old.IsSupersededBy) is true) ? image : null;
    }

    /// <summary>Writes the real format of the file, and reads it back.</summary>
    private static StorageBackup TakeBackup(SwarmRun run)
    {
        var file = new MemoryStream();
        run.Operator.Require("take a backup", async operations =>
        {
            using var backup = await operations.CreateBackupAsync();
            file = new();
            await backup.WriteToAsync(file);
        });
        file.Position = 0;
        var contents = BackupFile.Read(file, "the backup", onProgress: _ => { });
        var snapshot = new byte[contents.Log.Snapshot.Size];
        file.ReadExactly(snapshot);
        return new(PersistentState.Empty with { CurrentTerm = contents.Term, Log = contents.Log }, snapshot);
    }

    private static void Replace(Incident incident, SwarmProcess first, Func<StorageBackup> getData, TimeSpan lostSince)
    {
        var (run, members) = (incident.Run, incident.Run.Site.Members);
        run.Operator.UpdatePeers();
        var stopsClients = incident.Random.NextBool(0.4);
        if (stopsClients) run.Trace.Add("the clients stop too");
        run.Operator.WhileStopped(stopsClients ? run.Site.Deployed : members, () =>
        {
            run.Wait(Downtime);
            Found(run.Site, first, getData(), incident.Random, isClone: false);
            run.Site.HasLostData = true;
            run.Site.Swarm.Definition.DataLosses.OnNext(lostSince);
        });
        if (members.Count > 1) StartOnly(run, first, count: incident.Choose(1, members.Count / 2 + 1, members.Count));
        run.Operator.RequireStatus("get all voters back", status => status.Members.Count(member => member.IsAvailable) == members.Count);
    }

    /// <summary>A majority must serve by itself, and a single node after the operator's word.</summary>
    private static void StartOnly(SwarmRun run, SwarmProcess first, int count)
    {
        run.Trace.Add($"the operator starts {count} of the nodes");
        run.Operator.WhileStopped([.. run.Site.Members.Except([first]).Skip(count - 1)], () =>
        {
            if (count == 1)
            {
                run.Operator.RequireAlarm(first, AlarmKind.RestoreUnconfirmed);
                run.Operator.Require("confirm the restore", operations => operations.ConfirmRestoreAsync());
            }
            run.Operator.Require("read the restored data", async operations => (await operations.CreateBackupAsync()).Dispose());
        });
    }

    private static void Found(Site site, SwarmProcess first, StorageBackup old, SeededRandom random, bool isClone)
    {
        var date = site.Cluster.GetWallClock(first.Node);
        var state = NewCluster.Create(old.State.Log, old.State.CurrentTerm, first.Node, date, isClone, random.NextUInt64);
        site.Cluster.ReplaceCluster(first.Node, old with { State = state });
    }
}
