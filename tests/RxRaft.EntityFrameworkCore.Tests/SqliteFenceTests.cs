using Microsoft.Data.Sqlite;

namespace RxRaft.EntityFrameworkCore;

public sealed class SqliteFenceTests : FenceTests, IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-fence-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task Defaults_are_enough_for_a_write()
    {
        await using var db = Connect();
        await db.Database.EnsureCreatedAsync();
        var (fencingToken, stop) = (7L, CancellationToken.None);

        // begin-snippet: rxraft-entityframeworkcore
        var fence = new Fence("invoices", fencingToken);
        await fence.ClaimAsync(db, stop);               // before the first read
        db.Invoices.Add(new() { Customer = "Ada" });
        await fence.SaveChangesAsync(db, stop);         // throws FencedException if there is a newer holder
        // end-snippet

        Assert.Single(ReadInvoices());
    }

    [Fact]
    public async Task No_claim_succeeds_during_a_write()
    {
        await using ShopDb db = await ClaimAsync(), other = Connect();
        other.Database.SetCommandTimeout(1);

        var failure = await Holder.ExecuteAsync(db, stop => Assert.ThrowsAsync<SqliteException>(() => Successor.ClaimAsync(other, stop)));

        Assert.Contains("database is locked", failure.Message);
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) =>
        options.UseSqlite($"Data Source={Path.Combine(directory.FullName, "shop.db")};Pooling=false");
}
