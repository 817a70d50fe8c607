using System.Collections.Generic;
using System.Linq;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using Workers;

namespace RxRaft.DistributedLock;

/// <summary>The real registrations of RxRaft.Samples.Workers in virtual time: three nodes, three workers and a table in memory.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class WorkersSampleTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Lifetime = Hosts.Leases.Lifetime;
    private static readonly IConfiguration Section = new ConfigurationBuilder().Build().GetSection("Raft");

    private readonly SqliteConnection connection = new("Data Source=:memory:");
    private readonly BillingDb db;
    private readonly SimulatedCluster cluster;
    private readonly SimulatedClient workerA;

    public WorkersSampleTests()
    {
        connection.Open();
        db = new(new DbContextOptionsBuilder<BillingDb>().UseSqlite(connection).Options);
        db.Database.EnsureCreated();

        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) => services.AddNode(Section));
        cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        workerA = AddWorker("A");
        AddWorker("B");
        AddWorker("C");
        cluster.RunFor(5 * Second);
    }

    private List<Progress> Queues => db.ReadProgress().FindAll(row => row.Name != Reporter.Report);

    private Progress Report => db.ReadProgress().Single(row => row.Name == Reporter.Report);

    /// <summary>Each worker with the number of queues that it was the last to write.</summary>
    private string Shares => string.Join(' ', Queues.CountBy(row => row.Worker).Select(share => $"{share.Key}{share.Value}").Order());

    private long RejectedWrites => db.ReadProgress().Sum(row => row.Rejected);

    public void Dispose()
    {
        cluster.Dispose();
        db.Dispose();
        connection.Dispose();
    }

    [Fact]
    public void New_worker_takes_only_its_share()
    {
        var before = Queues;
        AddWorker("D");
        cluster.RunFor(2 * Second);

        Assert.Equal(("A3 B3 C3 D3", 0), (Shares, RejectedWrites));
        Assert.Equal(3, Queues.Where((row, index) => row.Worker != before[index].Worker).Count());
    }

    [Fact]
    public void Stopped_worker_hands_over_at_once()
    {
        cluster.Stop(workerA);
        cluster.RunFor(Second);

        Assert.Equal(("B6 C6", 0), (Shares, RejectedWrites));
    }

    [Fact]
    public void Queues_of_a_killed_worker_move_when_its_lease_expires()
    {
        cluster.KillProcess(workerA);

        cluster.RunFor(Lifetime / 2);
        Assert.Equal("A4 B4 C4", Shares);
        cluster.RunFor(Lifetime / 2 + Second);
        Assert.Equal("B6 C6", Shares);
    }

    [Fact]
    public void Isolated_worker_stops_before_its_queues_move()
    {
        cluster.Isolate(workerA);
        cluster.RunFor(Lifetime + 2 * Second);

        Assert.Equal(("B6 C6", 0), (Shares, RejectedWrites));
    }

    [Fact]
    public void Table_rejects_the_late_writes_of_a_paused_worker()
    {
        var paused = Queues.FindAll(row => row.Worker == "A");
        cluster.Pause(workerA, 9 * Second);
        cluster.RunFor(12 * Second);

        Assert.All(paused, queue => Assert.Equal(1, Queues.Single(row => row.Name == queue.Name).Rejected));
        Assert.Equal((4, "A4 B4 C4", 0), (paused.Count, Shares, db.CountDuplicates()));
    }

    [Fact]
    public void Job_deletes_old_invoices()
    {
        var last = db.Invoices.Max(invoice => invoice.Id);
        foreach (var node in cluster.Nodes) cluster.SetWallClockOffset(node, TimeSpan.FromHours(1));       // the workers are never idle
        cluster.RunFor(5 * Second);

        Assert.True(db.Invoices.Min(invoice => invoice.Id) > last);
    }

    [Fact]
    public void Old_and_new_workers_follow_the_setting()
    {
        SetBatchSize("0");
        AddWorker("D");
        Assert.Equal(0, CountJobsDuring(2 * Second));

        SetBatchSize("10");
        Assert.InRange(CountJobsDuring(Second), 360, 600);      // twelve queues, and about four steps
    }

    [Fact]
    public void Workers_take_turns_at_the_report()
    {
        cluster.RunFor(2 * Second);
        var first = Report.Done;
        var writers = new SortedSet<string>();
        for (var step = 0; step < 12; step++)
        {
            cluster.RunFor(Second / 2);
            writers.Add(Report.Worker);
        }

        Assert.Equal("ABC", string.Concat(writers));
        Assert.InRange(Report.Done - first, 5, 6);      // without the lock, there would be nine
    }

    [Fact]
    public void Stop_of_the_leader_moves_nothing()
    {
        var before = Queues;
        cluster.Stop(cluster.NodesInLeaderRole[0]);
        cluster.RunFor(10 * Second);

        Assert.Equal(before.Select(row => row.Worker), Queues.Select(row => row.Worker));
        Assert.All(Queues, (row, index) => Assert.InRange(row.Done - before[index].Done, 39, 41));
    }

    [Fact]
    public void Work_stops_without_a_quorum_and_continues_with_one()
    {
        cluster.KillProcess(new NodeId(1));
        cluster.KillProcess(new NodeId(2));
        cluster.RunFor(Lifetime);
        Assert.Equal(0, CountJobsDuring(30 * Second));

        cluster.Restart(new NodeId(1));
        cluster.RunFor(15 * Second);
        var before = db.ReadProgress();
        cluster.RunFor(2 * Second);
        Assert.All(db.ReadProgress(), (row, index) => Assert.True(row.Done > before[index].Done));
        Assert.Equal(("A4 B4 C4", 0), (Shares, RejectedWrites));
    }

    private SimulatedClient AddWorker(string name) =>
        cluster.AddClient(name, services => services.AddDbContextFactory<BillingDb>(own => own.UseSqlite(connection))
            .AddWorker(Section, name));

    private void SetBatchSize(string value)
    {
        var change = cluster.Invoke(workerA, services => services.GetRequiredService<RaftSettings>().SetAsync("Billing:BatchSize", value));
        cluster.RunFor(Second / 2);
        Assert.True(change.IsCompletedSuccessfully);
    }

    private long CountJobsDuring(TimeSpan duration)
    {
        var before = Queues.Sum(row => row.Done);
        cluster.RunFor(duration);
        return Queues.Sum(row => row.Done) - before;
    }
}
