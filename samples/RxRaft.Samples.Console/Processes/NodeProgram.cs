using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;

namespace RxRaft.Samples;

/// <summary>The commands <c>node</c> and <c>cluster</c>: real nodes with connections and storage.</summary>
internal static class NodeProgram
{
    private const int DefaultFirstPort = 7001;

    /// <returns>The exit code.</returns>
    public static int RunNode(NodeOptions options, TextWriter output, TextWriter errors, Func<bool> isTerminal) =>
        StartFailure.TryStart(options).Match(
            Left: failure => Fail(errors, failure.Text, failure.ExitCode),
            Right: node => Run(
                new LocalCluster(node, findFreePort: None), showLiveView: !options.Plain && isTerminal(), output, errors));

    /// <returns>The exit code.</returns>
    public static int RunCluster(ClusterOptions options, TextWriter output, TextWriter errors, Func<bool> isTerminal)
    {
        if (ClusterDirectory.FindProblem(options.Data, options.Processes).Case is string problem)
            return Fail(errors, problem, exitCode: 2);
        if (FindAddresses(options).Case is not NodeAddresses addresses)
            return Fail(errors, DescribePortsInUse(options), exitCode: 1);

        var nodes = addresses.AsEnumerable().Select(node => new NodeOptions(
            node.Key, addresses, (IPEndPoint)node.Value, ClusterDirectory.GetPath(options.Data, node.Key))
        {
            Name     = options.Name,
            Settings = options.Settings,
            Journal  = options.Journal.Map(root => ClusterDirectory.GetPath(root, node.Key)),
        }).ToList();

        return StartFailure.TryStart(nodes[0]).Match(
            Left: failure => Fail(errors, failure.Text, failure.ExitCode),
            Right: localNode =>
            {
                var cluster = new LocalCluster(
                    localNode, findFreePort: Some((int firstPort) => FindFreePorts(firstPort).First()));
                nodes.Skip(1).Iter(cluster.StartChild);
                return Run(cluster, showLiveView: isTerminal(), output, errors);
            });
    }

    private static int Run(LocalCluster cluster, bool showLiveView, TextWriter output, TextWriter errors) =>
        showLiveView ? LiveNodeProgram.Run(cluster, errors) : PlainNodeProgram.Run(cluster, output, errors);

    /// <summary>Returns addresses with the requested ports, or with any free ports; none if a requested port is in use.</summary>
    private static Option<NodeAddresses> FindAddresses(ClusterOptions options)
    {
        var ports = options.Port.Case is int firstPort
            ? Enumerable.Range(firstPort, options.Processes).Where(IsFree)
            : FindFreePorts(DefaultFirstPort).Take(options.Processes);
        var addresses = new NodeAddresses();
        foreach (var port in ports) addresses.Add(new((ulong)addresses.Count + 1), new IPEndPoint(IPAddress.Loopback, port));
        return addresses.Count == options.Processes ? addresses : None;
    }

    private static string DescribePortsInUse(ClusterOptions options)
    {
        var firstPort = options.Port.IfNone(DefaultFirstPort);
        var usedPorts = Enumerable.Range(firstPort, options.Processes).Where(port => !IsFree(port)).Take(3);
        return $"--port {firstPort}: the cluster needs {options.Processes} ports from there, and these are in use on "
            + $"{IPAddress.Loopback}: {string.Join(", ", usedPorts)}";
    }

    private static IEnumerable<int> FindFreePorts(int firstPort) =>
        Enumerable.Range(firstPort, IPEndPoint.MaxPort - firstPort + 1).Where(IsFree);

    private static bool IsFree(int port)
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static int Fail(TextWriter errors, string problem, int exitCode)
    {
        errors.WriteLine(problem);
        return exitCode;
    }
}
