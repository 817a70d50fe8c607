using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;
using CliWrap;

namespace RxRaft.Benchmarks;

/// <summary>Three node processes with files on disk, which can be killed and restarted.</summary>
internal abstract class ProcessCluster(string name) : IDisposable
{
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(20);

    private readonly string directory = Directory.CreateTempSubdirectory("rxraft-processes-").FullName;
    private readonly Seq<int> ports = FreePorts.GetPorts(6);                    // first for the nodes, then for clients
    private readonly Dictionary<int, TestProcess> nodes = [];

    public static IEnumerable<int> NodeIds => [1, 2, 3];

    public string Name => name;

    public LineClient Client { get; } = new();

    /// <summary>The processor time of the running nodes together.</summary>
    public double ProcessorSeconds => nodes.Values.Sum(node => node.ProcessorTime.TotalSeconds);

    /// <summary>A directory that is deleted with the cluster.</summary>
    protected string RootDirectory => directory;

    /// <summary>Whether an exception only means that a node is down, or cannot serve a request now.</summary>
    private static bool IsUnavailable(Exception failure) =>
        failure is IOException or SocketException or HttpRequestException or OperationCanceledException or ObjectDisposedException;

    /// <summary>Starts a program in the background, and prints its errors.</summary>
    /// <param name="package">The Debian package with the program, which the error names if the program is missing.</param>
    public static TestProcess StartServer(Command command, string? package = null) =>
        new(command.WithStandardErrorPipe(PipeTarget.ToDelegate(line => Console.Error.WriteLine(line))), package);

    /// <summary>Returns the port of a node for clients.</summary>
    public int GetPort(int id) => ports[2 + id];

    public TestProcess GetProcess(int id) => nodes[id];

    /// <summary>Starts the nodes that are not running.</summary>
    public void StartNodes()
    {
        foreach (var id in NodeIds.Where(id => !nodes.ContainsKey(id))) nodes[id] = StartProcess(id, Path.Combine(directory, $"{id}"));
    }

    public void KillNode(int id)
    {
        if (nodes.Remove(id, out var node)) node.Dispose();
        Client.Disconnect(GetPort(id));
    }

    /// <summary>Kills all nodes, and deletes their files.</summary>
    public void Clear()
    {
        foreach (var id in NodeIds) KillNode(id);
        foreach (var data in Directory.GetDirectories(directory)) Directory.Delete(data, recursive: true);
    }

    /// <summary>Waits until all nodes know the same leader and have the same entries.</summary>
    /// <returns>The id of the leader.</returns>
    /// <exception cref="TimeoutException">They do not.</exception>
    public async Task<int> WaitForLeaderAsync()
    {
        using var timeout = new CancellationTokenSource(LeaderTimeout);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (; !timeout.IsCancellationRequested; await timer.WaitForNextTickAsync())
        {
            try
            {
                var all = await Task.WhenAll(NodeIds.Select(id => GetStatusAsync(id, timeout.Token)));
                if (all.DistinctBy(node => node.View).Count() == 1 && NodeIds.Where(id => all[id - 1].IsLeader).ToList() is [var leader])
                    return leader;
            }
            catch (Exception failure) when (IsUnavailable(failure))
            {
                // A node is still starting.
            }
        }

        throw new TimeoutException($"{Name} has no leader, or a node is behind, after {LeaderTimeout}");
    }

    /// <summary>Writes 64 bytes at a node. Thread-safe.</summary>
    /// <returns>Whether the write was acknowledged.</returns>
    public virtual async Task<bool> WriteAsync(int id, CancellationToken cancellationToken) =>
        await Client.SendAsync(GetPort(id), $"SET key {new string('x', 64)}", cancellationToken) == "+OK";

    /// <summary>Like <see cref="WriteAsync"/>, but also returns false if the node is down or the caller cancels.</summary>
    public async Task<bool> TryWriteAsync(int id, CancellationToken cancellationToken)
    {
        try
        {
            return await WriteAsync(id, cancellationToken);
        }
        catch (Exception failure) when (IsUnavailable(failure))
        {
            return false;
        }
    }

    public void Dispose()
    {
        Clear();
        Directory.Delete(directory, recursive: true);
    }

    protected int GetPeerPort(int id) => ports[id - 1];

    protected abstract TestProcess StartProcess(int id, string dataDirectory);

    /// <returns>Whether the node is the leader; and its leader and log index, with a space between them.</returns>
    public abstract Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken);
}
