using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using Fence = RxRaft.EntityFrameworkCore.Fence;

namespace RxRaft.DistributedLock;

/// <summary>The examples of guides/databases.md, with EF Core and SQLite in virtual time.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class DatabaseGuideTests
{
    private readonly IConfiguration section = new ConfigurationBuilder().Build();

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Each_order_gets_one_invoice() => RunSwarm<Invoicer>(seed: 1);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Swarm_finds_the_first_draft()
    {
        var failure = Assert.Throws<SwarmFailedException>(() => RunSwarm<FirstDraft>(seed: 1));

        Assert.Matches("breaks \"no order has two invoices\"(.|\n)*pause at client", failure.Message);
    }

    [Fact]
    public void Repeated_occurrence_writes_one_statement()
    {
        using var connection = new SqliteConnection("Data Source=:memory:");
        using var db = CreateDatabase(connection);
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithServices((_, services) => services
            .AddDbContextFactory<ShopDb>(own => own.UseSqlite(connection)).AddRaft(section).AddJob<Statements>("statements", "0 3 * * *"));
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromHours(4));

        var again = new JobContext(new(db.Statements.Single().Day, TimeSpan.Zero), fencingToken: long.MaxValue);
        cluster.Await(new Statements(db).ExecuteAsync(again, CancellationToken.None));

        Assert.Single(db.Statements);
    }

    // begin-snippet: databases-let-swarm-find-mistake
    private void RunSwarm<TWorker>(ulong seed) where TWorker : BackgroundService => Swarm.Run(seed, swarm =>
    {
        var connection = swarm.Use(new SqliteConnection("Data Source=:memory:"));       // all processes share it
        var db = swarm.Use(CreateDatabase(connection));
        swarm.Without(Faults.Default).With(Faults.Pause, Faults.KillProcess)             // without this line: all faults
            .WithNodes(services => services.AddRaft(section).AddWorkers())
            .WithClients(3, services => services
                .AddDbContextFactory<ShopDb>(options => options.UseSqlite(connection))
                .AddHostedService<TWorker>().AddRaftClient(section).AddWorkers())
            .Always("no order has two invoices", () => db.Invoices.Count() == db.Orders.Count(order => order.IsInvoiced))
            .Eventually("all orders have one", () => db.Orders.All(order => order.IsInvoiced), within: TimeSpan.FromMinutes(3));
    });

    private static ShopDb CreateDatabase(SqliteConnection connection)
    {
        connection.Open();
        var db = new ShopDb(new DbContextOptionsBuilder<ShopDb>().UseSqlite(connection).Options);
        db.Database.EnsureCreated();
        db.Orders.AddRange(Enumerable.Range(1, 240).Select(id => new Order { Id = id }));       // work for a minute
        db.SaveChanges();
        return db;
    }
    // end-snippet

    // begin-snippet: databases-example-2
    internal sealed class Invoicer(RaftWorkers workers, IDbContextFactory<ShopDb> databases, TimeProvider time) : BackgroundService
    {
        private const int Partitions = 4;

        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            workers.Join("invoicers", Partitions).RunWhileOwnerAsync(InvoiceAsync, stoppingToken);

        private async Task InvoiceAsync(PartitionContext partition, CancellationToken stop)
        {
            var fence = new Fence($"invoicers/{partition.Number}", partition.FencingToken);
            await using var db = await databases.CreateDbContextAsync(stop);
            await fence.ClaimAsync(db, stop);                                   // 1. claim
            while (true)
            {
                db.ChangeTracker.Clear();
                var order = await db.Orders.OrderBy(order => order.Id)
                    .FirstOrDefaultAsync(order => !order.IsInvoiced && order.Id % Partitions == partition.Number, stop);
                await Task.Delay(TimeSpan.FromSeconds(1), time, stop);          // 2. work or wait, outside any transaction
                if (order is null) continue;

                order.IsInvoiced = true;
                db.Invoices.Add(new() { OrderId = order.Id });
                await fence.SaveChangesAsync(db, stop);                         // 3. check again, and save
            }
        }
    }
    // end-snippet

    // begin-snippet: databases-job
    internal sealed class Statements(ShopDb db) : IScheduledJob
    {
        public async Task ExecuteAsync(JobContext context, CancellationToken cancellationToken)
        {
            var (fence, day) = (new Fence("statements", context.FencingToken), context.Occurrence.UtcDateTime);
            await fence.ClaimAsync(db, cancellationToken);
            if (await db.Statements.AnyAsync(statement => statement.Day == day, cancellationToken)) return;     // an earlier attempt

            db.Statements.Add(new() { Day = day, Invoices = await db.Invoices.CountAsync(cancellationToken) });
            await fence.SaveChangesAsync(db, cancellationToken);
        }
    }
    // end-snippet

    /// <summary>It stores its token, reads, and saves without a second check.</summary>
    private sealed class FirstDraft(RaftWorkers workers, IDbContextFactory<ShopDb> databases, TimeProvider time) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            workers.Join("invoicers", 4).RunWhileOwnerAsync(InvoiceAsync, stoppingToken);

        private async Task InvoiceAsync(PartitionContext partition, CancellationToken stop)
        {
            await using var db = await databases.CreateDbContextAsync(stop);
            await new Fence($"invoicers/{partition.Number}", partition.FencingToken).ClaimAsync(db, stop);
            var open = db.Orders.Where(order => !order.IsInvoiced && order.Id % 4 == partition.Number).OrderBy(order => order.Id);
            while (await open.FirstOrDefaultAsync(stop) is { } order)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, stop);
                order.IsInvoiced = true;
                db.Invoices.Add(new() { OrderId = order.Id });
                await db.SaveChangesAsync(stop);
            }
        }
    }

    internal sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
    {
        public DbSet<Order> Orders => Set<Order>();

        public DbSet<Invoice> Invoices => Set<Invoice>();

        public DbSet<Statement> Statements => Set<Statement>();

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddFences();
    }

    internal sealed class Order
    {
        public int Id { get; init; }

        public bool IsInvoiced { get; set; }
    }

    internal sealed record Invoice(int Id = 0, int OrderId = 0);

    internal sealed record Statement(int Id = 0, DateTime Day = default, int Invoices = 0);
}
