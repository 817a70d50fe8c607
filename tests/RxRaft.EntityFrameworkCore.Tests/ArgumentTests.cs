using Microsoft.Data.Sqlite;

namespace RxRaft.EntityFrameworkCore;

public sealed class ArgumentTests
{
    [Fact]
    public void Empty_name_is_refused() => Assert.Throws<ArgumentException>(() => new Fence("", 1));

    /// <remarks>PostgreSQL takes 0 ms for no limit.</remarks>
    [Theory]
    [InlineData(-1)]
    [InlineData(0.5)]
    [InlineData(3e9)]
    public void Idle_timeout_that_would_be_no_limit_is_refused(double milliseconds) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new Fence("a", 1) { IdleTimeout = TimeSpan.FromMilliseconds(milliseconds) });

    [Fact]
    public async Task Other_provider_is_refused_with_a_remedy()
    {
        await using var db = new ShopDb(new DbContextOptionsBuilder().UseInMemoryDatabase("shop").Options);
        var fence = new Fence("a", 1);

        var atClaim = await Assert.ThrowsAsync<NotSupportedException>(() => fence.ClaimAsync(db));
        var atSave = await Assert.ThrowsAsync<NotSupportedException>(() => fence.SaveChangesAsync(db));

        Assert.Matches("ShopDb uses Microsoft.EntityFrameworkCore.InMemory.*use SQLite in memory", atClaim.Message);
        Assert.Equal(atClaim.Message, atSave.Message);
    }

    [Fact]
    public async Task Connection_that_hides_the_warnings_of_Postgres_is_refused()
    {
        await using var foreign = new SqliteConnection();
        await using var db = new ShopDb(new DbContextOptionsBuilder().UseNpgsql(foreign).Options);

        var failure = await Assert.ThrowsAsync<NotSupportedException>(() => new Fence("invoices", 1).ClaimAsync(db));

        Assert.Contains("without a wrapper", failure.Message);
    }
}
