using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>A hosted node can record its inputs in a journal.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class JournalTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("rxraft-hosting-").FullName;

    private string JournalDirectory => Path.Combine(directory, "journal");

    private string DataDirectory => Path.Combine(directory, "data");

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task Replay_of_the_journal_leads_to_the_same_state_also_after_a_restart()
    {
        foreach (var run in new[] { 1, 2 })
        {
            await using var hosts = Create($"DataDirectory={DataDirectory}");
            await hosts.First.StartAsync();
            var node = hosts.GetListNode();
            await node.ProposeAsync("a").WaitAsync(MaxWait);
            await node.ProposeAsync("b").WaitAsync(MaxWait);
            await hosts.First.StopAsync();

            var events = JournalReplay.Run(JournalDirectory).ToList();
            Assert.DoesNotContain(events, replayEvent => replayEvent is ReplayEvent.Diverged or ReplayEvent.Torn);
            Assert.Equal(node.Node.State, Assert.IsType<ReplayEvent.Stopped>(events[^1]).State);
            Assert.True(node.Node.State.CommitIndex >= new LogIndex(4), $"{node.Node.State}"); // it may stop before it records LastApplied
            Assert.Equal(run, events.Count(replayEvent => replayEvent is ReplayEvent.StateLoaded { IsNodeStart: true, DroppedSteps: 0 }));
            Assert.Single(hosts.GetLogRecords(), record => record.Message == $"S1 records its inputs in the journal {JournalDirectory}");
        }
    }

    [Fact]
    public async Task Size_of_the_journal_can_be_limited()
    {
        await using var hosts = Create("Journal:MaxBytes=65536");
        await hosts.First.StartAsync();
        for (var i = 0; i < 8; i++) await hosts.GetListNode().ProposeAsync(new string('x', 60_000)).WaitAsync(MaxWait);
        await hosts.First.StopAsync();

        Assert.InRange(Directory.GetFiles(JournalDirectory).Sum(file => new FileInfo(file).Length), 1, 2 * 65_536);
        Assert.Contains(hosts.GetLogRecords(), record => record.Level is LogLevel.Warning
            && record.Message.StartsWith("S1 has a problem with its journal: ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Start_fails_and_releases_the_storage_if_the_journal_is_already_open()
    {
        using var journal = Journal.Open(JournalDirectory);
        await using var hosts = Create($"DataDirectory={DataDirectory}");

        var failure = await Assert.ThrowsAsync<IOException>(() => hosts.First.StartAsync());

        Assert.Contains($"No journal can be written in '{JournalDirectory}'", failure.Message, StringComparison.Ordinal);
        using var storage = FileStorage.Open(DataDirectory, new ClusterName("test"), new NodeId(1));
    }

    [Fact]
    public async Task Failed_start_releases_the_journal()
    {
        await using var hosts = HostCluster.Create(1, (builder, raft) => builder.Services.AddRaft(raft)
            .AddStateMachine<Arr<string>>(_ => throw new InvalidOperationException("no state machine")),
            $"Journal:Directory={JournalDirectory}");

        await Assert.ThrowsAsync<InvalidOperationException>(() => hosts.First.StartAsync());

        using var journal = Journal.Open(JournalDirectory);
    }

    private HostCluster Create(params string[] options) => HostCluster.Create(
        1, ListNodes.Register, [$"Journal:Directory={JournalDirectory}", .. options]);
}
