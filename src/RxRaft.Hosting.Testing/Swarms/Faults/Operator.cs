using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using RxRaft.Hosting;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Follows the procedures of the operations pages. Each method advances the time until it is done.</summary>
/// <remarks>Faults continue meanwhile. If they block a step for long, the operator repairs them first. The step must then work.</remarks>
internal sealed class Operator(SwarmRun run) : IOperator
{
    private const string Rule = "the operator's procedures succeed";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15), StepLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>A change of members gets 25 rounds of writes, and each counts for up to a minute after a slow disk.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromMinutes(30);

    private string lastProblem = "";
    private int attempts;

    /// <remarks>It finishes each procedure before the next, so all disks are in order.</remarks>
    public bool CanReplaceDisk => true;

    private Site Site => run.Site;

    public void Upgrade(Incident incident) => run.Rollout.Upgrade(incident);

    public void RepairCluster() => run.Schedule.RepairCluster();

    public void OverlookMistake() => run.Wait(Patience);

    public void TransferLeadership() => TryAtAnyNode(operations => operations.TransferLeadershipAsync());

    public void TakeSnapshots()
    {
        foreach (var node in Site.Members) Try(node, operations => operations.TakeSnapshotAsync());
    }

    public void Transfer(Incident incident)
    {
        var truth = new ClusterTruth(Site);
        var suspects = Site.Elections.Select(election => election.Node).Concat(Site.Incidents.Select(earlier => earlier.Target))
            .OfType<SwarmProcess>().Where(node => node != Site.Leader && Site.Members.Except(truth.Unavailable).Contains(node)).ToList();
        NodeId? target = suspects is [] || incident.Random.NextBool(0.2) ? null : incident.Choose<SwarmProcess>(suspects).Node;
        var isRequired = incident.Plan.Phase == FaultPhase.AfterCheck && truth.MustServe;
        if (isRequired) RequireAt(Site.Members.Find(truth.IsWell)!, "transfer the leadership", Request);
        else TryAtAnyNode(Request);

        Task Request(RaftOperations operations) => operations.TransferLeadershipAsync(target);
    }

    public void TransferToIsolated(Incident incident)
    {
        if (Site.Leader is not { } leader) return;

        var target = incident.Choose<SwarmProcess>(Site.Members.FindAll(node => node != leader));
        run.Trace.Add($"{target} is isolated, and {leader} is told to transfer the leadership to it");
        target.Isolate();
        run.Wait(TimeSpan.FromSeconds(incident.Random.NextBetween(0, 1.5)));        // it may lack entries then
        Try(leader, operations => operations.TransferLeadershipAsync(target.Node));
        target.Reconnect();
    }

    public void RevokeLease(Incident incident)
    {
        List<(string StateMachine, LeaseId Id)> leases = [];
        if (!TryAtAnyNode(async operations => leases = await ListLeasesAsync(operations)) || leases is []) return;

        var lease = incident.Choose<(string StateMachine, LeaseId Id)>(leases);
        run.Trace.Add($"the operator revokes a lease in the state machine '{lease.StateMachine}'");
        if (TryAtAnyNode(operations => operations.RevokeLeaseAsync(lease.StateMachine, lease.Id)))
            Require("end a lease", async operations => Demand(!(await ListLeasesAsync(operations)).Contains(lease), "it is still listed"));
    }

    /// <summary>Makes the everyday requests that an unhealthy minority must not block.</summary>
    public void RequireRoutineOfMajority()
    {
        var truth = new ClusterTruth(Site);
        if (!truth.MustServe) return;

        var node = Site.Members.FindLast(truth.IsWell)!;
        RequireAt(node, "take a backup with a healthy majority", async operations => (await operations.CreateBackupAsync()).Dispose());
    }

    /// <summary>Makes the everyday requests when all faults are over. One may have left something behind that blocks them.</summary>
    public void RequireRoutineOfAll()
    {
        var faults = Site.Swarm.Definition.Faults;
        run.Trace.Add("the operator tries the everyday requests");
        if (faults.Contains(Faults.Snapshots))
            foreach (var node in Site.Members) RequireAt(node, $"take a snapshot at {node}", operations => operations.TakeSnapshotAsync());
        if (run.Rollout.IsUpgraded)
        {
            Require("finish the upgrade", operations => operations.FinishUpgradeAsync());
            RequireStatus("see the end of the upgrade", status => status.UpgradeDescription is null && !Rollout.HasLowerLevel(status));
        }
        if (Site.Members[0].HasNextLibrary && !run.Rollout.HasBegun && !Site.HoldsUpgrades)
            RequireStatus("see the library level rise", status => status.LibraryLevel > ClusterMetadata.MaxLibraryLevel);
        if (!faults.Contains(Faults.MemberChange) || Site.Members.Count < 3) return;

        var voter = Site.Members[0];
        Require($"demote {voter}", operations => operations.AddLearnerAsync(voter.Node));
        Require($"promote {voter}", operations => operations.AddMemberAsync(voter.Node));
    }

    /// <summary>Stops a process gracefully, makes a change, and gives the process some time for its start.</summary>
    public void Restart(SwarmProcess process, Action? change = null)
    {
        WhileStopped([process], change ?? (() => { }));
        run.WaitUntil(() => process.IsServing, Patience);
        run.Wait(RetryDelay);
    }

    public void Roll(List<SwarmProcess> processes, Action<SwarmProcess> change)
    {
        foreach (var spare in processes.Where(process => !process.IsDeployed)) change(spare);
        foreach (var process in processes.Where(process => process.IsDeployed))
        {
            // If the check fails even on repaired machines, the cluster is broken, and the rollout may be its cure.
            if (process.IsNode) WaitUntilCanStop(process);
            Restart(process, () => change(process));
        }
    }

    public void RestartAll() => WhileStopped(Site.Deployed, () => run.Wait(TimeSpan.FromSeconds(5)));

    public void WhileStopped(List<SwarmProcess> processes, Action action)
    {
        foreach (var process in processes)
        {
            process.KeepDownCount++;
            process.Stop();
        }
        run.WaitUntil(() => !processes.Exists(process => process.IsRunning), StepLimit);
        action();
        foreach (var process in processes) process.KeepDownCount--;
    }

    /// <summary>As in maintenance.md: the new node starts with <c>Join</c>, and the old one stops after its removal.</summary>
    public void ChangeMembers(Incident incident)
    {
        var old = incident.Choose<SwarmProcess>(Site.Members);
        var spare = Site.Processes.First(process => !process.IsDeployed);
        run.Trace.Add($"the operator adds {spare}, and removes {old}");
        CopyRelease(old, spare);
        if (incident.Random.NextBool(0.4)) AddStoppedNode(spare);
        spare.IsDeployed = true;
        if (incident.Random.NextBool(0.3)) Require($"add {spare} as a learner", operations => operations.AddLearnerAsync(spare.Node));
        Require($"add {spare}", operations => operations.AddMemberAsync(spare.Node));
        if (Site.Members.Count > 3 && incident.Random.NextBool(0.3))
        {
            run.Trace.Add($"{old} is gone for good");
            old.IsDeployed = false;
            old.PowerOff();
        }
        Retire(old);

        // The guide lets the old node stay in Peers for a while.
        if (incident.Random.NextBool(0.5)) UpdatePeers();
    }

    /// <remarks>It then scales down again, because the rules of a test are written for its number of nodes.</remarks>
    public void ScaleUp(List<SwarmProcess> nodes, Action<SwarmProcess> change)
    {
        var (model, spares) = (Site.Members[0], nodes.FindAll(node => !node.IsDeployed));
        var formerMembers = spares.FindAll(spare => spare.StartCount > 0);      // a removed node does not join by its list
        run.Trace.Add($"the operator starts {string.Join(", ", spares)} with a list of all nodes");
        foreach (var spare in spares)
        {
            CopyRelease(model, spare);
            change(spare);
            spare.IsDeployed = true;
        }
        foreach (var member in nodes.Except(spares)) Restart(member, () => change(member));
        foreach (var node in formerMembers) Require($"add {node}", operations => operations.AddMemberAsync(node.Node));
        RequireStatus("see the new voters", status => status.Members.Count(member => member.IsVoter) == Site.Members.Count);

        run.Trace.Add("the operator scales down");
        spares.ForEach(Retire);
        UpdatePeers();
    }

    /// <summary>Lists exactly the current members in the <c>Peers</c> for the next starts.</summary>
    public void UpdatePeers()
    {
        var peers = ClusterConfiguration.OfNodes(Site.Members.Select(member => member.Node));
        foreach (var member in Site.Members) Site.Cluster.SetListedMembers(member.Node, peers);
    }

    /// <summary>As <c>rxraft replace</c> does it. An old image must be rejected, and the remedy is the empty disk.</summary>
    public void ReplaceDisk(SwarmProcess node, StorageBackup? image = null)
    {
        UpdatePeers();
        foreach (var disk in new[] { image, StorageBackup.Blank }.OfType<StorageBackup>())
        {
            if (ReferenceEquals(disk, image)) run.Trace.Add($"{node} starts on an old image of its disk");
            Restart(node, () => Site.Cluster.RestoreStorage(node.Node, disk));
            RequireAlarm(node, AlarmKind.IdentityRejected);
            RequireUnavailable(node);
        }
        Require($"remove {node}", operations => operations.RemoveMemberAsync(node.Node));
        Require($"add {node}", operations => operations.AddMemberAsync(node.Node));
    }

    /// <summary>As <c>rxraft can-stop --wait</c> does it. With fewer than three voters, that never succeeds.</summary>
    public void WaitUntilCanStop(SwarmProcess node)
    {
        if (Site.Members.Count >= 3) RetryWithRepair(() => TryAtAnyNode(operations => operations.EnsureCanStopAsync(node.Node)), Patience);
    }

    /// <summary>Repeats a request until a node has carried it out, or ends the simulation.</summary>
    /// <param name="step">Completes the sentence "the operator cannot".</param>
    /// <param name="unless">Whether a failure is the expected result.</param>
    public void Require(string step, Func<RaftOperations, Task> request, Func<bool>? unless = null)
    {
        if (!RetryWithRepair(() => TryAtAnyNode(request) || unless?.Invoke() == true, StepLimit)) Fail(step);
    }

    /// <summary>Repeats a request at a node that has no faults.</summary>
    /// <inheritdoc cref="Require"/>
    public void RequireAt(SwarmProcess node, string step, Func<RaftOperations, Task> request)
    {
        if (!Repeat(() => Try(node, request), StepLimit)) Fail(step);
    }

    /// <summary>Waits until the status has a property, or ends the simulation.</summary>
    /// <inheritdoc cref="Require"/>
    public void RequireStatus(string step, Func<ClusterStatus, bool> holds, Func<bool>? unless = null) => Require(step, async operations =>
    {
        var status = await operations.GetStatusAsync();
        Demand(status.Leader is not null, "there is no leader");
        Demand(holds(status), $"{status.ToleranceDescription}. {status.UpgradeDescription}");
    }, unless);

    public void RequireUnavailable(SwarmProcess node) => RequireStatus(
        $"see that {node} is not available", status => !status.Members.Any(member => member.Id == node.Node.Value && member.IsAvailable));

    /// <summary>Waits for the alarm that calls the operator, or ends the simulation.</summary>
    public void RequireAlarm(SwarmProcess node, AlarmKind alarm)
    {
        if (!RetryWithRepair(() => node.Has(alarm), StepLimit)) run.Abort(RuleKind.Monitoring, $"{alarm} is raised", $"{node} lacks it");
    }

    private static void Demand(bool holds, string problem)
    {
        if (!holds) throw new RaftRequestException(RequestFailure.Rejected, problem);
    }

    private static void CopyRelease(SwarmProcess from, SwarmProcess to) =>
        (to.HasNextRelease, to.HoldUpgrades) = (from.HasNextRelease, from.HoldUpgrades);

    /// <summary>Takes the ids from the tables of <c>rxraft tables</c>.</summary>
    private static async Task<List<(string StateMachine, LeaseId Id)>> ListLeasesAsync(RaftOperations operations)
    {
        List<(string, LeaseId)> leases = [];
        foreach (var table in await operations.GetTablesAsync(maxRows: 1_000, CancellationToken.None))
        {
            foreach (var cell in table.Rows.SelectMany(row => row))
                if (LeaseId.TryParse(cell.Split(' ')[0], out var id)) leases.Add((table.StateMachine, id));
        }
        return leases;
    }

    private void AddStoppedNode(SwarmProcess spare)
    {
        run.Trace.Add($"{spare} has not been started");
        TryAtAnyNode(operations => operations.AddMemberAsync(spare.Node));
        Require($"give up on {spare}", async operations =>
        {
            var status = await operations.GetStatusAsync();
            if (status.Members.Any(member => member.Id == spare.Node.Value)) await operations.RemoveMemberAsync(spare.Node);
        });
    }

    /// <summary>Removes a member, and makes it a spare node with an empty disk.</summary>
    private void Retire(SwarmProcess node)
    {
        Require($"remove {node}", operations => operations.RemoveMemberAsync(node.Node));
        node.IsDeployed = false;
        WhileStopped([node], () => Site.Cluster.WipeStorage(node.Node));
        Site.EndAll(fault => fault.Affects(node));
    }

    private void Fail(string step) => run.Abort(RuleKind.Liveness, Rule, $"the operator cannot {step}: {lastProblem}");

    private bool RetryWithRepair(Func<bool> attempt, TimeSpan limitAfterRepair)
    {
        if (Repeat(attempt, Patience)) return true;

        RepairCluster();
        return Repeat(attempt, limitAfterRepair);
    }

    private bool Repeat(Func<bool> attempt, TimeSpan limit)
    {
        for (var end = run.Now + limit; !attempt(); run.Wait(RetryDelay))
            if (run.Now >= end) return false;
        return true;
    }

    private bool TryAtAnyNode(Func<RaftOperations, Task> request) => Try(Site.Members[attempts++ % Site.Members.Count], request);

    private bool Try(SwarmProcess node, Func<RaftOperations, Task> request)
    {
        lastProblem = $"{node} does not answer";
        if (node.RunningNode is null || node.IsPaused) return false;

        var answer = node.CallAsync(services => request(services.GetRequiredService<RaftOperations>()));

        // A request that the operator has given up on could take effect during a later step.
        if (!run.WaitUntil(HasEnded, Patience)) RepairCluster();
        if (!run.WaitUntil(HasEnded, AnswerLimit)) Fail("get an answer");
        if (answer.Exception?.InnerException is { } failure) lastProblem = failure.Message;
        return answer.IsCompletedSuccessfully;

        bool HasEnded() => answer.IsCompleted || !node.IsRunning;
    }
}
