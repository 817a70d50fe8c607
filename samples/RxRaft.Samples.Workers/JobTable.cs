using Microsoft.Data.Sqlite;

namespace Workers;

/// <summary>The progress of a queue or of the report.</summary>
/// <param name="Name">The queue or the report.</param>
/// <param name="Worker">Has made the latest accepted write.</param>
/// <param name="Done">The sum of the accepted writes.</param>
/// <param name="Rejected">The number of writes with an old token.</param>
internal sealed record JobRow(string Name, string Worker, long Done, long Rejected);

/// <summary>Stands for your database. It rejects a write whose fencing token is below one that it has seen. Thread-safe.</summary>
internal sealed class JobTable : IDisposable
{
    private readonly Lock gate = new();
    private readonly SqliteConnection connection;

    public JobTable(string file)
    {
        connection = new(new SqliteConnectionStringBuilder { DataSource = file, Pooling = false }.ToString());
        connection.Open();

        // SQLite has no server: a process that is paused in a write blocks all others. Without fsync, that moment is very short.
        Execute("""
            PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF;
            CREATE TABLE IF NOT EXISTS jobs (name TEXT PRIMARY KEY, worker TEXT, done BIGINT, token BIGINT, rejected BIGINT)
            """);
    }

    /// <summary>The comparison and the write are one statement, so that nothing can happen between them.</summary>
    public void Add(string name, int done, string worker, long token)
    {
        var written = Execute(
            """
            INSERT INTO jobs VALUES ($name, $worker, $done, $token, 0)
            ON CONFLICT (name) DO UPDATE SET worker = $worker, done = done + $done, token = $token
            WHERE token <= $token
            """,
            new("$name", name), new("$worker", worker), new("$done", done), new("$token", token));
        if (written == 0) Execute("UPDATE jobs SET rejected = rejected + 1 WHERE name = $name", new SqliteParameter("$name", name));
    }

    public List<JobRow> Read()
    {
        lock (gate)
        {
            using var query = new SqliteCommand("SELECT name, worker, done, rejected FROM jobs ORDER BY name", connection);
            using var reader = query.ExecuteReader();
            var rows = new List<JobRow>();
            while (reader.Read()) rows.Add(new(reader.GetString(0), reader.GetString(1), reader.GetInt64(2), reader.GetInt64(3)));
            return rows;
        }
    }

    public void Dispose() => connection.Dispose();

    private int Execute(string sql, params SqliteParameter[] parameters)
    {
        lock (gate)
        {
            using var command = new SqliteCommand(sql, connection);
            command.Parameters.AddRange(parameters);
            return command.ExecuteNonQuery();
        }
    }
}
