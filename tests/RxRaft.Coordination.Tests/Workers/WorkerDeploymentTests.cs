using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Coordination;

/// <summary>Workers while processes and nodes come, go or become unhealthy. All options have their defaults.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class WorkerDeploymentTests
{
    [Fact]
    public void Rolling_deployment_changes_the_number_of_partitions_when_most_members_have_the_new_one()
    {
        using var fleet = new WorkerFleet();
        SimulatedClient[] old = [.. "abc".Select(name => fleet.Add($"{name}"))];

        var canary = fleet.Add("x", partitions: 24);
        Assert.Equal(("a4 b4 c4", HealthStatus.Healthy), (fleet.Shares, fleet.GetHealth(canary).Status));
        fleet.Cluster.Stop(old[0]);
        fleet.Add("y", partitions: 24);
        Assert.Equal("b6 c6", fleet.Shares);
        fleet.Cluster.Stop(old[1]);
        fleet.Advance(10);

        Assert.Equal("x12 y12", fleet.Shares);
        Assert.Empty(fleet.Overlaps);
    }

    [Fact]
    public void New_number_waits_for_all_work_under_the_old_one()
    {
        using var fleet = new WorkerFleet();
        var slow = new TaskCompletionSource();
        fleet.Behave = run => run is { Worker: "a", Partition: 3 } ? slow.Task : null;
        var old = fleet.Add("a");
        fleet.Add("x", partitions: 6);
        fleet.Add("y", partitions: 6);
        fleet.Advance(15);
        Assert.Equal("a1", fleet.Shares);

        fleet.Cluster.Invoke(old, _ => slow.SetResult());
        fleet.Advance(1);

        Assert.Equal("x3 y3", fleet.Shares);
    }

    [Fact]
    public void Run_that_hangs_postpones_the_new_number_and_stops_no_other_partition()
    {
        using var fleet = new WorkerFleet();
        var hanging = new TaskCompletionSource();
        fleet.Behave = run => run is { Worker: "a", Partition: 3 } ? hanging.Task : null;
        var old = fleet.Add("a");
        fleet.Add("x", partitions: 6);
        fleet.Add("y", partitions: 6);

        fleet.Advance(60);

        Assert.Equal("a12", fleet.Shares);
        Assert.EndsWith("not served: 3 (the work ignores its cancellation: restart a)", fleet.Alarm);
        fleet.Cluster.Invoke(old, _ => hanging.SetResult());
        fleet.Advance(1);
        Assert.Equal(("x3 y3", 0), (fleet.Shares, fleet.Overlaps.Count));
    }

    [Fact]
    public void Work_that_always_needs_long_to_stop_gets_the_new_number_at_the_second_attempt()
    {
        using var fleet = new WorkerFleet();
        fleet.Behave = run => run is { Worker: "a", Time: var time } ? Task.Delay(TimeSpan.FromSeconds(25 + run.Partition), time) : null;
        fleet.RepeatsBehavior = true;
        fleet.Add("a");
        fleet.Add("x", partitions: 6);
        fleet.Add("y", partitions: 6);

        fleet.Advance(150);

        Assert.Equal(("x3 y3", 0), (fleet.Shares, fleet.Overlaps.Count));
    }

    [Fact]
    public void Canary_in_a_crash_loop_does_not_change_the_number()
    {
        using var fleet = new WorkerFleet();
        fleet.Add("a");
        fleet.Add("b");
        var canary = fleet.Add("x", partitions: 24);
        fleet.Starts.Clear();

        for (var round = 0; round < 20; round++)
        {
            fleet.Kill(canary);
            fleet.Cluster.Restart(canary);
            fleet.Advance(2);
        }

        Assert.Equal(("a6 b6", 0), (fleet.Shares, fleet.Starts.Count));
    }

    /// <remarks>The last nodes have no quorum when they stop, so their members are still in the group at the next start.</remarks>
    [Fact]
    public void Nodes_start_with_another_number_after_a_full_stop()
    {
        var partitions = 12;
        using var fleet = new WorkerFleet(() => partitions);
        foreach (var node in fleet.Cluster.Nodes)
        {
            fleet.Cluster.Stop(node);
            fleet.Advance(10);
        }

        partitions = 24;
        foreach (var node in fleet.Cluster.Nodes) fleet.Cluster.Restart(node);
        fleet.Advance(15);

        Assert.Equal("S18 S28 S38", fleet.Shares);
    }

    [Fact]
    public void Groups_of_one_partition_are_spread_over_the_processes()
    {
        using var fleet = new WorkerFleet();

        foreach (var name in "abc") fleet.Add($"{name}", partitions: 1, [.. Enumerable.Range(1, 12).Select(number => $"job-{number}")]);

        Assert.All(fleet.Running.CountBy(run => run.Worker), share => Assert.InRange(share.Value, 3, 5));
        Assert.InRange(fleet.Starts.Count, 12, 24);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Follower_that_applies_nothing_does_not_keep_partitions_that_it_never_sees(bool hasFullDisk)
    {
        using var fleet = new WorkerFleet(() => 12);
        var client = fleet.Add("a");
        if (hasFullDisk) fleet.Cluster.SetDiskSpace(fleet.Follower, DiskSpace.Exhausted);
        else fleet.Cluster.FreezeStateMachine(fleet.Follower, TimeSpan.FromHours(1));

        fleet.Cluster.Stop(client);
        fleet.Advance(30);

        Assert.Equal(12, fleet.CountFewestServed(seconds: 40));
        Assert.Empty(fleet.Overlaps);
    }

    [Fact]
    public void Removed_node_hands_its_partitions_over_at_once()
    {
        using var fleet = new WorkerFleet(() => 12, nodes: 4);
        var removed = fleet.Cluster.Nodes.Last(node => node != fleet.Leader);

        fleet.Operate(operations => operations.RemoveMemberAsync(removed));
        fleet.Advance(1);

        Assert.Equal(12, fleet.CountFewestServed(seconds: 15));
        Assert.DoesNotContain(fleet.Running, run => run.Worker == $"{removed}");
    }
}
