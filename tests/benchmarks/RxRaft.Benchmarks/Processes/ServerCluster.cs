using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;
using CliWrap;

namespace RxRaft.Benchmarks;

/// <summary>Three servers of one product with files on disk, at which a benchmark writes.</summary>
/// <param name="package">The Debian package with the server, if it is not built here.</param>
internal abstract class ServerCluster(string name, string? package = null) : ProcessCluster
{
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(20);

    public static IEnumerable<int> NodeIds => [1, 2, 3];

    public string Name => name;

    public LineClient Client { get; } = new();

    /// <summary>The processor time of the running nodes together.</summary>
    public double ProcessorSeconds => NodeIds.Where(id => IsStarted(id)).Sum(id => this[id].ProcessorTime.TotalSeconds);

    /// <summary>Whether an exception only means that a node is down, or cannot serve a request now.</summary>
    private static bool IsUnavailable(Exception failure) =>
        failure is IOException or SocketException or HttpRequestException or OperationCanceledException or ObjectDisposedException;

    /// <summary>Lets a program in the background print its errors.</summary>
    public static Command PrintErrors(Command command) =>
        command.WithStandardErrorPipe(PipeTarget.ToDelegate(line => Console.Error.WriteLine(line)));

    /// <summary>Starts the nodes that are not running.</summary>
    public void StartNodes()
    {
        foreach (var id in NodeIds.Where(id => !IsStarted(id))) Start(id, PrintErrors(CreateCommand(id, GetPath(id))), package);
    }

    public override void Kill(object node)
    {
        base.Kill(node);
        Client.Disconnect(GetClientPort(node));
    }

    /// <summary>Kills all nodes, and deletes their files.</summary>
    public void Clear()
    {
        foreach (var id in NodeIds) Wipe(id);
    }

    /// <summary>Waits until all nodes know the same leader and have the same entries.</summary>
    /// <returns>The id of the leader.</returns>
    /// <exception cref="TimeoutException">They do not.</exception>
    public async Task<int> WaitForLeaderAsync()
    {
        using var timeout = new CancellationTokenSource(LeaderTimeout);
        var leader = 0;
        await Waits.WaitUntil(HaveAgreedAsync, LeaderTimeout, $"{Name} has a leader, and no node is behind");
        return leader;

        async Task<bool> HaveAgreedAsync()
        {
            try
            {
                var all = await Task.WhenAll(NodeIds.Select(id => GetStatusAsync(id, timeout.Token)));
                if (all.DistinctBy(node => node.View).Count() > 1 || all.Count(node => node.IsLeader) != 1) return false;

                leader = NodeIds.Single(id => all[id - 1].IsLeader);
                return true;
            }
            catch (Exception failure) when (IsUnavailable(failure))
            {
                return false;       // a node is still starting
            }
        }
    }

    /// <summary>Writes 64 bytes at a node. Thread-safe.</summary>
    /// <returns>Whether the write was acknowledged.</returns>
    public virtual async Task<bool> WriteAsync(int id, CancellationToken cancellationToken) =>
        await Client.SendAsync(GetClientPort(id), $"SET key {new string('x', 64)}", cancellationToken) == "+OK";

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

    public override void Dispose()
    {
        Clear();        // also closes the connections of the client
        base.Dispose();
    }

    protected abstract Command CreateCommand(int id, string dataDirectory);

    /// <returns>Whether the node is the leader; and its leader and log index, with a space between them.</returns>
    public abstract Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken);
}
