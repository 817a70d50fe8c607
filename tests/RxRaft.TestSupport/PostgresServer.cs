using System.IO;
using System.Linq;
using System.Threading.Tasks;
using CliWrap;

namespace RxRaft.TestSupport;

/// <summary>Debian's PostgreSQL on loopback, with its data in a temporary folder. The user <c>test</c> needs no password.</summary>
public sealed class PostgresServer
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-postgres-");
    private TestProcess? bouncer;

    public int Port { get; } = FreePorts.GetEndPoint().Port;

    /// <param name="options">More arguments for the server.</param>
    public async Task StartAsync(string options = "")
    {
        if (Environment.IsPrivilegedProcess) await Programs.Create("chown", "postgres", directory.FullName).RunAsync();
        await CreateServerCommand("initdb", "--username=test", "--auth=trust", "--no-sync").RunAsync();
        await CreateServerCommand("pg_ctl", "start", "--log=log", "-o", $"-p {Port} -h 127.0.0.1 -k '' -F {options}").RunAsync();
    }

    /// <summary>Starts Debian's PgBouncer in transaction mode in front of the server, and returns its port.</summary>
    public async Task<int> StartPgBouncerAsync()
    {
        var port = FreePorts.GetEndPoint().Port;
        await File.WriteAllTextAsync(Path.Combine(directory.FullName, "pgbouncer.ini"), $"""
            [databases]
            * = host=127.0.0.1 port={Port} user=test
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            """);
        bouncer = new(CreateCommand("/usr/sbin/pgbouncer", "pgbouncer.ini"));
        await bouncer.WaitForLine("process up");
        return port;
    }

    public Task<string> ReadLogAsync() => File.ReadAllTextAsync(Path.Combine(directory.FullName, "log"));

    /// <summary>Ends the server and PgBouncer, and deletes the data.</summary>
    public async Task StopAsync()
    {
        bouncer?.Dispose();
        await CreateServerCommand("pg_ctl", "stop", "--mode=immediate").RunAsync();
        directory.Delete(recursive: true);
    }

    private Command CreateServerCommand(string name, params string[] arguments)
    {
        var program = Path.Combine(Directory.GetDirectories("/usr/lib/postgresql").Max(StringComparer.Ordinal)!, "bin", name);
        return CreateCommand(program, ["--pgdata=data", .. arguments]);
    }

    /// <remarks>PostgreSQL and PgBouncer refuse to run as root.</remarks>
    private Command CreateCommand(string program, params string[] arguments)
    {
        string[] user = Environment.IsPrivilegedProcess ? ["--reuid=postgres", "--regid=postgres", "--clear-groups"] : [];
        return Programs.Create("setpriv", [.. user, "env", "LC_ALL=C", program, .. arguments]).WithWorkingDirectory(directory.FullName);
    }
}
