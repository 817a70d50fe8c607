using System.Reactive.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>The swarm's check of the lease streams passes with the real streams, and fails with each wrong one.</summary>
public sealed class LeaseCheckTests
{
    [Fact]
    public void Real_streams_pass_although_leaders_are_isolated_paused_suspended_and_crashed()
    {
        var check = Run(cluster => new(cluster));

        Assert.Equal(None, check.Failure);
        Assert.True(check is { LeaseCount: >= 5, ForwardedCount: > 100 }, $"{check.LeaseCount} leases, {check.ForwardedCount} values");
    }

    [Fact]
    public void Stream_of_the_plain_role_shows_two_holders() =>
        AssertFails("still had it", cluster => new(cluster)
        {
            Lease = node => node.StatusChanges.Select(status => status.Role is NodeRole.Leader ? status.Term : (Term?)null)
                .DistinctUntilChanged(),
        });

    [Fact]
    public void Stream_that_repeats_an_old_term_is_detected() =>
        AssertFails("had it in", cluster => new(cluster) { Lease = node => node.Lease.Select(lease => lease.Map(_ => new Term(1))) });

    [Fact]
    public void Stream_that_ends_without_a_last_null_is_detected() =>
        AssertFails("ended with the lease", cluster => new(cluster)
        {
            Lease = node => node.Lease.Where(_ => !node.Completion.IsCompleted),
        });

    [Fact]
    public void Work_that_is_only_switched_by_the_lease_forwards_without_it() =>
        AssertFails("forwarded a value without the lease", cluster => new(cluster)
        {
            WhileLeader = (node, work) => node.Lease.Select(lease => lease.Match(work, Observable.Empty<Term>)).Switch(),
        });

    private static void AssertFails(string detail, Func<SimulatedCluster, LeaseCheck> createCheck) =>
        Assert.Contains(detail, Run(createCheck).Failure.Match(failure => failure.Detail, "no failure"), StringComparison.Ordinal);

    private static LeaseCheck Run(Func<SimulatedCluster, LeaseCheck> createCheck)
    {
        var second = TimeSpan.FromSeconds(1);
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 3, seed: 1), new TestScheduler());
        var check = createCheck(cluster);
        cluster.Start().RunFor(second);
        Action<NodeId>[] faults =
            [IsolateAndRefuse, node => cluster.Pause(node, second), node => cluster.Suspend(node, second), cluster.PowerOff];
        foreach (var fault in faults)
        {
            cluster.Leader.IfSome(fault);
            cluster.RunFor(second);
            cluster.Network.HealAll();
            cluster.Start().RunFor(second);
        }

        return check;

        void IsolateAndRefuse(NodeId leader)
        {
            cluster.Network.IsolateNode(leader);
            foreach (var node in cluster.Nodes) cluster.Network.RefuseConnection(node, leader);
        }
    }
}
