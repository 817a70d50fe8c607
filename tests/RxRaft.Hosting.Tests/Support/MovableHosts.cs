using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>Hosts with data directories, which a test stops and starts with other addresses.</summary>
internal sealed class MovableHosts : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-");
    private readonly Dictionary<NodeId, IHost> running = [];

    public RaftNode<Arr<string>, string, int> this[NodeId id] =>
        running[id].Services.GetRequiredService<RaftNode<Arr<string>, string, int>>();

    public static string CreateAddress() => $"{FreePorts.GetEndPoint()}";

    public static async Task WaitUntil(Func<bool> condition) =>
        await Observable.Interval(TimeSpan.FromMilliseconds(10)).FirstAsync(_ => condition()).Timeout(TestHosts.MaxWait);

    /// <summary>Starts a node that listens at its own entry in its peers, unless an option says otherwise.</summary>
    public Task Start(NodeId id, Map<Ascending<NodeId>, NodeId, string> peers, params string[] options)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var raft = new ConfigurationBuilder().AddCommandLine(
        [
            "Cluster=test", $"Id={id.Value}", $"Listen={peers[id]}", $"DataDirectory={GetDirectory(id)}", "MinElectionTimeout=00:00:00.3",
            "HeartbeatInterval=00:00:00.03", "Snapshots:Entries=10", "Snapshots:TrailingEntries=0", "RequestTimeout=00:01:00",
            .. peers.Keys.Select(peer => $"Peers:{peer.Value}={peers[peer]}"), .. options,
        ]).Build();
        builder.Services.AddRaft(raft, ListStateMachine.Instance);
        running.Add(id, builder.Build());
        return running[id].StartAsync();
    }

    public async Task StartAll(Map<Ascending<NodeId>, NodeId, string> peers)
    {
        foreach (var id in peers.Keys) await Start(id, peers);
        await WriteAtEveryNode();
    }

    /// <summary>Stops nodes without a transfer of leadership.</summary>
    public void Stop(params NodeId[] ids)
    {
        foreach (var id in ids)
            if (running.Remove(id, out var host)) host.Dispose();
    }

    public void Destroy(NodeId id)
    {
        Stop(id);
        Directory.Delete(GetDirectory(id), recursive: true);
    }

    /// <summary>Shows that each running node and the leader reach each other.</summary>
    public Task WriteAtEveryNode() => Task.WhenAll(running.Keys.Select(id => this[id].ProposeAsync("x"))).WaitAsync(TestHosts.MaxWait);

    /// <summary>Waits until all running nodes have committed exactly these voters and addresses.</summary>
    public Task WaitForVoters(Map<Ascending<NodeId>, NodeId, string> expected) =>
        WaitUntil(() => running.Keys.Select(id => this[id].State).All(state =>
            state.Log.ConfigurationIndex <= state.CommitIndex && state.Configuration == ClusterConfiguration.OfNodes(toSeq(expected.Keys))
            && state.Configuration.Metadata.Addresses.Values.SequenceEqual(expected.Values)));

    /// <summary>Repeats a request until a leader has done it: on a busy machine, leaders change.</summary>
    public async Task AtLeader(Func<RaftNode, Task<RequestOutcome>> request)
    {
        var deadline = DateTime.UtcNow + TestHosts.MaxWait;
        while (true)
        {
            RaftNode? leader = null;
            await WaitUntil(() => (leader = running.Keys.Select(id => this[id]).FirstOrDefault(IsLeader)) is not null);
            var outcome = await request(leader!).WaitAsync(TestHosts.MaxWait);
            if (outcome is RequestOutcome.Done) return;

            Assert.True(DateTime.UtcNow < deadline, $"{outcome}");
        }

        static bool IsLeader(RaftNode node) => node.State.Role is Role.Leader;
    }

    public void Dispose()
    {
        Stop([.. running.Keys]);
        directory.Delete(recursive: true);
    }

    private string GetDirectory(NodeId id) => Path.Combine(directory.FullName, $"{id}");
}
