using System.ComponentModel.DataAnnotations;
using Microsoft.EntityFrameworkCore;

namespace Workers;

/// <summary>The progress of a queue or of the report.</summary>
internal sealed class Progress
{
    [Key]
    public required string Name { get; init; }

    /// <summary>Has made the latest write.</summary>
    public string Worker { get; set; } = "";

    /// <summary>The number of the last order that has an invoice, or of the last report.</summary>
    public long Done { get; set; }

    /// <summary>The number of writes with an old token. Only the page needs it.</summary>
    public long Rejected { get; init; }
}

/// <remarks>Give a real table a unique index as well. This one has none, to show that the fence alone prevents duplicates.</remarks>
internal sealed record Invoice(string Queue, long Order, DateTime CreatedAt)
{
    public long Id { get; init; }
}

internal sealed class BillingDb(DbContextOptions<BillingDb> options) : DbContext(options)
{
    public DbSet<Progress> Progress => Set<Progress>();

    public DbSet<Invoice> Invoices => Set<Invoice>();

    public async Task<Progress> GetProgressAsync(string name, CancellationToken stop) =>
        await Progress.FindAsync([name], stop) ?? Progress.Add(new() { Name = name }).Entity;

    public Task CountRejectionAsync(string name) =>
        Progress.Where(row => row.Name == name).ExecuteUpdateAsync(set => set.SetProperty(row => row.Rejected, row => row.Rejected + 1));

    public List<Progress> ReadProgress() => [.. Progress.AsNoTracking().OrderBy(row => row.Name)];

    public int CountDuplicates() => Invoices.GroupBy(invoice => new { invoice.Queue, invoice.Order }).Count(same => same.Count() > 1);

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddFences();
}
