using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The number of bytes and round trips that replication needs.</summary>
public sealed class ReplicationTrafficTests
{
    private const int CommandOverhead = 16;     // the kind and the key of a command
    private const int TermCount = 4;

    /// <summary>Seven logs for each cluster size: a common prefix, then thousands of entries of terms that no other log has.</summary>
    private static readonly Map<(int Nodes, int Number), RaftLog> DifferentLogs = toMap(
        from nodes in Enumerable.Range(3, 5)
        from number in Enumerable.Range(0, 7)
        select ((nodes, number), CreateLog(nodes, number)));

    [Fact]
    public void Concurrent_commands_are_sent_to_each_follower_once() => Campaign.RunEachSeed("reliable", (store, _) =>
    {
        store.StartAndAwaitLeader();
        store.Cluster.Await(store.Put(store.Leader, "open", "session"));
        var (before, followers) = (store.Cluster.Network.Traffic, store.Cluster.Nodes.Count - 1);

        var requests = Enumerable.Range(0, 10).Select(_ => store.Put(store.Leader, "big", new string('x', 5_000 - CommandOverhead)));
        store.Cluster.Await(Task.WhenAll(requests.ToArray()));
        store.WaitUntilCaughtUp(seconds: 1);

        var bytes = (store.Cluster.Network.Traffic - before).ByteCount;
        Assert.InRange(bytes, 10 * 5_000 * followers, 1.1 * 10 * 5_000 * followers);
    });

    [Fact]
    public void Sequential_commands_are_sent_to_each_follower_once() => Campaign.RunEachSeed("reliable", (store, _) =>
    {
        store.StartAndAwaitLeader();
        store.Cluster.Await(store.Put(store.Leader, "open", "session"));
        var (before, followers) = (store.Cluster.Network.Traffic, store.Cluster.Nodes.Count - 1);

        for (var n = 0; n < 10; n++) store.Cluster.Await(store.Put(store.Leader, "big", new string('x', 5_000 - CommandOverhead)));
        store.WaitUntilCaughtUp(seconds: 1);

        var traffic = store.Cluster.Network.Traffic - before;
        Assert.InRange(traffic.ByteCount, 10 * 5_000 * followers, 1.1 * 10 * 5_000 * followers);
        Assert.InRange(traffic.RpcCount, 10 * followers, 10 * 3 * followers);       // the entry, the commit index, a heartbeat
    });

    [Fact]
    public void Idle_cluster_sends_only_heartbeats() => Campaign.RunEachSeed("reliable", (store, _) =>
    {
        store.StartAndAwaitLeader();
        store.Cluster.Await(store.Put(store.Leader, "a", "1"));
        store.RunForMilliseconds(500);
        var (before, followers) = (store.Cluster.Network.Traffic, store.Cluster.Nodes.Count - 1);
        var otherMessages = 0;
        using var subscription = store.Cluster.Events.OfType<SimulationEvent.Sent>().Subscribe(sent =>
            otherMessages += sent.Message is RaftMessage.AppendEntries { Entries.IsEmpty: true } or RaftMessage.AppendEntriesReply ? 0 : 1);

        store.RunForMilliseconds(1_000);

        Assert.Equal(0, otherMessages);
        Assert.InRange((store.Cluster.Network.Traffic - before).RpcCount, 19 * followers, 21 * followers);      // every 50 ms
    });

    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Leader_finds_the_last_common_entry_in_at_most_one_round_trip_per_term(string network) =>
        Campaign.RunEachSeed(network, (store, random) =>
        {
            store.Cluster.Nodes.Iter(node => store.Cluster.InitializeStorage(
                node, new PersistentState(new Term(100), None, DifferentLogs[(store.Cluster.Nodes.Count, random.NextInt(7))])));
            var conflicts = 0;
            var matchedFollowers = NodeSet.Empty;
            using var subscription = store.Cluster.Events.OfType<SimulationEvent.Delivered>().Subscribe(delivered =>
            {
                if (delivered.Message is not RaftMessage.AppendEntriesReply reply) return;
                if (reply.Result is AppendResult.Conflict && !matchedFollowers.Contains(delivered.From)) conflicts++;
                if (reply.Result is AppendResult.Success) matchedFollowers = matchedFollowers.TryAdd(delivered.From);
            });
            store.StartAndAwaitLeader();
            store.WaitUntilCaughtUp(seconds: 20);

            var followers = store.Cluster.Nodes.Count - 1;
            var retryFactor = store.Cluster.Network.Faults == NetworkFaults.None ? 1 : 3;       // lost messages are repeated
            var maximum = retryFactor * (TermCount + 1);
            Assert.True(conflicts <= maximum * followers, $"{conflicts} conflicts of {followers} followers");
        });

    private static RaftLog CreateLog(int nodes, int number)
    {
        var random = new SeededRandom((ulong)(100 * nodes + number)).Fork();
        var configuration = SimulatedClusterOptions.Create(nodes, seed: 1).Configuration;
        var log = AppendEntries(RaftLog.FromSnapshot(Snapshot.CreateInitial(configuration)), term: 1, count: 100);
        return Enumerable.Range(0, TermCount - 1).Aggregate(log, (longerLog, n) =>
            AppendEntries(longerLog, term: 2 + 7 * n + number, count: 500 + random.NextInt(1_000)));
    }

    private static RaftLog AppendEntries(RaftLog log, int term, int count) => log.Append(toSeq(Enumerable.Range(1, count)
        .Select(n => new LogEntry(new(new Term((ulong)term), log.LastIndex + n), Payload.Noop.Instance)).ToArray()));
}
