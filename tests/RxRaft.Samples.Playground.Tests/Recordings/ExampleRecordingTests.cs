using System.IO;
using System.Reactive.Concurrency;
using System.Threading.Tasks;
using LanguageExt;
using static RxRaft.Samples.Playground.Tests.RecordingSupport;

namespace RxRaft.Samples.Playground.Tests;

/// <summary>
/// The file behind "Open an example". To record it again, after a change of the algorithm:
/// <c>RXRAFT_ACCEPT=1 dotnet test tests/RxRaft.Samples.Playground.Tests --filter ExampleRecordingTests</c>.
/// </summary>
public sealed class ExampleRecordingTests
{
    private static string ExamplePath =>
        Path.Combine(SourceTree.Root, "samples", "RxRaft.Samples.Playground", "wwwroot", "example-journal.bin");

    internal static byte[] RecordExample()
    {
        var (journal, definition) = (new ClusterJournal(), Workloads.KeyValue);
        using var nodes = new StateMachineCluster<StringMap>(
            SimulatedClusterOptions.Create(nodes: 5, seed: 1) with
            {
                Step = journal.WrapAlgorithm(Raft.Step),
                Network = NetworkFaults.None with { MinLatency = TimeSpan.FromMilliseconds(8), MaxLatency = TimeSpan.FromMilliseconds(14) },
            },
            definition.StateMachine, new HistoricalScheduler());
        journal.Attach(nodes.Cluster);
        nodes.StartAndAwaitLeader();
        Propose("before");
        var leader = nodes.Leader;
        nodes.Cluster.PowerOff(leader);
        nodes.ExpectWithin(nodes.HasCommonLeader, TimeSpan.FromSeconds(5), "new leader");
        Propose("without");
        nodes.Cluster.Restart(leader);
        Propose("after");
        nodes.RunForMilliseconds(100);
        return journal.ToBytes("Example: the leader crashes, and returns as a follower");

        void Propose(string value)
        {
            foreach (var key in "abc")
            {
                _ = nodes.Cluster.GetClient<StringMap>(nodes.Leader).ProposeAsync(new KeyValueCommand.Put($"{key}", value));
                nodes.RunForMilliseconds(60);
            }
        }
    }

    [Fact]
    public async Task Example_shows_a_new_leader_that_commits_commands()
    {
        SourceTree.UpdateIfAccepted(ExamplePath, RecordExample);
        var content = await File.ReadAllBytesAsync(ExamplePath);
        var recording = await OpenAsync(new RecordingFile("example", content));

        recording.PrepareAll();
        var (timeline, events) = (recording.Timeline, recording.Timeline.GetEvents(0).ToArray());
        Assert.Empty(recording.Warnings);
        Assert.InRange(content.Length, 0, 150_000);
        var winners = events.Where(item => item.Reasons.Exists(reason => reason is Reason.ElectionWon)).Select(item => item.Node).ToArray();
        var crash = events.Single(item => item.Text == "Crashed");
        Assert.Equal([true, false], winners.Select(winner => winner == crash.Node));
        var committed = timeline[crash.Index].GetNode(crash.Node).State.CommitIndex;
        Assert.Equal(5, timeline[timeline.Count - 1].Nodes.Count(node => node.State.CommitIndex > committed + 6));
    }
}
