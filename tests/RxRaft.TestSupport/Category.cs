namespace RxRaft.TestSupport;

/// <summary>
/// Marks tests that <c>dotnet test</c> runs only with <c>RXRAFT_TESTS=all</c>, or if a filter selects them:
/// <c>[Trait(Category.Name, Category.Slow)]</c>. The default filter is in tests/fast.testconfig.json.
/// </summary>
public static class Category
{
    /// <summary>The name of the trait.</summary>
    public const string Name = "Category";

    /// <summary>Takes many seconds, mostly in other processes, in real time or with many seeds.</summary>
    public const string Slow = "Slow";

    /// <summary>
    /// A test or a class of tests that run whole hosts or real sockets, for up to a few seconds. Each feature keeps a class without it.
    /// Unlike <see cref="Slow"/> tests, these also run on the other platforms and in the mutation tests.
    /// </summary>
    public const string Integration = "Integration";

    /// <summary>Needs the server of PostgreSQL and PgBouncer, as Debian installs them.</summary>
    public const string Postgres = "Postgres";

    /// <summary>Needs redis-cli and redis-benchmark.</summary>
    public const string Redis = "Redis";
}
