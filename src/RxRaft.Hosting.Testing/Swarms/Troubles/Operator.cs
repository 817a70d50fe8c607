using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;

namespace RxRaft.Testing;

/// <summary>Follows the procedures of the operations pages. Each method advances the time until it is done.</summary>
/// <remarks>Faults continue meanwhile. If they block a step for long, the operator repairs them first. The step must then work.</remarks>
internal sealed class Operator(SwarmRun run)
{
    private const string Rule = "the operator's procedures succeed";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15), StepLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private string lastProblem = "";
    private int attempts;

    private Site Site => run.Site;

    public void TransferLeadership() => TryAtAnyNode(operations => operations.TransferLeadershipAsync());

    public void TakeSnapshots()
    {
        foreach (var node in Site.Members) Try(node, operations => operations.TakeSnapshotAsync());
    }

    /// <summary>Stops a process gracefully, makes a change, and gives the process some time for its start.</summary>
    public void Restart(SwarmProcess process, Action? change = null)
    {
        WhileStopped([process], change ?? (() => { }));
        run.WaitUntil(() => process.IsServing, Patience);
        run.Wait(RetryPause);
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

    /// <summary>As in members.md: the new node starts with <c>Join</c>, and the old one stops after its removal.</summary>
    public void ExchangeMember(Incident incident)
    {
        var old = incident.Choose<SwarmProcess>(Site.Members);
        var spare = Site.Processes.Single(process => !process.IsDeployed);
        run.Story.Add($"the operator adds {spare}, and removes {old}");
        (spare.HasNextRelease, spare.FeatureLevelLimit) = (old.HasNextRelease, old.FeatureLevelLimit);
        spare.IsDeployed = true;
        Require($"add {spare}", operations => operations.AddMemberAsync(spare.Node));
        Require($"remove {old}", operations => operations.RemoveMemberAsync(old.Node));
        old.IsDeployed = false;
        WhileStopped([old], () => Site.Cluster.WipeStorage(old.Node));
        run.Schedule.EndAll(fault => fault.Affects(old));

        var peers = ClusterConfiguration.OfNodes(Site.Members.Select(member => member.Node));
        foreach (var member in Site.Members) Site.Cluster.SetListedMembers(member.Node, peers);
    }

    /// <summary>As <c>rxraft replace</c> does it.</summary>
    public void ReplaceDisk(SwarmProcess node)
    {
        Restart(node, () => Site.Cluster.RestoreStorage(node.Node, StorageBackup.Blank));
        Require($"remove {node}", operations => operations.RemoveMemberAsync(node.Node));
        Require($"add {node}", operations => operations.AddMemberAsync(node.Node));
    }

    /// <summary>As <c>rxraft can-stop --wait</c> does it. With fewer than three voters, that never succeeds.</summary>
    public void WaitUntilCanStop(SwarmProcess node)
    {
        if (Site.Members.Count >= 3) RetryWithRepair(() => TryAtAnyNode(operations => operations.EnsureCanStopAsync(node.Node)), Patience);
    }

    /// <summary>Repeats a request until a node has carried it out, or ends the run.</summary>
    /// <param name="step">Completes the sentence "the operator cannot".</param>
    /// <param name="unless">Whether a failure is the expected result.</param>
    public void Require(string step, Func<RaftOperations, Task> request, Func<bool>? unless = null)
    {
        if (!RetryWithRepair(() => TryAtAnyNode(request) || unless?.Invoke() == true, StepLimit)) Fail(step);
    }

    /// <summary>Repeats a request at a node that has no troubles.</summary>
    /// <inheritdoc cref="Require"/>
    public void RequireAt(SwarmProcess node, string step, Func<RaftOperations, Task> request)
    {
        if (!Repeat(() => Try(node, request), StepLimit)) Fail(step);
    }

    private void Fail(string step) => run.Abort(SwarmJudge.Progress, Rule, $"the operator cannot {step}: {lastProblem}");

    private bool RetryWithRepair(Func<bool> attempt, TimeSpan limitAfterRepair)
    {
        if (Repeat(attempt, Patience)) return true;

        run.Schedule.RepairCluster();
        return Repeat(attempt, limitAfterRepair);
    }

    private bool Repeat(Func<bool> attempt, TimeSpan limit)
    {
        for (var end = run.Now + limit; !attempt(); run.Wait(RetryPause))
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
        if (!run.WaitUntil(HasEnded, Patience)) run.Schedule.RepairCluster();
        run.WaitUntil(HasEnded, StepLimit);
        if (answer.Exception?.InnerException is { } failure) lastProblem = failure.Message;
        return answer.IsCompletedSuccessfully;

        bool HasEnded() => answer.IsCompleted || !node.IsRunning;
    }
}
