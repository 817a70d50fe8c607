using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Samples.Launcher;

namespace RxRaft.Samples.KeyValue;

/// <summary>Runs a cluster of three child processes on this host, and reports when it is ready.</summary>
internal static class ClusterProgram
{
    private static readonly TimeSpan ReadyCheckInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan InfoTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    private static Seq<NodeId> NodeIds =>
        toSeq(Enumerable.Range(1, CommandLine.NodeCount)).Map(id => new NodeId((ulong)id)).Strict();

    /// <returns>The exit code: 0 if it was stopped, 1 if nodes exited by themselves, 2 for an invalid directory.</returns>
    public static int Run(ClusterOptions options, TextWriter output, TextWriter errors)
    {
        if (FindDirectoryProblem(options).Case is string problem)
        {
            errors.WriteLine(problem);
            return 2;
        }

        var (syncedOutput, syncedErrors) = (TextWriter.Synchronized(output), TextWriter.Synchronized(errors));
        using var shutdown = new ShutdownSignal(stopsWithParent: false);
        return Task.Run(() => RunAsync(options, syncedOutput, syncedErrors, shutdown)).GetAwaiter().GetResult();
    }

    private static async Task<int> RunAsync(
        ClusterOptions options, TextWriter output, TextWriter errors, ShutdownSignal shutdown)
    {
        var children = NodeIds.Map(node => StartChild(options, node, errors)).Strict();
        var exits = children.Map(child => ReportUnexpectedExitAsync(child, shutdown, errors)).Strict();
        foreach (var child in children)
            output.WriteLine($"{child.NodeId}: process {child.Process.Id}, clients {child.ClientEndPoint}, "
                + $"data {GetDirectory(options, child.NodeId)}");

        var ready = WaitForLeaderAsync(children, options.Password);
        if (await Task.WhenAny(ready, shutdown.Requested, Task.WhenAny(exits)).ConfigureAwait(false) == ready)
        {
            output.WriteLine("ready");
            await Task.WhenAny(shutdown.Requested, Task.WhenAll(exits)).ConfigureAwait(false);
        }

        var wasRequested = shutdown.Requested.IsCompleted;      // otherwise nodes exited by themselves
        await Task.WhenAll(children.Map(child => child.Process.StopAsync(StopTimeout))).ConfigureAwait(false);
        return wasRequested ? 0 : 1;
    }

    private static ChildNode StartChild(ClusterOptions options, NodeId node, TextWriter errors)
    {
        var program = new ChildProgram(typeof(ClusterProgram).Assembly, CreateArguments(options, node))
        {
            Variables = [(CommandLine.PasswordVariable, options.Password.Case as string)],
            OnLine = line =>
            {
                if (line.StandardError) errors.WriteLine(line.Content);
            },
        };
        return new(node, GetEndPoint(options.FirstClientPort, node), program.Start());
    }

    private static IPEndPoint GetEndPoint(int firstPort, NodeId node) =>
        new(IPAddress.Loopback, firstPort + (int)node.Value - 1);

    private static string GetDirectory(ClusterOptions options, NodeId node) =>
        Path.Combine(options.DataDirectory, $"{node.Value}");

    private static Seq<string> CreateArguments(ClusterOptions options, NodeId node) => Seq(
            "--id", $"{node.Value}", "--data", GetDirectory(options, node),
            "--cluster", FormatAddresses(options.FirstRaftPort), "--clients", FormatAddresses(options.FirstClientPort),
            "--with-parent")
        .Concat(options.SharedArguments).Strict();

    private static string FormatAddresses(int firstPort) =>
        string.Join(',', NodeIds.Map(node => $"{node.Value}={GetEndPoint(firstPort, node)}"));

    private static async Task ReportUnexpectedExitAsync(ChildNode child, ShutdownSignal shutdown, TextWriter errors)
    {
        var exitCode = await child.Process.Exit.ConfigureAwait(false);
        if (!shutdown.Requested.IsCompleted)
            await errors.WriteLineAsync($"{child.NodeId}: process {child.Process.Id} exited with {exitCode}")
                .ConfigureAwait(false);
    }

    /// <summary>Waits until all nodes report the same leader, so that clients can use any of them.</summary>
    private static async Task WaitForLeaderAsync(Seq<ChildNode> children, Option<string> password)
    {
        using var timer = new PeriodicTimer(ReadyCheckInterval);
        while (true)
        {
            var leaders = await Task.WhenAll(children.Map(child => GetLeaderAsync(child, password))).ConfigureAwait(false);
            if (leaders.All(leader => leader.Length > 0 && leader == leaders[0])) return;
            await timer.WaitForNextTickAsync().ConfigureAwait(false);
        }
    }

    /// <returns>Empty if the node does not answer or knows no leader.</returns>
    private static async Task<string> GetLeaderAsync(ChildNode child, Option<string> password)
    {
        using var timeout = new CancellationTokenSource(InfoTimeout);
        try
        {
            var info = await RespProbe.GetInfoAsync(child.ClientEndPoint, password, timeout.Token).ConfigureAwait(false);
            return info["process_id"] == $"{child.Process.Id}" ? info["raft_leader"] : "";
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or KeyNotFoundException)
        {
            return "";
        }
    }

    /// <summary>
    /// Requires the data of all nodes or of none. A node that has lost its data would be rejected by the others, and
    /// the cluster would never be ready.
    /// </summary>
    private static Option<string> FindDirectoryProblem(ClusterOptions options)
    {
        if (File.Exists(options.DataDirectory)) return $"--data must be a directory, and '{options.DataDirectory}' is a file";

        var existing = NodeIds.Filter(node => Directory.Exists(GetDirectory(options, node))).Strict();
        return existing.IsEmpty || existing.Count == CommandLine.NodeCount
            ? None
            : $"--data '{options.DataDirectory}' has data of only {existing.Count} of {CommandLine.NodeCount} nodes "
              + $"({string.Join(", ", existing.Map(node => node.Value))}): put the others back, or use a new directory. "
              + "To replace one lost node, give it an empty directory, then use RAFT REMOVE <id> and RAFT ADD <id>";
    }
}
