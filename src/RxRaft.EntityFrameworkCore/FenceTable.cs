using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RxRaft.EntityFrameworkCore;

/// <summary>The statements for the table of fences, with the names that the model of a context gives to the table.</summary>
internal sealed class FenceTable
{
    public const string Entity = "RxRaft.Fence", NameProperty = "Name", TokenProperty = "Token";

    private const string Postgres = "Npgsql.EntityFrameworkCore.PostgreSQL", Sqlite = "Microsoft.EntityFrameworkCore.Sqlite";
    private const string UndefinedTable = "42P01";

    private readonly DbContext db;
    private readonly string table, name, token;

    public FenceTable(DbContext db)
    {
        if (db.Database.ProviderName is not (Postgres or Sqlite))
            throw new NotSupportedException(
                $"A fence needs PostgreSQL (UseNpgsql) or SQLite (UseSqlite), but {db.GetType().Name} uses {db.Database.ProviderName}. " +
                "In tests, use SQLite in memory. With another database, compare the token in the transaction of each write yourself.");

        var entity = db.Model.FindEntityType(Entity) ?? throw new InvalidOperationException(
            $"The model has no table for fences. Call modelBuilder.AddFences() in {db.GetType().Name}.OnModelCreating, " +
            "and add a migration.");
        var sql = db.GetService<ISqlGenerationHelper>();
        this.db = db;
        if (IsPostgres) ReplicationWatch.ThrowIfUnsupported(db);
        table = sql.DelimitIdentifier(entity.GetTableName()!, entity.GetSchema());
        name = sql.DelimitIdentifier(entity.GetProperty(NameProperty).GetColumnName());
        token = sql.DelimitIdentifier(entity.GetProperty(TokenProperty).GetColumnName());
    }

    public bool IsPostgres => db.Database.ProviderName == Postgres;

    /// <summary>Stores a token, unless the row has a higher one. Waits for a transaction that has locked the row.</summary>
    /// <remarks>
    /// One request with an implicit transaction, so that a paused process holds no lock. An equal token is written again, so that the
    /// commit waits until a synchronous standby has all earlier commits.
    /// </remarks>
    public Task<bool> TryRaiseAsync(string fence, long value, CancellationToken stop)
    {
        var upsert = $$"""
            INSERT INTO {{table}} AS fence ({{name}}, {{token}}) VALUES ({0}, {1})
            ON CONFLICT ({{name}}) DO UPDATE SET {{token}} = excluded.{{token}} WHERE fence.{{token}} <= excluded.{{token}}
            """;
        return ChangesRowAsync(IsPostgres ? $"{ReplicationWatch.EnableWarnings}; {upsert}" : upsert, [fence, value], stop);
    }

    /// <summary>Locks the row until the end of the transaction, if the row has exactly this token.</summary>
    public Task<bool> TryLockAsync(string fence, long value, CancellationToken stop) =>
        ChangesRowAsync($$"""UPDATE {{table}} SET {{token}} = {1} WHERE {{name}} = {0} AND {{token}} = {1}""", [fence, value], stop);

    public Task<bool> HasHigherTokenAsync(string fence, long value, CancellationToken stop)
    {
        var query = $$"""SELECT 1 AS "Value" FROM {{table}} WHERE {{name}} = {0} AND {{token}} > {1}""";
        return db.Database.SqlQueryRaw<int>(query, fence, value).AnyAsync(stop);
    }

    private async Task<bool> ChangesRowAsync(string statement, object[] parameters, CancellationToken stop)
    {
        try
        {
            return await db.Database.ExecuteSqlRawAsync(statement, parameters, stop).ConfigureAwait(false) > 0;
        }
        catch (DbException failure) when (IsMissingTable(failure))
        {
            throw new InvalidOperationException(
                $"The database has no table {table}. Add a migration for modelBuilder.AddFences(), and apply the migration.", failure);
        }
    }

    /// <remarks>SQLite has no error code for a missing table.</remarks>
    private bool IsMissingTable(DbException failure) =>
        IsPostgres ? failure.SqlState == UndefinedTable : failure.Message.Contains("no such table", StringComparison.Ordinal);
}
