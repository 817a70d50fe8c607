using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Checks short times, such as those of concepts/guarantees.md, whenever the faults and the leader stay the same.</summary>
internal sealed class PromptnessChecker(SwarmRun run)
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(0.5);

    /// <summary>The leader needs 3 s to decide, and may wait 5 s for its outbox. An attempt before may have failed.</summary>
    private static readonly TimeSpan HandoverLimit = TimeSpan.FromSeconds(14);

    private readonly ClusterTruth truth = new(run.Site);
    private TimeSpan nextSample, uncertainAt, fitAt;

    private Site Site => run.Site;

    public void Tick()
    {
        if (run.Now < nextSample || Site.Elections is not [.., var election]) return;

        nextSample = run.Now + SampleInterval;
        var changedAt = Durations.Max(run.Schedule.ChangedAt, election.At);
        if (Site.Leader is not { } leader || !MustHandOver(leader)) fitAt = run.Now;
        var unhealthyTime = run.Now - Durations.Max(changedAt, fitAt);
        if (unhealthyTime > Site.Slowness * HandoverLimit) Fail("an unhealthy leader hands over", unhealthyTime, $"{Site.Leader} leads");

        if (!truth.MustServe) uncertainAt = run.Now;
        if (Site.Swarm.Definition.PromptGoals is []) return;

        var calmSince = run.PostponeOwnRule(Durations.Max(changedAt, uncertainAt));
        foreach (var (rule, limit) in Site.Swarm.Definition.PromptGoals)
            if (rule.MeasureBreach(run, calmSince) > limit) Fail(rule.Name, limit, rule.Describe());
    }

    private bool MustHandOver(SwarmProcess leader)
    {
        if (Site.Members.Count < 3 || !Site.Members.TrueForAll(node => node == leader || truth.IsWell(node))) return false;

        // For a slow disk alone, it does not hand over to voters whose own work is stuck, or that have the priority 0.
        var state = Site.Cluster.GetState(leader.Node);
        var hasStalledDisk = leader.Storage.CurrentWriteDuration > state.Options.MaxElectionTimeout
            && state.CommitIndex > state.DurableIndex && !run.Trace.Alarms.Contains(AlarmKind.LeaderWorkStuck)
            && state.GetOtherVoters().Exists(voter => LeaderPreference.GetPriority(state, voter) > 0);
        return hasStalledDisk || truth.Unavailable.Contains(leader);
    }

    private void Fail(string rule, TimeSpan limit, string detail) =>
        run.Trace.Fail(RuleKind.Liveness, rule, $"it was false for {RunTrace.Format(limit)}, while nothing changed. {detail}".TrimEnd());
}
