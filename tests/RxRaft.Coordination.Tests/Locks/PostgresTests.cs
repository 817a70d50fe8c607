using System.Linq;
using System.Threading.Tasks;
using Microsoft.EntityFrameworkCore;
using Workers;

namespace RxRaft.DistributedLock;

/// <summary>The workers' sample with its fences in a real database, with real processes that a signal pauses.</summary>
[Trait(Category.Name, Category.Postgres)]
public sealed class PostgresTests : IAsyncLifetime
{
    private readonly PostgresServer server = new();
    private readonly ProcessCluster processes = new();

    private string NodeAddress => $"127.0.0.1:{processes.GetPeerPort("node")}";

    private string Connection => $"Host=127.0.0.1;Port={server.Port};Username=test;Database=billing";

    public async ValueTask InitializeAsync() => await server.StartAsync();

    public ValueTask DisposeAsync()
    {
        processes.Dispose();
        return new(server.StopAsync());
    }

    [Fact]
    public async Task Paused_holder_writes_no_duplicate_and_stalls_no_queue()
    {
        await using BillingDb db = Connect(), blocker = Connect();
        await db.Database.EnsureCreatedAsync();
        Start("node", "--Role=node", "--environment=Development", "--Raft:Id=1", $"--Raft:Listen={NodeAddress}",
            $"--Raft:Peers:1={NodeAddress}", "--Raft:OperatorListen=127.0.0.1:0");
        StartWorker("A");
        StartWorker("B");

        // Within its transactions. A lock on the table holds them up, after they have locked their fences.
        await WaitUntilAsync("A has its share", () => CountQueues("A") == 6);
        await using (await blocker.Database.BeginTransactionAsync())
        {
            await blocker.Database.ExecuteSqlAsync($"LOCK TABLE \"Invoices\"");
            await WaitUntilAsync("A waits for the lock", () => CountWaitingInserts() > 0);
            processes.SendSignal("A", Signals.Stop);
        }

        await ContinueAfterTakeoverAsync();

        // Between its read and its transaction. That is where it nearly always is.
        for (var pauses = 0; db.Progress.Sum(row => row.Rejected) == 0; pauses++)
        {
            Assert.True(pauses < 5, "No write of A was rejected");
            processes.SendSignal("A", Signals.Stop);
            await ContinueAfterTakeoverAsync();
        }

        Assert.Equal(0, db.CountDuplicates());
        Assert.Contains("idle-in-transaction timeout", await server.ReadLogAsync());

        int CountQueues(string worker) => db.Progress.Count(row => row.Worker == worker && row.Name != Reporter.Report);

        int CountWaitingInserts() => db.Database.SqlQuery<int>($"""
            SELECT pid FROM pg_stat_activity WHERE application_name = 'A' AND wait_event_type = 'Lock' AND query LIKE '%INSERT%Invoices%'
            """).ToList().Count;

        async Task ContinueAfterTakeoverAsync()
        {
            await WaitUntilAsync("B serves all queues", () => CountQueues("B") == QueueWorker.Queues);
            processes.SendSignal("A", Signals.Continue);
            await WaitUntilAsync("A has its share again", () => CountQueues("A") == 6);
        }
    }

    private async Task WaitUntilAsync(string goal, Func<bool> holds)
    {
        try
        {
            await WaitUntil(holds, TimeSpan.FromSeconds(200));
        }
        catch (TimeoutException)
        {
            Assert.Fail($"Never true: {goal}\n{string.Join('\n', processes.Names.SelectMany(processes.GetLog))}");
        }
    }

    private BillingDb Connect() => new(new DbContextOptionsBuilder<BillingDb>().UseNpgsql(Connection).Options);

    private void StartWorker(string name) =>
        Start(name, "--Role=worker", $"--Name={name}", $"--Postgres={Connection};Application Name={name}",
            $"--Raft:Addresses:0={NodeAddress}");

    private void Start(string name, params string[] settings)
    {
        string[] common = [typeof(BillingDb).Assembly.Location, "--Raft:Cluster=billing", "--Logging:LogLevel:Default=Warning"];
        processes.Start(name, Programs.Dotnet([.. common, .. settings]));
    }
}
