namespace RxRaft.EntityFrameworkCore;

/// <summary>One server and one PgBouncer for all tests that need them.</summary>
[CollectionDefinition(Category.Postgres)]
public sealed class PostgresFixture : IAsyncLifetime, ICollectionFixture<PostgresFixture>
{
    private readonly PostgresServer server = new();

    public int Port => server.Port;

    public int PgBouncerPort { get; private set; }

    /// <remarks>
    /// The timeouts allow for a busy computer. Npgsql asks for <c>No Reset On Close</c> with PgBouncer, and without the reset a test
    /// sees what a write leaves in a session.
    /// </remarks>
    public static string GetConnectionString(int port, string database) =>
        $"Host=127.0.0.1;Port={port};Username=test;Database={database};Timeout=120;Command Timeout=120;No Reset On Close=true;" +
        "SSL Mode=Disable;GSS Encryption Mode=Disable";

    public async ValueTask InitializeAsync()
    {
        // A commit waits for the missing standby only in a database that turns synchronous_commit on.
        await server.StartAsync("-c synchronous_standby_names=missing -c synchronous_commit=local");
        PgBouncerPort = await server.StartPgBouncerAsync();
    }

    public async ValueTask DisposeAsync() => await server.StopAsync();
}
