using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;

namespace RxRaft.Hosting;

public sealed class NodeEventLoggerTests
{
    [Fact]
    public async Task Reasons_are_logged_from_the_start_with_node_term_and_kind_as_fields()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));
        await hosts.GetNode().Transitions
            .FirstAsync(step => step.State.CommitIndex > LogIndex.Zero).Timeout(MaxWait).ToTask(ContinuationScheduler);

        var records = hosts.GetLogRecords().Where(record => record.Category == LogMessages.NodeCategory).ToList();
        var won = Assert.Single(records, record => record.GetStructuredStateValue("Kind") == "ElectionWon");
        var term = $"{hosts.GetNode().Status.Term}";
        Assert.StartsWith($"S1 {term} ElectionWon: Election won by S1 in {term}: votes from S1 ", won.Message, StringComparison.Ordinal);
        Assert.Equal(
            (LogLevel.Information, "S1", term), (won.Level, won.GetStructuredStateValue("Node"), won.GetStructuredStateValue("Term")));
        Assert.Equal("Started", records[0].GetStructuredStateValue("Kind"));
        Assert.Contains(records, record =>
            record.GetStructuredStateValue("Kind") == "CommitAdvanced" && record.Level is LogLevel.Trace);
    }

    [Fact]
    public void Excluded_follower_causes_one_warning_in_each_term()
    {
        var logger      = new FakeLogger();
        var eventLogger = new NodeEventLogger(new NodeId(1), logger, NullLogger.Instance);
        var state = FoundedCluster.Boot(new NodeId(1), ClusterConfiguration.Of(1), ProtocolOptions.Paper with { Seed = 1 }).State;

        foreach (var term in (ulong[])[1, 1, 1, 2, 2])
            eventLogger.LogTransition(new(
                state with { CurrentTerm = new(term) }, [], Seq1<Reason>(new Reason.FollowerExcluded(new(2), LogIndex.Zero))));

        Assert.Equal(2, logger.Collector.GetSnapshot().Count(record => record.Level is LogLevel.Warning));
    }

    [Fact]
    public void Long_start_logs_its_progress_every_five_seconds_and_then_its_end()
    {
        var restoring = new StalledWork(new(1), "restoring the snapshot") { IsExpected = true };

        var messages = LogStart(seconds: 20, (second, state) => second switch
        {
            < 7 => state with { StateMachine = state.StateMachine with { Stall = restoring } },
            < 12 => state with { LastApplied = new(4), CommitIndex = new(9) },
            _ => state with { LastApplied = new(9), CommitIndex = new(9) },
        });

        Assert.Equal(
            [
                "S1 has been starting for 5 s, and is restoring the snapshot",
                "S1 has been starting for 10 s, and is replaying its log: it has applied #4 of #9",
                "S1 has rebuilt its state after 12 s",
            ],
            messages);
    }

    [Theory]
    [InlineData(3), InlineData(60)]
    public void Start_that_is_quick_or_only_waits_for_a_leader_logs_no_progress(int leaderAfter) => Assert.Empty(
        LogStart(seconds: 70, (second, state) => second < leaderAfter ? state : state with { LastApplied = new(9), CommitIndex = new(9) }));

    [Fact]
    public async Task Transport_events_are_logged_with_their_kind()
    {
        await using var hosts = await HostCluster.StartNew(3, (builder, raft) => builder.Services.AddRaft(raft));
        await hosts.WaitForLeader();

        Assert.All(hosts.Ids, id => Assert.Contains(hosts.GetLogRecords(id), record =>
            record.Category == LogMessages.TransportCategory && record.GetStructuredStateValue("Kind") == "Connected"));
    }

    /// <summary>Logs one step in each second, for a node that starts with nine entries.</summary>
    private static string[] LogStart(int seconds, Func<int, NodeState, NodeState> change)
    {
        var logger = new FakeLogger();
        var eventLogger = new NodeEventLogger(new NodeId(1), logger, NullLogger.Instance);
        var state = FoundedCluster.Boot(new NodeId(1), ClusterConfiguration.Of(1), ProtocolOptions.Paper with { Seed = 1 }).State;
        while (state.LastLog.Index.Value < 9)
            state = state with { Log = state.Log.Append(Seq1(new LogEntry(new(new(9), state.LastLog.Index.Next), new Payload.Noop()))) };

        for (var second = 0; second < seconds; second++)
            eventLogger.LogTransition(new(change(second, state with { Now = new(TimeSpan.FromSeconds(second)) }), [], []));
        return [.. logger.Collector.GetSnapshot().Select(record => record.Message)];
    }
}
