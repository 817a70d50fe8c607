using Microsoft.EntityFrameworkCore.Metadata.Builders;
using RxRaft.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Adds the table of <see cref="Fence"/> to a model.</summary>
public static class FenceModelBuilderExtensions
{
    /// <summary>
    /// Adds the table <c>fences</c> in the default schema, with the columns <c>name</c> and <c>token</c>. Call this in
    /// <c>OnModelCreating</c>, after any loop that changes all entities, and add a migration.
    /// </summary>
    /// <returns>The builder of the table, for example for <c>ToTable</c>. A fence takes all names from the finished model.</returns>
    public static EntityTypeBuilder AddFences(this ModelBuilder modelBuilder)
    {
        ArgumentNullException.ThrowIfNull(modelBuilder);

        // A property bag, because a compiled model could not name an internal class.
        var table = modelBuilder.SharedTypeEntity<Dictionary<string, object>>(FenceTable.Entity);
        table.ToTable("fences");
        table.IndexerProperty<string>(FenceTable.NameProperty).HasColumnName("name");
        table.IndexerProperty<long>(FenceTable.TokenProperty).HasColumnName("token");
        table.HasKey(FenceTable.NameProperty);
        return table;
    }
}
