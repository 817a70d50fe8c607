using System.Collections.Generic;
using System.IO;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Compares whole transcripts with the files in Transcripts/: they are the same in every process.</summary>
/// <remarks>After an intended change, run the tests with <c>RXRAFT_ACCEPT=1</c> and review the diff.</remarks>
public sealed class TranscriptTests
{
    [Fact]
    public void Transcript_of_first_election_with_all_messages() => AssertTranscript(
        "first-election.txt", SimulatedClusterOptions.Create(3, seed: 1), messages: true,
        cluster => cluster.RunFor(TimeSpan.FromMilliseconds(260)));

    [Fact]
    public void Transcript_of_isolated_leader_that_reconnects() => AssertTranscript(
        "isolated-leader.txt", SimulatedClusterOptions.Create(5, seed: 2), messages: false,
        cluster =>
        {
            cluster.RunFor(TimeSpan.FromMilliseconds(500));
            var leader = cluster.Leader ?? new NodeId(1);
            cluster.Network.IsolateNode(leader);
            cluster.RunFor(TimeSpan.FromMilliseconds(700));
            cluster.Network.ReconnectNode(leader);
            cluster.RunFor(TimeSpan.FromMilliseconds(200));
        });

    private static void AssertTranscript(string file, SimulatedClusterOptions options, bool messages, Action<SimulatedCluster> scenario)
    {
        var lines = new List<string>();
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        using var subscription = Transcript.Describe(cluster, messages).Subscribe(lines.Add);
        cluster.Start();
        scenario(cluster);
        var transcript = string.Join('\n', lines) + '\n';

        var path = Path.Combine(TestFiles.GetDirectory("Simulation/Transcripts"), file);
        SourceTree.UpdateIfAccepted(path, transcript);
        Assert.Equal(File.ReadAllText(path), transcript);
    }
}
