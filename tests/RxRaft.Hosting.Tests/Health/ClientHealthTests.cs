using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RxRaft.Testing;

namespace RxRaft.Hosting.Simulation;

/// <summary>A client that knows a leader is not healthy for that alone.</summary>
public sealed class ClientHealthTests : IDisposable
{
    private readonly ClientCluster test = new();
    private readonly SimulatedClient client;

    public ClientHealthTests()
    {
        client = Cluster.AddClient("w1", services =>
        {
            ClientCluster.AddCounter(services);
            services.AddHealthChecks().AddRaftReadiness();
        });
        Cluster.Await(test.Propose(client, 0));
    }

    private SimulatedCluster Cluster => test.Cluster;

    public void Dispose() => test.Dispose();

    [Fact]
    public void Client_stays_in_its_load_balancer_while_the_cluster_is_down()
    {
        foreach (var node in Cluster.Nodes) Cluster.KillProcess(node);
        test.Advance(5);

        AssertDegraded("no leader is known");
    }

    [Fact]
    public void Client_is_degraded_while_commands_are_rejected()
    {
        SetSpace(DiskSpace.Low);
        AssertDegraded("short of disk space");

        SetSpace(DiskSpace.Sufficient);
        Assert.Equal(HealthStatus.Healthy, CheckHealth().Status);
    }

    [Fact]
    public void Client_is_degraded_while_all_state_machines_are_stalled()
    {
        foreach (var node in Cluster.Nodes) Cluster.FreezeStateMachine(node, TimeSpan.FromSeconds(5));
        _ = test.Propose(client, 1);

        test.Advance(3);
        AssertDegraded("state machine is stalled");

        test.Advance(3);
        Assert.Equal(HealthStatus.Healthy, CheckHealth().Status);
    }

    [Fact]
    public void Client_is_degraded_while_the_quorum_stores_nothing()
    {
        foreach (var node in Cluster.Nodes) Cluster.SlowDownStorage(node, TimeSpan.FromSeconds(15));
        _ = test.Propose(client, 1);

        test.Advance(12);

        AssertDegraded("writes to disk have stalled");
    }

    [Fact]
    public void Client_stays_healthy_and_is_served_when_only_the_leader_is_short_of_space()
    {
        Cluster.SetDiskSpace(Cluster.Leader!.Value, DiskSpace.Low);

        Assert.Equal(1, Cluster.Await(test.Propose(client, 1)));
        Assert.Equal(HealthStatus.Healthy, CheckHealth().Status);
    }

    private void SetSpace(DiskSpace space)
    {
        foreach (var node in Cluster.Nodes) Cluster.SetDiskSpace(node, space);
        test.Advance(1);
    }

    private void AssertDegraded(string cause)
    {
        var report = CheckHealth();
        Assert.Equal(HealthStatus.Degraded, report.Status);
        Assert.Contains(cause, report.Description);
    }

    private HealthReportEntry CheckHealth() => Cluster
        .Await(Cluster.Invoke(client, services => services.GetRequiredService<HealthCheckService>().CheckHealthAsync()))
        .Entries.Values.Single();
}
