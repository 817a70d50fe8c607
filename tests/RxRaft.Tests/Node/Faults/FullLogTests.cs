using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>A log that no snapshot can shorten stops growing, and only a majority of such logs stops the commands.</summary>
public sealed class FullLogTests : IDisposable
{
    private const int Limit = 10_000;
    private static readonly NodeId S4 = new(4);

    private readonly Dictionary<NodeId, Counter> programs =
        Enumerable.Range(1, 4).ToDictionary(id => new NodeId((ulong)id), _ => new Counter());
    private readonly SimulatedCluster cluster;
    private readonly NodeId leader, follower, other;

    public FullLogTests()
    {
        var options = SimulatedClusterOptions.Create(3, seed: 1).WithStateMachine(new Counter()) with
        {
            NewMembers = [S4],
            CheckDeterminism = false,
            Protocol = ProtocolOptions.Paper with { Snapshots = new() { Entries = 20, TrailingEntries = 5, MaxLogBytes = Limit } },
        };
        cluster = new(options, new HistoricalScheduler());
        foreach (var (node, program) in programs) cluster.SetStateMachine(node, program);
        Assert.True(cluster.Start().TryRunUntil(current => current.Leader is not null, TimeSpan.FromSeconds(5)));
        leader = cluster.Leader!.Value;
        var followers = options.Configuration.Members.Where(node => node != leader).ToList();
        (follower, other) = (followers[0], followers[1]);
    }

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_follower_stops_taking_entries_and_delays_no_command(bool stopsApplying)
    {
        programs[follower].CannotSave = !stopsApplying;
        programs[follower].CannotRead = stopsApplying;

        Assert.Null(ProposeMany(leader, maxTime: TimeSpan.FromMilliseconds(50)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Leader_gives_up_its_leadership_and_rejects_no_command(bool stopsApplying)
    {
        programs[leader].CannotSave = !stopsApplying;
        programs[leader].CannotRead = stopsApplying;

        Assert.Null(ProposeMany(other, maxTime: TimeSpan.FromSeconds(1)));
        Assert.NotEqual(leader, cluster.Leader);
    }

    [Fact]
    public void Majority_rejects_commands_with_the_cause_until_a_snapshot_succeeds()
    {
        programs[follower].CannotSave = programs[other].CannotSave = true;

        var rejection = ProposeMany(leader, maxTime: TimeSpan.FromSeconds(1));
        Assert.Equal(RejectionCause.LogFull, rejection?.Cause);
        Assert.Contains($"{follower} {other}", rejection?.Reason);

        programs[other].CannotSave = false;
        cluster.RunFor(TimeSpan.FromSeconds(10));
        Assert.Null(ProposeMany(leader, maxTime: TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public void Majority_that_has_stopped_applying_rejects_commands_with_the_cause()
    {
        programs[follower].CannotRead = programs[other].CannotRead = true;

        Assert.Equal(RejectionCause.LogFull, ProposeMany(leader, maxTime: TimeSpan.FromSeconds(1))?.Cause);
    }

    [Fact]
    public void Full_follower_that_becomes_necessary_lets_a_new_leader_and_a_membership_change_pass()
    {
        programs[follower].CannotSave = true;
        ProposeMany(leader, maxTime: TimeSpan.FromSeconds(1), count: 120);

        cluster.PowerOff(leader);
        cluster.RunFor(TimeSpan.FromSeconds(2));

        Assert.Equal(RejectionCause.LogFull, ProposeMany(other, maxTime: TimeSpan.FromSeconds(1))?.Cause);
        var change = cluster[cluster.Leader!.Value].Operators.TryRemoveMember(leader);
        Assert.IsType<RequestOutcome.Done>(cluster.Await(change, TimeSpan.FromSeconds(5)));
    }

    [Fact]
    public void Member_is_added_while_all_logs_are_full()
    {
        foreach (var node in new[] { leader, follower, other }) programs[node].CannotSave = true;
        Assert.Equal(RejectionCause.LogFull, ProposeMany(follower, maxTime: TimeSpan.FromSeconds(1))?.Cause);
        cluster.RunFor(TimeSpan.FromSeconds(1));

        var change = cluster[cluster.Leader!.Value].Operators.TryAddMember(S4);
        Assert.IsType<RequestOutcome.Done>(cluster.Await(change, TimeSpan.FromSeconds(5)));
    }

    /// <summary>Proposes several times what fits into a log, and checks all logs.</summary>
    /// <returns>The first rejection; null if there was none.</returns>
    private RequestOutcome.Rejected? ProposeMany(NodeId node, TimeSpan maxTime, int count = 400)
    {
        for (var i = 0; i < count; i++)
        {
            var command = cluster.GetPlainNode<int, int, int>(node).ProposeAsync(1);
            Assert.True(cluster.TryRunUntil(_ => command.IsCompleted, maxTime), $"command {i}");
            Assert.All(cluster.RunningNodes.Select(id => cluster.GetState(id).Log),
                log => Assert.InRange(log.Size - log.GetSizeUpTo(log.Base.Index), 0, 1.3 * Limit));
            if (command.Exception?.InnerException is RaftRequestException failure) return failure.Rejection!;
        }

        return null;
    }

    /// <summary>Counts its commands. Each value takes 64 bytes.</summary>
    private sealed class Counter : PlainStateMachine<int, int, int>
    {
        public bool CannotSave { get; set; }

        public bool CannotRead { get; set; }

        public override int InitialState => 0;

        public override ISerializer<int> StateFormat => new Serializer(this, isForState: true);

        public override ISerializer<int> CommandFormat => new Serializer(this, isForState: false);

        public override ISerializer<int> ResultFormat => CommandFormat;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) => (state + command, state);

        private sealed class Serializer(Counter program, bool isForState) : ISerializer<int>
        {
            public void Serialize(int value, IBufferWriter<byte> writer) => writer.Write<byte>(
                isForState && program.CannotSave ? throw new FormatException("NaN") : [.. BitConverter.GetBytes(value), .. new byte[60]]);

            public int Deserialize(ReadOnlyMemory<byte> bytes) =>
                program.CannotRead ? throw new FormatException("too old") : BitConverter.ToInt32(bytes.Span);
        }
    }
}
