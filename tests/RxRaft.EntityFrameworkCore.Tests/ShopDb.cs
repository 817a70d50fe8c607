namespace RxRaft.EntityFrameworkCore;

public sealed class Invoice
{
    public int Id { get; init; }

    public string Customer { get; set; } = "";
}

public class ShopDb(DbContextOptions options) : DbContext(options)
{
    public DbSet<Invoice> Invoices => Set<Invoice>();

    // begin-snippet: databases-example
    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddFences();
    // end-snippet
}
