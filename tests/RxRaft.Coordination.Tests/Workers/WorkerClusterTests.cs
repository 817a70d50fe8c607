using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Coordination;

/// <summary>What workers cost a cluster, and what its upgrades and outages do to them. Leases last for 4 s.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class WorkerClusterTests
{
    private readonly List<OwnedPartition> running = [];

    [Fact]
    public void Idle_workers_write_nothing_to_the_log()
    {
        using var test = new VirtualCluster(WorkerTests.AddNode);
        Work(test, test.Leader);
        AddWorker(test, "a");
        test.Advance(5);
        var before = Read(test).Index;

        test.Advance(10);

        Assert.Equal((before, 4), (Read(test).Index, running.Count));
    }

    [Fact]
    public void Renewals_in_the_log_do_not_run_the_queries_of_observers()
    {
        using var test = new VirtualCluster(WorkerTests.AddNode, checksQueryKeys: false);
        var client = test.Cluster.AddClient("a", WorkerTests.AddClient);
        var workers = test.Use(client, (IRaftClient<WorkerTable> own) => own);
        test.Use(client, (RaftWorkers own) => own.Join("g").Members.Subscribe());
        test.Advance(0.8);
        var (readsBefore, lease) = (CountReads(), Read(test).State.Leases.Entries.Single());

        var renewal = new WorkerCommand.ForLeases(new LeaseCommand.Renew(lease.Key, lease.Value.LastToken, default, SeenToken: 0));
        test.Call(client, (RaftWorkers _) => workers.ProposeAsync(renewal));
        test.Advance(0.5);

        Assert.True(readsBefore > 0 && Read(test).State.Leases.Entries[lease.Key].Version > lease.Value.Version);
        Assert.Equal(readsBefore, CountReads());

        long CountReads() => test.Cluster[test.Leader].Machines.GetQueryCounters().Sum(query => query.Counters.Evaluations);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Join_wakes_only_the_processes_whose_partitions_change()
    {
        using var test = new VirtualCluster(WorkerTests.AddNode);
        foreach (var name in "abc") AddWorker(test, $"{name}");
        var before = Read(test).State;

        AddWorker(test, "d");

        Assert.Equal(2, WorkerQueries.Assignments.Rules.OfType<ChangeRule.OfStates>().Single().GetKeys(before, Read(test).State).Count());
    }

    [Fact]
    public void Process_announces_all_its_members_in_one_command_under_one_lease()
    {
        using var test = new VirtualCluster(WorkerTests.AddNode);
        var client = test.Cluster.AddClient("a", WorkerTests.AddClient);

        test.Use(client, (RaftWorkers workers) => Enumerable.Range(0, 300).Select(number => workers.Join($"g{number}")).ToList());
        test.Advance(1);

        var table = Read(test).State;
        Assert.Equal((300, 1, 1), (table.Groups.Count, table.Leases.Entries.Count, table.Processes.Values.Single().Sequence));
    }

    /// <remarks>etcd #9395.</remarks>
    [Fact]
    public void Repeated_elections_do_not_keep_a_dead_member()
    {
        using var test = new VirtualCluster(WorkerTests.AddNode);
        var dead = AddWorker(test, "a");
        test.Advance(2);
        test.Cluster.PowerOff(dead);

        for (var elections = 0; elections < 9; elections++)
        {
            test.Call(test.Leader, (RaftNode node) => node.Operators.TryTransferLeadership(test.Follower));
            test.Advance(0.5);
        }

        Assert.Empty(Read(test).State.Groups["g"].Members);
    }

    /// <remarks>etcd #15247.</remarks>
    [Fact]
    public void Leader_that_returns_from_a_pause_ends_no_lease()
    {
        using var test = new VirtualCluster(WorkerTests.AddNode);
        AddWorker(test, "a");
        test.Advance(2);
        var before = running.ToList();

        test.Cluster.Pause(test.Leader, TimeSpan.FromSeconds(5));
        test.Advance(8);

        Assert.Equal(before, running);
    }

    [Fact]
    public void Work_stops_without_a_cluster_and_returns_to_the_same_members()
    {
        using var test = new VirtualCluster(WorkerTests.AddNode);
        AddWorker(test, "a");
        AddWorker(test, "b");
        test.Advance(2);
        var before = GetOwners();

        foreach (var node in test.Cluster.Nodes) test.Cluster.KillProcess(node);
        test.Advance(6);
        Assert.Empty(running);
        foreach (var node in test.Cluster.Nodes) test.Cluster.Restart(node);
        test.Advance(5);

        Assert.Equal(before, GetOwners());

        GroupMember[] GetOwners() => [.. running.OrderBy(partition => partition.Number).Select(partition => partition.Owner)];
    }

    [Fact]
    public void Worker_waits_until_all_nodes_have_the_state_machine()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }));
        test.Deploy(WorkerTests.AddNode, test.Cluster.Nodes[0]);
        Work(test, test.Cluster.Nodes[0]);
        AddWorker(test, "a");
        Assert.Empty(running);

        test.Deploy(WorkerTests.AddNode, test.Cluster.Nodes.Skip(1));

        Assert.Equal([2, 2], running.CountBy(partition => partition.Owner).Select(share => share.Value));
    }

    [Fact]
    public void Member_that_is_refused_says_so_and_joins_when_there_is_room()
    {
        var machine = new WorkerStateMachine(new(MembersPerGroup: 1));
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }).AddLeaseStateMachine(machine));
        var (first, second) = (AddWorker(test, "a"), AddWorker(test, "b"));

        Assert.Contains("maximum of 1 members", Assert.Single(test.Use(second, (RaftWorkers workers) => workers.FindProblems())));
        test.Cluster.Stop(first);
        test.Advance(4);

        Assert.Equal(4, running.Count);
    }

    [Fact]
    public void Owners_survive_snapshots_and_restarts_of_all_nodes()
    {
        using var test = new VirtualCluster(WorkerTests.AddNode);
        AddWorker(test, "a");
        var before = running.ToList();

        test.TakeSnapshots();
        test.Deploy(WorkerTests.AddNode, test.Cluster.Nodes);

        Assert.Equal(4, before.Intersect(running).Count());
    }

    private static (LogIndex Index, WorkerTable State) Read(VirtualCluster test) =>
        test.Cluster[test.Leader].Machines.Get<WorkerTable>().LatestState;

    private SimulatedClient AddWorker(VirtualCluster test, string name)
    {
        var client = test.Cluster.AddClient(name, WorkerTests.AddClient);
        Work(test, client);
        test.Advance(0.5);
        return client;
    }

    private void Work(VirtualCluster test, object process) => test.Use(process, (RaftWorkers workers) =>
    {
        var group = workers.Join("g", partitions: 4);
        return group.WhileOwner(context =>
        {
            var partition = new OwnedPartition { Number = context.Number, FencingToken = context.FencingToken, Owner = group.Self };
            return Observable.Never<OwnedPartition>().StartWith(partition).Finally(() => running.Remove(partition));
        }).Subscribe(running.Add);
    });
}
