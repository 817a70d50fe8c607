using System.Collections.Concurrent;
using RxRaft.TestSupport;

namespace RxRaft.Releases.Upgrade;

/// <summary>Three nodes and their clients on loopback. Each wait ends at once when any of them shows a fault.</summary>
/// <remarks>The disposal kills all processes. They also stop by themselves if this process is killed.</remarks>
internal sealed class Deployment : IDisposable
{
    /// <summary>Long, because a busy computer may slow a process down very much.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    public const string CloneName = "clone";

    private const string ClusterName = "shop";
    private const int TailLength = 15;

    private static readonly int[] Ids = [1, 2, 3];

    private readonly ProcessCluster processes = new();
    private readonly ConcurrentQueue<Exception> faults = [];

    public Deployment()
    {
        var peers = Ids.Select(id => $"Peers:{id}={GetAddress($"S{id}")}").ToList();
        Nodes = [.. Ids.Select(id => CreateNode($"S{id}", id, ClusterName, peers))];
        Clone = CreateNode(CloneName, id: 1, CloneName, [$"Peers:1={GetAddress(CloneName)}"]);

        string[] clientSettings = [$"Cluster={ClusterName}", .. Ids.Select(id => $"Addresses:{id - 1}={GetAddress($"S{id}")}")];
        PreviousClient = new(processes, "previous-client", clientSettings);
        CurrentClient = new(processes, "current-client", clientSettings);
    }

    public IReadOnlyList<Node> Nodes { get; }

    /// <summary>The only node of another cluster, for a restored backup.</summary>
    public Node Clone { get; }

    public Service PreviousClient { get; }

    public Service CurrentClient { get; }

    /// <summary>The nodes and the clients, without the clone.</summary>
    public IReadOnlyList<Service> Services => [.. Nodes, PreviousClient, CurrentClient];

    /// <summary>Returns a path in the temporary directory. The name of a node gives its data directory.</summary>
    public string GetPath(string name) => processes.GetPath(name);

    /// <summary>Starts a node's program on a copy of its directory. Neither the end nor the log of that process is a fault.</summary>
    public TestProcess StartOnCopy(Node node, Release release)
    {
        var name = $"copy-of-{node.Name}";
        var directory = new DirectoryInfo(GetPath(node.Name));
        foreach (var file in directory.EnumerateFiles("*", SearchOption.AllDirectories))
        {
            var copy = new FileInfo(Path.Combine(GetPath(name), Path.GetRelativePath(directory.FullName, file.FullName)));
            copy.Directory!.Create();
            file.CopyTo(copy.FullName);
        }

        CreateNode(name, node.Id, ClusterName, [$"Peers:{node.Id}={GetAddress(name)}"]).Start(release);
        return processes[name];
    }

    /// <summary>Makes the current or the next wait fail.</summary>
    public void AddFault(Exception fault) => faults.Enqueue(fault);

    /// <param name="describe">Says what has not happened.</param>
    /// <exception cref="CheckException">There is a fault, or the condition is still false after <see cref="MaxWait"/>.</exception>
    public async Task WaitUntilAsync(Func<Task<bool>> condition, Func<string> describe)
    {
        try
        {
            await Waits.WaitUntil(CheckAsync, MaxWait);
        }
        catch (TimeoutException)
        {
            throw new CheckException($"Not within {MaxWait.TotalSeconds} s: {describe()}");
        }

        Task<bool> CheckAsync()
        {
            ThrowIfFaulty();
            return condition();
        }
    }

    /// <inheritdoc cref="WaitUntilAsync(Func{Task{bool}}, Func{string})"/>
    public Task WaitUntilAsync(Func<bool> condition, Func<string> describe) => WaitUntilAsync(() => Task.FromResult(condition()), describe);

    public void ThrowIfFaulty()
    {
        foreach (var service in Services.Append(Clone))
        {
            if (service.ReadNewLines().FirstOrDefault(line => LogRules.IsUnexpected(line, isClone: service == Clone)) is { } problem)
                throw new CheckException($"{service} has logged: {problem}");
            if (service.Process is { Exited.IsCompleted: true } ended)
                throw new CheckException($"{service} has ended by itself, with exit code {ended.Exited.Result}");
        }

        if (faults.TryPeek(out var fault)) throw new CheckException(fault is CheckException ? fault.Message : $"{fault}");
    }

    /// <summary>Prints the end of each log, and keeps the whole logs and the data.</summary>
    public void ReportFailure()
    {
        processes.KeepsFiles = true;
        foreach (var name in processes.Names)
        {
            Console.WriteLine($"--- The end of the log of {name}");
            foreach (var line in processes.GetLog(name).TakeLast(TailLength)) Console.WriteLine(line);
        }
    }

    public void Dispose() => processes.Dispose();

    private string GetAddress(string name) => $"127.0.0.1:{processes.GetPeerPort(name)}";

    private Node CreateNode(string name, int id, string cluster, IEnumerable<string> peers) => new(processes, name, id,
    [
        $"Cluster={cluster}", $"Id={id}", $"Listen={GetAddress(name)}", $"DataDirectory={GetPath(name)}", .. peers,
        "StateCheckInterval=00:00:01",      // so that the releases compare their states in every step
        "Snapshots:TrailingEntries=1",      // so that a follower that was away needs a snapshot,
        "Limits:SnapshotChunkBytes=4096",   // and gets it in several chunks
        "Storage:SegmentBytes=262144",
    ]);
}
