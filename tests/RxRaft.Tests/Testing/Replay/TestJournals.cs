using System.IO;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>The journals of some nodes, in a temporary directory that is deleted after the test.</summary>
internal sealed class TestJournals : IDisposable
{
    public static readonly SnapshotPolicy FrequentSnapshots = new() { Entries = 20, TrailingEntries = 5 };

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("journals-");
    private readonly Map<Ascending<NodeId>, NodeId, Journal> journals;

    /// <summary>Opens a journal for each of the nodes.</summary>
    public TestJournals(Seq<NodeId> nodes) => journals = NodeMap.From(nodes.Map(node => (node, Journal.Open(GetPath(node)))).Strict());

    public Journal this[NodeId node] => journals[node];

    /// <summary>Returns the directory of a node's journal.</summary>
    public string GetPath(NodeId node) => Path.Combine(root.FullName, $"{node.Value}");

    /// <summary>Writes all records to the files.</summary>
    public void Close() => journals.Values.Iter(journal => journal.Dispose());

    /// <summary>Replays all runs of a node, and requires that the replay matches the recording.</summary>
    public Seq<ReplayEvent> Replay(NodeId node)
    {
        var events = toSeq(JournalReplay.Run(GetPath(node)).ToArray());
        events.Iter(replayEvent => Assert.False(
            replayEvent is ReplayEvent.Diverged or ReplayEvent.Torn, string.Join('\n', ReplayTranscript.GetLines(replayEvent))));
        return events;
    }

    /// <summary>
    /// Records a simulated cluster of S1 to S3 with elections, commands, a crash and the new member S4. Then closes the journals.
    /// </summary>
    /// <returns>The last state of each node that has a journal.</returns>
    public Map<Ascending<NodeId>, NodeId, NodeState> RecordCluster(ulong seed)
    {
        var lastStates = RunCluster(seed);
        Close();
        return lastStates;
    }

    public void Dispose()
    {
        Close();
        root.Delete(recursive: true);
    }

    private Map<Ascending<NodeId>, NodeId, NodeState> RunCluster(ulong seed)
    {
        using var store = KeyValueCluster.StartWithLeader(SimulatedClusterOptions.Create(3, seed) with
        {
            NewMembers = [new NodeId(4)],
            Protocol = ProtocolOptions.Paper with { Snapshots = FrequentSnapshots },
            JournalFor = node => journals.Find(node).Case as Journal,
        });
        for (var i = 0; i < 30; i++) store.Cluster.Await(store.Put(store.Leader, $"k{i % 7}", $"{i}"));
        var oldLeader = store.Leader;
        store.Cluster.PowerOff(oldLeader);
        store.ExpectWithin(cluster => cluster.Leader is not null, TimeSpan.FromSeconds(5), "new leader");
        store.Cluster.Restart(oldLeader);
        store.RunForMilliseconds(500);
        store.Cluster.Await(store.Cluster[store.Leader].Operators.TryAddMember(new NodeId(4)));
        for (var i = 0; i < 30; i++) store.Cluster.Await(store.Put(store.Cluster.Nodes[i % 3], $"k{i % 7}", $"{i}"));
        for (var i = 0; i < 5; i++) store.Cluster.Await(store.Get(store.Cluster.Nodes[i % 4], "k1"));
        store.RunForMilliseconds(1_000);
        return NodeMap.From(
            toSeq(store.Cluster.Nodes).Filter(journals.ContainsKey).Map(node => (node, store.Cluster.GetState(node))).Strict());
    }
}
