using System.Reactive.Concurrency;
using Google.Protobuf;
using RxRaft.Testing;
using static RxRaft.Orleans.OrleansCommand;

namespace RxRaft.Orleans;

public sealed class StateMachineTests
{
    /// <summary>Always fails, so it only reads the revision.</summary>
    private static readonly OrleansCommand Read = new RemoveAllSilos("none");

    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 30).Select(seed => (ulong)seed)];

    /// <remarks>The swarm also checks determinism, snapshots, and that the results are linearizable.</remarks>
    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait(Category.Name, Category.Slow)]
    public void All_nodes_agree_whatever_fails(ulong seed)
    {
        var workload = new Workload<OrleansState>(new OrleansStateMachine(), CreateCommand)
        {
            QueryFor = command => Read.Equals(command) ? new Func<OrleansState, Answer<bool>>(state => new(state.Revision, false)) : null,
        };

        var failure = new WorkloadSwarm<OrleansState>(workload).Run(seed).Failure;

        Assert.True(failure is null, $"seed {seed}: {failure}");
    }

    [Fact]
    public void One_of_two_silos_gets_a_version_although_the_leader_crashes()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 7).WithStateMachine(new OrleansStateMachine());
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler());
        cluster.Start();
        cluster.RunUntil(view => view.Leader is not null, TimeSpan.FromSeconds(2));
        var leader = cluster.Leader!.Value;

        var inserts = cluster.RunningNodes.Where(node => node != leader).Select(node => cluster
            .GetClient<OrleansState>(node)
            .ProposeAsync(new WriteSilo("c", MembershipTableTests.CreateEntry((int)node.Value).ToRow(), null, 1, "0"))).ToList();
        cluster.PowerOff(leader);

        Assert.Single(inserts.ConvertAll(insert => cluster.Await(insert, TimeSpan.FromSeconds(10))), answer => answer.Value);
    }

    [Fact]
    public void Table_keeps_its_active_silos_and_only_the_latest_dead_ones()
    {
        var machine = new OrleansStateMachine();
        var state = machine.InitialState;

        foreach (var port in Enumerable.Range(1, OrleansStateMachine.MaxDeadSilos + 3))
        {
            var row = MembershipTableTests.CreateEntry(port, port == 1 ? SiloStatus.Active : SiloStatus.Dead).ToRow();
            state = machine.Apply(state, new WriteSilo("c", row, null, port, state.GetTable("c").ETag), default).State;
        }

        var ports = state.GetTable("c").Rows.Select(row => row.ToEntry().SiloAddress.Endpoint.Port).ToList();
        Assert.Equal(Enumerable.Range(4, OrleansStateMachine.MaxDeadSilos).Prepend(1), ports);
    }

    [Fact]
    public void Restore_removes_the_silos_of_every_cluster_and_keeps_grains_and_reminders()
    {
        var (machine, key) = (new OrleansStateMachine(), new RowKey("s", 1, "a", "n"));
        var silo = MembershipTableTests.CreateEntry(1, SiloStatus.Active).ToRow();
        OrleansCommand[] commands =
        [
            new WriteSilo("a", silo, null, 1, "0"), new WriteSilo("b", silo, null, 1, "0"),
            new WriteGrain(key, ByteString.CopyFromUtf8("data"), null), new WriteReminder(key, 1, TimeSpan.FromMinutes(1)),
        ];
        var old = commands.Aggregate(machine.InitialState, (state, command) => machine.Apply(state, command, default).State);

        var restored = machine.ApplyRestore(old, isClone: false, default);

        Assert.Equal([(2, 0), (2, 0)], restored.Tables.Select(table => (table.Version, table.Rows.Count)).ToArray());
        Assert.Equal((old.Grains[key], old.Reminders[key]), (restored.Grains[key], restored.Reminders[key]));
    }

    /// <summary>The ETags come from the state of any node, so some are old.</summary>
    private static OrleansCommand CreateCommand(SeededRandom random, int number, OrleansState state)
    {
        var (table, key) = (state.GetTable("c"), new RowKey("s", (uint)random.NextInt(2), random.NextBool(0.5) ? "a" : "B", "n"));
        var entry = MembershipTableTests.CreateEntry(1 + random.NextInt(4), random.NextBool(0.3) ? SiloStatus.Dead : SiloStatus.Active);
        entry.AddSuspector(entry.SiloAddress, entry.StartTime.AddSeconds(number));
        var row = entry.ToRow();
        return random.NextInt(16) switch
        {
            < 3 => new WriteSilo("c", row, table.Find(row.Address)?.ETag, table.Version + 1, table.ETag),
            3 => new ReportAlive("c", row.Address, row.IAmAliveTime + number),
            4 => random.NextBool(0.8) ? new RemoveDeadSilos("c", row.GetLastUpdate()) : new RemoveAllSilos("c"),
            < 7 => new WriteReminder(key, number, TimeSpan.FromSeconds(number)),
            7 => random.NextBool(0.8) ? new RemoveReminder(key, (state.Reminders.Find(key).Case as ReminderRow)?.ETag ?? "")
                : new RemoveAllReminders("s"),
            < 12 => new WriteGrain(
                key, random.NextBool(0.2) ? null : ByteString.CopyFromUtf8($"{number}"), (state.Grains.Find(key).Case as GrainRow)?.ETag),
            _ => Read,
        };
    }
}
