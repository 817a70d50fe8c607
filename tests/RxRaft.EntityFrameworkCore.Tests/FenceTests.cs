using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace RxRaft.EntityFrameworkCore;

/// <summary>The rules that hold with every supported database.</summary>
public abstract class FenceTests
{
    /// <summary>So long that a busy computer does not reach it.</summary>
    protected static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    protected static readonly Fence Holder = new("invoices", 1) { IdleTimeout = Patience };
    protected static readonly Fence Successor = new("invoices", 2) { IdleTimeout = Patience };

    private protected Hooks Hooks { get; } = new();

    [Fact]
    public async Task Holder_saves_its_changes()
    {
        await using var db = await ClaimAsync();
        var invoice = db.Invoices.Add(new()).Entity;

        Assert.Equal(1, await Holder.SaveChangesAsync(db));

        Assert.Equal(invoice.Id, Assert.Single(ReadInvoices()).Id);
        Assert.False(db.ChangeTracker.HasChanges());
    }

    [Theory]
    [InlineData(IsolationLevel.Unspecified)]
    [InlineData(IsolationLevel.RepeatableRead)]
    [InlineData(IsolationLevel.Serializable)]
    public async Task Deposed_holder_saves_nothing(IsolationLevel level)
    {
        await using var db = await ClaimAsync();
        db.Invoices.Add(new());
        await Successor.ClaimAsync(db);
        var deposed = new Fence(Holder.Name, Holder.Token) { IsolationLevel = level, IdleTimeout = Patience };

        await Assert.ThrowsAsync<FencedException>(() => deposed.SaveChangesAsync(db));

        Assert.Empty(ReadInvoices());
    }

    [Fact]
    public async Task Deposed_holder_cannot_claim_again()
    {
        await using var db = await ClaimAsync();
        await Successor.ClaimAsync(db);

        await Assert.ThrowsAsync<FencedException>(() => Holder.ClaimAsync(db));

        await Successor.ClaimAsync(db);
    }

    [Fact]
    public async Task Deposed_holder_runs_no_work()
    {
        await using var db = await ClaimAsync();
        await Successor.ClaimAsync(db);

        await Assert.ThrowsAsync<FencedException>(() => Holder.ExecuteAsync(db, _ => throw new InvalidDataException("The work ran")));
    }

    [Fact]
    public async Task Fences_with_different_names_are_independent()
    {
        await using var db = await ClaimAsync();
        await new Fence("it's {0} other", 9).ClaimAsync(db);
        db.Invoices.Add(new());

        Assert.Equal(1, await Holder.SaveChangesAsync(db));
    }

    [Fact]
    public async Task Work_commits_statements_and_changes()
    {
        await using var db = await ClaimAsync();
        db.Invoices.AddRange(new Invoice { Customer = "test" }, new Invoice { Customer = "old" });
        await Holder.SaveChangesAsync(db);
        var (fence, stoppingToken) = (Holder, CancellationToken.None);

        // begin-snippet: databases-executeupdate-executedelete-and-sql
        await fence.ExecuteAsync(db, async stop =>
        {
            await db.Invoices.Where(invoice => invoice.Customer == "test").ExecuteDeleteAsync(stop);
            db.Invoices.Add(new() { Customer = "new" });
            await db.SaveChangesAsync(stop);
        }, stoppingToken);
        // end-snippet

        Assert.Equal(["new", "old"], ReadInvoices().Select(invoice => invoice.Customer).Order());
    }

    [Fact]
    public async Task Work_returns_its_result()
    {
        await using var db = await ClaimAsync();

        Assert.Equal(1, await Holder.ExecuteAsync(db, _ => InsertAsync(db)));
    }

    [Fact]
    public async Task Failed_work_is_rolled_back()
    {
        await using var db = await ClaimAsync();

        await Assert.ThrowsAsync<InvalidDataException>(() => Holder.ExecuteAsync(db, async _ =>
        {
            await InsertAsync(db);
            throw new InvalidDataException();
        }));

        Assert.Empty(ReadInvoices());
    }

    [Fact]
    public async Task Work_that_leaves_unsaved_changes_is_rolled_back()
    {
        await using var db = await ClaimAsync();
        db.Invoices.Add(new());

        await AssertRefusedAsync("Call db.SaveChangesAsync", () => Holder.ExecuteAsync(db, _ => InsertAsync(db)));

        Assert.Empty(ReadInvoices());
    }

    [Fact]
    public async Task Work_that_ends_the_transaction_is_no_success()
    {
        await using var db = await ClaimAsync();

        await AssertRefusedAsync("has ended early", () => Holder.ExecuteAsync(db, db.Database.RollbackTransactionAsync));
    }

    [Fact]
    public async Task Write_without_a_claim_is_refused()
    {
        await using var db = await ClaimAsync();

        await AssertRefusedAsync("Call ClaimAsync", () => Successor.SaveChangesAsync(db));
        await AssertRefusedAsync("Call ClaimAsync", () => new Fence("other", 1) { IdleTimeout = Patience }.SaveChangesAsync(db));
    }

    [Fact]
    public async Task Transaction_of_the_caller_is_refused()
    {
        await using var db = await ClaimAsync();
        await using var transaction = await db.Database.BeginTransactionAsync();

        await AssertRefusedAsync("fence.ExecuteAsync", () => Holder.ClaimAsync(db));
        await AssertRefusedAsync("fence.ExecuteAsync", () => Holder.SaveChangesAsync(db));
    }

    [Fact]
    public async Task Refusal_of_a_transaction_says_how_to_keep_an_outbox_in_the_write()
    {
        await using var db = await ClaimAsync();
        await using var transaction = await db.Database.BeginTransactionAsync();

        await AssertRefusedAsync("give db.Database.CurrentTransaction to the outbox", () => Holder.SaveChangesAsync(db));
    }

    [Fact]
    public async Task Work_that_commits_is_told_that_its_data_stays()
    {
        await using var db = await ClaimAsync();

        await AssertRefusedAsync("stays in the database", () => Holder.ExecuteAsync(db, async stop =>
        {
            await InsertAsync(db);
            await db.Database.CommitTransactionAsync(stop);
        }));

        Assert.Single(ReadInvoices());
    }

    [Fact]
    public async Task Ambient_transaction_is_refused()
    {
        await using var db = await ClaimAsync();
        using var scope = new System.Transactions.TransactionScope(System.Transactions.TransactionScopeAsyncFlowOption.Enabled);

        await AssertRefusedAsync("fence.ExecuteAsync", () => Holder.ClaimAsync(db));
        await AssertRefusedAsync("fence.ExecuteAsync", () => Holder.SaveChangesAsync(db));
    }

    [Fact]
    public async Task Cancellation_before_the_commit_writes_nothing()
    {
        await using var db = await ClaimAsync();
        using var stopping = new CancellationTokenSource();
        Hooks.AfterSave = _ => stopping.CancelAsync();
        db.Invoices.Add(new());

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Holder.SaveChangesAsync(db, stopping.Token));

        Assert.Empty(ReadInvoices());
    }

    [Fact]
    public async Task Cancellation_does_not_interrupt_the_commit()
    {
        await using var db = await ClaimAsync();
        using var stopping = new CancellationTokenSource();
        Hooks.BeforeCommit = _ => stopping.CancelAsync();
        db.Invoices.Add(new());

        await Holder.SaveChangesAsync(db, stopping.Token);

        Assert.Single(ReadInvoices());
    }

    [Fact]
    public async Task Interceptor_that_saves_again_writes_each_row_once()
    {
        await using var db = await ClaimAsync();
        Hooks.AfterSave = _ =>
        {
            db.Invoices.Add(new() { Customer = "audit" });
            return Task.FromResult(db.SaveChanges());
        };
        db.Invoices.Add(new() { Customer = "new" });

        await Holder.SaveChangesAsync(db);

        Assert.Equal(["audit", "new"], ReadInvoices().Select(invoice => invoice.Customer).Order());
    }

    [Fact]
    public async Task Save_after_a_rollback_is_refused_until_the_tracker_is_cleared()
    {
        await using var db = await ClaimAsync();
        Hooks.AfterSave = _ => throw new InvalidDataException();
        db.Invoices.Add(new());
        await Assert.ThrowsAsync<InvalidDataException>(() => Holder.SaveChangesAsync(db));
        Hooks.AfterSave = _ => Task.CompletedTask;

        await AssertRefusedAsync("ChangeTracker.Clear()", () => Holder.SaveChangesAsync(db));

        db.ChangeTracker.Clear();
        db.Invoices.Add(new());
        await Holder.SaveChangesAsync(db);
        Assert.Single(ReadInvoices());
    }

    [Fact]
    public async Task Later_token_does_not_save_the_changes_of_a_deposed_holder()
    {
        await using var db = await ClaimAsync();
        db.Invoices.Add(new());
        await Successor.ClaimAsync(db);
        await Assert.ThrowsAsync<FencedException>(() => Holder.SaveChangesAsync(db));

        await AssertRefusedAsync("ChangeTracker.Clear()", () => Successor.SaveChangesAsync(db));
    }

    [Fact]
    public async Task Handler_that_expects_only_own_entities_hides_no_failure()
    {
        await using var db = await ClaimAsync();
        db.ChangeTracker.Tracked += (_, tracked) => _ = (Invoice)tracked.Entry.Entity;
        db.Invoices.Add(new());
        await Successor.ClaimAsync(db);

        await Assert.ThrowsAsync<FencedException>(() => Holder.SaveChangesAsync(db));
        await AssertRefusedAsync("ChangeTracker.Clear()", () => Successor.SaveChangesAsync(db));
    }

    [Fact]
    public async Task Pooled_context_keeps_nothing_of_a_failed_write()
    {
        await using var creator = await ClaimAsync();
        var pool = new PooledDbContextFactory<ShopDb>(CreateOptions<ShopDb>());
        var first = pool.CreateDbContext();
        await Assert.ThrowsAsync<InvalidDataException>(() => Holder.ExecuteAsync(first, _ => throw new InvalidDataException()));
        await first.DisposeAsync();

        await using var second = pool.CreateDbContext();
        second.Invoices.Add(new());

        Assert.Same(first, second);
        Assert.Equal(1, await Holder.SaveChangesAsync(second));
    }

    [Fact]
    public async Task Constraint_that_fails_at_the_commit_is_a_known_outcome()
    {
        await using var db = await ClaimAsync();
        await db.Database.ExecuteSqlAsync($"""CREATE TABLE lines (id int REFERENCES "Invoices" DEFERRABLE INITIALLY DEFERRED)""");

        await Assert.ThrowsAnyAsync<DbException>(
            () => Holder.ExecuteAsync(db, stop => db.Database.ExecuteSqlAsync($"INSERT INTO lines VALUES (7)", stop)));
    }

    [Fact]
    public async Task Missing_line_in_the_model_is_named()
    {
        await using var db = new DbContext(CreateOptions<DbContext>());

        await AssertRefusedAsync("Call modelBuilder.AddFences()", () => Holder.ClaimAsync(db));
    }

    [Fact]
    public async Task Missing_table_is_named()
    {
        await using var db = await ClaimAsync();
        await db.Database.ExecuteSqlAsync($"DROP TABLE fences");

        await AssertRefusedAsync("Add a migration", () => Holder.ClaimAsync(db));
        await AssertRefusedAsync("Add a migration", () => Holder.SaveChangesAsync(db));
    }

    [Fact]
    public async Task Fence_follows_the_schema_and_the_names_of_the_model()
    {
        await using var db = new RenamedDb(CreateOptions<RenamedDb>());
        await db.Database.EnsureCreatedAsync();
        await Holder.ClaimAsync(db);
        db.Invoices.Add(new());
        Assert.Equal(1, await Holder.SaveChangesAsync(db));

        await Successor.ClaimAsync(db);

        await Assert.ThrowsAsync<FencedException>(() => Holder.SaveChangesAsync(db));
    }

    /// <summary>Selects a database that only this test uses.</summary>
    protected abstract void UseDatabase(DbContextOptionsBuilder options);

    protected static async Task AssertRefusedAsync(string remedy, Func<Task> call) =>
        Assert.Contains(remedy, (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message);

    protected static Task<int> InsertAsync(DbContext db) =>
        db.Database.ExecuteSqlAsync($"""INSERT INTO "Invoices" ("Customer") VALUES ('sql')""");

    /// <summary>Creates the tables, and returns a context with which <see cref="Holder"/> has claimed.</summary>
    protected async Task<ShopDb> ClaimAsync()
    {
        var db = Connect();
        await db.Database.EnsureCreatedAsync();
        await Holder.ClaimAsync(db);
        return db;
    }

    protected ShopDb Connect() => new(CreateOptions<ShopDb>());

    protected List<Invoice> ReadInvoices()
    {
        using var db = Connect();
        return [.. db.Invoices];
    }

    private DbContextOptions<TContext> CreateOptions<TContext>() where TContext : DbContext
    {
        var options = new DbContextOptionsBuilder<TContext>().AddInterceptors(Hooks);
        UseDatabase(options);
        return options.Options;
    }

    private sealed class RenamedDb(DbContextOptions options) : ShopDb(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.HasDefaultSchema("My Shop");
            modelBuilder.AddFences().ToTable("Order");
            foreach (var property in modelBuilder.Model.GetEntityTypes().SelectMany(entity => entity.GetProperties()))
                property.SetColumnName($"The {property.Name}");
        }
    }
}
