using Microsoft.Data.Sqlite;

namespace Locks;

/// <summary>A SQL table with the progress of each job. It rejects a write whose fencing token is below one that it has seen.</summary>
internal sealed class JobTable(string directory)
{
    public void Create() => Execute(
        "PRAGMA journal_mode = WAL; CREATE TABLE jobs (name TEXT PRIMARY KEY, process TEXT, steps BIGINT, token BIGINT)",
        command => command.ExecuteNonQuery());

    /// <summary>The comparison and the write are one statement, so that nothing can happen between them.</summary>
    public bool TryAddStep(string job, string process, long token) => Execute(
        """
        INSERT INTO jobs VALUES ($job, $process, 1, $token)
        ON CONFLICT (name) DO UPDATE SET process = $process, steps = steps + 1, token = $token
        WHERE token <= $token
        RETURNING steps
        """,
        command =>
        {
            command.Parameters.AddRange([new("$job", job), new("$process", process), new SqliteParameter("$token", token)]);
            return command.ExecuteScalar() is not null;
        });

    /// <summary>Says how many jobs each process was the last to write.</summary>
    public string Describe() => Execute(
        """
        SELECT 'jobs by process: ' || group_concat(process || ' ' || count, ', ') || '; steps done: ' || sum(steps)
        FROM (SELECT process, count(*) AS count, sum(steps) AS steps FROM jobs GROUP BY process ORDER BY process)
        """,
        command => command.ExecuteScalar() as string ?? "no job has run yet");

    private T Execute<T>(string sql, Func<SqliteCommand, T> execute)
    {
        using var connection = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = $"{directory}/jobs.db" }.ToString());
        connection.Open();

        // SQLite has no server: a process that is paused in a write blocks all others. Without fsync, that moment is very short.
        using var command = new SqliteCommand($"PRAGMA synchronous = OFF; {sql}", connection);
        return execute(command);
    }
}
