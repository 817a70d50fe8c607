using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using CliWrap;
using Microsoft.EntityFrameworkCore;
using Workers;

namespace RxRaft.DistributedLock;

/// <summary>The fence of the workers' sample in a real database, with real processes that a signal pauses.</summary>
[Trait(Category.Name, Category.Postgres)]
public sealed class PostgresTests : IAsyncLifetime
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-postgres-");
    private readonly int[] ports = [.. FreePorts.GetPorts(2)];
    private readonly List<TestProcess> processes = [];

    private string Connection => $"Host=127.0.0.1;Port={ports[0]};Username=test;Database=billing";

    public async Task InitializeAsync()
    {
        if (Environment.IsPrivilegedProcess) await Programs.Create("chown", "postgres", directory.FullName).RunAsync();
        await CreateCommand("initdb", "--username=test", "--auth=trust", "--no-sync").RunAsync();
        await CreateCommand("pg_ctl", "start", "--log=log", "-o", $"-p {ports[0]} -h 127.0.0.1 -k '' -F").RunAsync();
    }

    public async Task DisposeAsync()
    {
        foreach (var process in processes) process.Dispose();
        await CreateCommand("pg_ctl", "stop", "--mode=immediate").RunAsync();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Paused_holder_writes_no_duplicate_and_stalls_no_queue()
    {
        await using BillingDb db = Connect(), blocker = Connect();
        await db.Database.EnsureCreatedAsync();
        Start("--Role=node", "--environment=Development", "--Raft:Id=1", $"--Raft:Listen=127.0.0.1:{ports[1]}",
            $"--Raft:Peers:1=127.0.0.1:{ports[1]}", "--Raft:OperatorListen=127.0.0.1:0");
        var paused = StartWorker("A");
        StartWorker("B");

        // Within its transactions. A lock on the table holds them up, after they have locked their fences.
        await WaitUntilAsync("A has its share", () => CountQueues("A") == 6);
        await using (await blocker.Database.BeginTransactionAsync())
        {
            await blocker.Database.ExecuteSqlAsync($"LOCK TABLE \"Invoices\"");
            await WaitUntilAsync("A waits for the lock", () => CountWaitingInserts() > 0);
            await SignalAsync("STOP");
        }

        await ContinueAfterTakeoverAsync();

        // Between its read and its transaction. That is where it nearly always is.
        for (var pauses = 0; db.Progress.Sum(row => row.Rejected) == 0; pauses++)
        {
            Assert.True(pauses < 5, "No write of A was rejected");
            await SignalAsync("STOP");
            await ContinueAfterTakeoverAsync();
        }

        Assert.Equal(0, db.CountDuplicates());
        Assert.Contains("idle-in-transaction timeout", await File.ReadAllTextAsync(Path.Combine(directory.FullName, "log")));

        int CountQueues(string worker) => db.Progress.Count(row => row.Worker == worker && row.Name != Reporter.Report);

        int CountWaitingInserts() => db.Database.SqlQuery<int>($"""
            SELECT pid FROM pg_stat_activity WHERE application_name = 'A' AND wait_event_type = 'Lock' AND query LIKE '%INSERT%Invoices%'
            """).ToList().Count;

        Task SignalAsync(string signal) => Programs.Create("sh", "-c", $"kill -{signal} {paused.Id}").RunAsync();

        async Task ContinueAfterTakeoverAsync()
        {
            await WaitUntilAsync("B serves all queues", () => CountQueues("B") == QueueWorker.Queues);
            await SignalAsync("CONT");
            await WaitUntilAsync("A has its share again", () => CountQueues("A") == 6);
        }
    }

    private async Task WaitUntilAsync(string goal, Func<bool> holds)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        for (var ticks = 0; !holds(); await timer.WaitForNextTickAsync())
            if (++ticks > 1_000) Assert.Fail($"Never true: {goal}\n{string.Join('\n', processes.Select(process => process.GetText()))}");
    }

    private BillingDb Connect() => new(new DbContextOptionsBuilder<BillingDb>().UseNpgsql(Connection).Options);

    private TestProcess StartWorker(string name) =>
        Start("--Role=worker", $"--Name={name}", $"--Postgres={Connection};Application Name={name}",
            $"--Raft:Addresses:0=127.0.0.1:{ports[1]}");

    private TestProcess Start(params string[] settings)
    {
        string[] common = [typeof(BillingDb).Assembly.Location, "--Raft:Cluster=billing", "--Logging:LogLevel:Default=Warning"];
        processes.Add(new(Programs.Dotnet([.. common, .. settings])));
        return processes[^1];
    }

    /// <remarks>PostgreSQL refuses to run as root.</remarks>
    private Command CreateCommand(string name, params string[] arguments)
    {
        var program = Path.Combine(Directory.GetDirectories("/usr/lib/postgresql").Max(StringComparer.Ordinal)!, "bin", name);
        string[] user = Environment.IsPrivilegedProcess ? ["--reuid=postgres", "--regid=postgres", "--clear-groups"] : [];
        return Programs.Create("setpriv", [.. user, "env", "LC_ALL=C", program, "--pgdata=data", .. arguments])
            .WithWorkingDirectory(directory.FullName);
    }
}
