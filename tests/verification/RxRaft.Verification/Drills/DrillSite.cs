using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>The processes of one drill. Their directory is the working directory of the tool.</summary>
/// <param name="service">The assembly of the service.</param>
/// <param name="tool">The assembly of <c>rxraft</c>.</param>
internal sealed class DrillSite(string service, string tool) : ProcessCluster
{
    private readonly List<ServiceNode> allNodes = [];

    public IReadOnlyList<ServiceNode> AllNodes => allNodes;

    /// <summary>Returns nodes that do not run yet. The data of the first one is in <c>FOLDER/S1</c>.</summary>
    public IReadOnlyList<ServiceNode> AddNodes(int count, string folder = "data")
    {
        List<ServiceNode> nodes = [.. Enumerable.Range(1, count).Select(id => new ServiceNode(id, service, this, folder))];
        allNodes.AddRange(nodes);
        return nodes;
    }

    /// <summary>Runs <c>rxraft</c>, and appends all that it prints to <c>rxraft.log</c>.</summary>
    /// <param name="command">The arguments, separated by spaces.</param>
    /// <param name="nodes">Their addresses are <c>RXRAFT_URL</c>.</param>
    /// <param name="token">The value of <c>RXRAFT_TOKEN</c>.</param>
    public async Task<(int ExitCode, string Text)> RunToolAsync(string command, IEnumerable<ServiceNode> nodes, string token)
    {
        var urls = string.Join(',', nodes.Select(node => node.Url));
        using var process = new TestProcess(Programs.Dotnet([tool, .. command.Split(' ')]).WithWorkingDirectory(RootDirectory)
            .WithEnvironmentVariables(variables => variables.Set("RXRAFT_URL", urls).Set("RXRAFT_TOKEN", token)));
        var exitCode = await process.WaitForExit();
        await File.AppendAllTextAsync(
            GetPath("rxraft.log"), $"{DateTime.Now:HH:mm:ss.fff} $ rxraft {command}\n{process.GetText()}\n[exit code {exitCode}]\n");
        return (exitCode, process.GetText());
    }

    public override void Dispose()
    {
        foreach (var node in allNodes) node.Dispose();
        base.Dispose();
    }
}
