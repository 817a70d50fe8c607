using System.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Hosting;

public sealed class NodeHistoryTests
{
    private static readonly NodeState Follower =
        FoundedCluster.Boot(new NodeId(1), ClusterConfiguration.Of(1, 2, 3), ProtocolOptions.Paper).State;

    private readonly TestScheduler scheduler = new();
    private readonly NodeHistory history;

    public NodeHistoryTests() => history = new(scheduler);

    [Fact]
    public void Without_a_dashboard_nothing_is_sampled()
    {
        Step(Follower);
        Advance(intervals: 3);

        Assert.Null(history.Proposals);
        Assert.Empty(history.Samples);
    }

    [Fact]
    public void Samples_cover_the_last_ten_minutes()
    {
        history.StartSampling();
        history.StartSampling();
        Step(Follower);
        Advance(intervals: 2 * NodeHistory.MaxSamples);

        Assert.Equal(NodeHistory.MaxSamples, history.Samples.Count);
        Assert.Equal(scheduler.Now - TimeSpan.FromMinutes(10) + NodeHistory.SampleInterval, history.Samples[0].At);
    }

    [Fact]
    public void Sample_has_the_rate_of_its_own_interval()
    {
        history.StartSampling();
        Step(Follower);
        history.Reads!.Record(TimeSpan.FromMilliseconds(5), weight: 10);
        Advance(intervals: 2);

        Assert.Equal([5, null], history.Samples.Select(sample => sample.Reads?.PerSecond));
    }

    [Fact]
    public void Only_a_running_leader_reports_the_lag_of_its_slowest_follower()
    {
        history.StartSampling();
        Step(Follower);
        Advance(intervals: 1);
        Step(CreateLeader(commitIndex: 9, matchIndexes: (9, 2)));
        Advance(intervals: 1);
        history.OnStopped();
        Advance(intervals: 1);

        Assert.Equal([null, 7, null], history.CreateReport().FollowerLags);
    }

    [Fact]
    public void Repeated_campaigns_do_not_displace_their_cause()
    {
        Step(Follower, new Reason.LeaderRefusedConnection(new(2)));
        for (var i = 0; i < 1000; i++) Step(Follower, new Reason.CampaignUndecided(new(1), [], []));

        Assert.Equal(
            [("LeaderRefusedConnection", 1), ("CampaignUndecided", 1000L)],
            history.CreateReport().Events.Select(item => (item.Kind, item.Count)));
    }

    [Fact]
    public void Only_the_latest_elections_are_kept()
    {
        for (var term = 1ul; term <= 100; term++)
            Step(Follower with { CurrentTerm = new(term) }, new Reason.LeaderRecognised(new(2), new(term)));

        Assert.Equal(Enumerable.Range(61, NodeHistory.MaxEvents), history.CreateReport().Events.Select(item => (int)item.Term));
    }

    [Fact]
    public void Reasons_that_may_quote_commands_are_not_recorded()
    {
        Step(Follower, new Reason.CommandFailed(new(1), "secret"), new Reason.AlarmRaised(new(AlarmKind.ApplyStopped, "secret")));

        Assert.Empty(history.CreateReport().Events);
    }

    [Fact]
    public void Merged_history_names_each_leader_once_and_prefers_its_own_event()
    {
        var follower = new HistoryReport([Create(1, term: 1, "LeaderRecognised"), Create(2, term: 2, "LeaderRecognised")], []);
        var leader = new HistoryReport([Create(3, term: 1, "LeaderRecognised"), Create(4, term: 2, "ElectionWon")], []);

        Assert.Equal([4, 1], ClusterHistory.Merge([], [follower, leader]).Events.Select(item => item.At.Second));

        static ElectionEvent Create(int second, ulong term, string kind) =>
            new(DateTimeOffset.FromUnixTimeSeconds(second), 1, term, kind, "");
    }

    [Fact]
    public void Merged_history_has_the_lag_from_the_leader_of_each_moment()
    {
        history.StartSampling();
        Step(Follower);
        Advance(intervals: 3);

        var merged = ClusterHistory.Merge(history.Samples, [history.CreateReport(), new([], [1, 2, null, null]), new([], [8])]);

        Assert.Equal([2, null, 8], merged.Samples.Select(sample => sample.FollowerLag));
    }

    private static NodeState CreateLeader(ulong commitIndex, (ulong, ulong) matchIndexes) => Follower with
    {
        CommitIndex = new(commitIndex),
        Role = new Role.Leader(
            NodeMap.Of((new NodeId(2), CreateProgress(matchIndexes.Item1)), (new NodeId(3), CreateProgress(matchIndexes.Item2))), [],
            MonotonicTime.Zero, IsConfirmed: true, MonotonicTime.Zero, new LogIndex(1), new LeaderRequests([], [], None, None, Round.Zero)),
    };

    private static FollowerProgress CreateProgress(ulong matchIndex) =>
        new FollowerProgress.Replicate(new Round(1), new LogIndex(matchIndex), new LogIndex(matchIndex + 1));

    private void Step(NodeState state, params Reason[] reasons) => history.OnTransition(new(state, [], toSeq(reasons)));

    private void Advance(int intervals) => scheduler.AdvanceBy(intervals * NodeHistory.SampleInterval.Ticks);
}
