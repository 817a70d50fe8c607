using System.Linq;

namespace RxRaft.Tests;

public sealed class SwarmPlanTests
{
    [Fact]
    public void Plans_cover_all_kinds_of_faults_and_clusters()
    {
        var plans = Enumerable.Range(1, 200).Select(seed => SwarmPlan.FromSeed((ulong)seed)).ToList();

        foreach (var fault in Faults.OfWorkloads)
            Assert.Equal(2, plans.Select(plan => plan.Kinds.Has(fault)).Distinct().Count());
        Assert.Equal(7, plans.Select(plan => plan.Options.Configuration.Members.Count).Distinct().Count());
        Assert.All(plans, plan => Assert.Empty(plan.Options.Protocol.FindProblems()));
        Assert.All(plans, plan => Assert.True(plan.Options.MaxClockDrift <= plan.Options.Protocol.ClockDriftBound));
        Assert.Contains(plans, plan => plan.Options.NewMembers.Count > 0);
        Assert.Contains(plans, plan => GetMaxSessions(plan) > plan.Options.Configuration.Members.Count + plan.ClientCount);
        Assert.Contains(plans, plan => GetMaxSessions(plan) < plan.Options.Configuration.Members.Count);
        Assert.Contains(plans, plan => plan is { KeyLifetime: not null, RequestTimeout: not null } && plan.Kinds.Has(Faults.Upgrade));
        Assert.Contains(plans, plan => plan is { KeyLifetime: null, RequestTimeout: null });

        static int GetMaxSessions(SwarmPlan plan) => plan.Options.Protocol.Limits.MaxSessions;
    }
}
