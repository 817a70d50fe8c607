namespace Workers;

/// <summary>The nodes and the workers on this machine, with their files in a temporary directory.</summary>
internal sealed class LocalProcesses : IDisposable
{
    /// <summary>One for the page, and two for each node.</summary>
    public const int Ports = 7;

    private static readonly int[] NodeIds = [1, 2, 3];

    private static readonly string[] CommonSettings =
    [
        "--Raft:Cluster=jobs",
        "--AllowedHosts=127.0.0.1;localhost",       // a foreign page in a local browser could point its own name here (DNS rebinding)
        "--Logging:LogLevel:Default=Error",         // seven processes that start together would warn of each other
        "--Logging:Console:FormatterName=simple", "--Logging:Console:FormatterOptions:SingleLine=true",
    ];

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-workers-");
    private readonly string database;
    private readonly int port;

    /// <param name="port">That of the page. Node N serves HTTP at this port plus N, and Raft at this port plus 3 plus N.</param>
    /// <param name="postgres">A connection string; null for SQLite.</param>
    public LocalProcesses(int port, string? postgres)
    {
        database = postgres is null ? $"--Database={Path.Combine(directory.FullName, "billing.db")}" : $"--Postgres={postgres}";
        this.port = port;
        Nodes = [.. NodeIds.Select(CreateNode)];
        Workers = [.. "ABCDEFGH".Select(CreateWorker)];
    }

    public ControlledProcess[] Nodes { get; }

    /// <summary>Also those that do not run.</summary>
    public ControlledProcess[] Workers { get; }

    public string[] ClientSettings =>
        [database, .. CommonSettings, .. NodeIds.Select(id => $"--Raft:Addresses:{id - 1}={GetRaftAddress(id)}")];

    public ControlledProcess? Find(string name) => Nodes.Concat(Workers).FirstOrDefault(process => process.Name == name);

    public void Dispose()
    {
        foreach (var process in Workers.Concat(Nodes)) process.Kill();
        directory.Delete(recursive: true);
    }

    private ControlledProcess CreateWorker(char name) =>
        new($"{name}", dashboard: null, ["--Role=worker", .. ClientSettings]);

    private ControlledProcess CreateNode(int id) => new($"S{id}", $"http://127.0.0.1:{port + id}/raft/dashboard",
    [
        "--environment=Development",        // without TLS, that makes every user of this machine an operator
        "--Role=node", $"--Raft:OperatorListen=127.0.0.1:{port + id}", $"--Raft:Id={id}", $"--Raft:Listen={GetRaftAddress(id)}",
        $"--Raft:DataDirectory={Path.Combine(directory.FullName, $"{id}")}",
        .. NodeIds.Select(peer => $"--Raft:Peers:{peer}={GetRaftAddress(peer)}"), .. CommonSettings,
    ]);

    private string GetRaftAddress(int id) => $"127.0.0.1:{port + NodeIds.Length + id}";
}
