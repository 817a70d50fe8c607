using System.Runtime.InteropServices.JavaScript;
using System.Threading;
using StringMap = LanguageExt.Map<LanguageExt.ClassInstances.OrdStringOrdinal, string, string>;

namespace RxRaft.Samples.Playground;

/// <summary>What the browser tests call. It is part of the site, because only the published code shows how the browser runs it.</summary>
internal static partial class RuntimeChecks
{
    /// <summary>Simulates a run, and returns a digest of its final states.</summary>
    [JSExport]
    public static string GetFingerprint(int seed, int minSeconds) => SelfCheck.GetFingerprint((ulong)seed, minSeconds);

    /// <summary>Starts three nodes in real time and without a scheduler, and returns the value that leader work has written.</summary>
    [JSExport]
    public static async Task<string> RunNodesAsync()
    {
        var cluster = ClusterConfiguration.Of(1, 2, 3);
        var network = new InMemoryNetwork(cluster);
        var nodes = cluster.Members.Select(id => RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = cluster,
            Transport = network.Connect(id),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Paper,
        }, KeyValueStateMachine.Instance)).ToList();

        using var isWritten = new CancellationTokenSource();
        await Task.WhenAll(nodes.Select(node => node.RunWhileLeaderAsync(async (_, leadershipLost) =>
        {
            await node.GetClient<StringMap>().ProposeAsync(new KeyValueCommand.Put("author", "leader"), leadershipLost);
            await isWritten.CancelAsync();
        }, cancellationToken: isWritten.Token)));

        var value = (await nodes[0].GetClient<StringMap>().ReadStateAsync())["author"];
        await nodes[0].TakeSnapshotAsync();
        foreach (var node in nodes) await node.DisposeAsync();
        return value;
    }
}
