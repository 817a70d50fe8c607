using System.Collections.Generic;
using System.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

public sealed class ReachabilityMonitorTests
{
    [Fact]
    public void Member_without_an_address_is_reported_after_two_seconds_and_is_an_alarm_after_a_minute()
    {
        var state = ListNodes.StartWithLeader()[1].Node.State;
        var transport = new InMemoryNetwork(ClusterConfiguration.Of(1, 2)).Connect(state.Self);
        var (scheduler, inputs) = (new TestScheduler(), new List<Input>());
        using var monitor = new ReachabilityMonitor(transport, () => state).Run(scheduler).Subscribe(inputs.Add);

        scheduler.AdvanceTo(TimeSpan.FromSeconds(2).Ticks);
        Assert.Empty(inputs);
        scheduler.AdvanceTo(TimeSpan.FromSeconds(59).Ticks);
        Assert.Equal(new Input.ReachabilityChanged(NodeSet.Of(new NodeId(3))), Assert.Single(inputs));
        scheduler.AdvanceTo(TimeSpan.FromSeconds(100).Ticks);
        Assert.StartsWith("S1 has no usable address for S3", Assert.Single(inputs.OfType<Input.AlarmChanged>()).Message.IfNone(""));
    }

    [Fact]
    public void Node_reports_when_it_misses_no_member_any_more()
    {
        var state = ListNodes.StartWithLeader()[1].Node.State;
        var remaining = ClusterConfiguration.Of(1, 2);
        var transport = new InMemoryNetwork(remaining).Connect(state.Self);
        var (scheduler, inputs) = (new TestScheduler(), new List<Input>());
        using var monitor = new ReachabilityMonitor(transport, () => state).Run(scheduler).Subscribe(inputs.Add);
        scheduler.AdvanceTo(TimeSpan.FromSeconds(5).Ticks);

        state = state with { Log = RaftLog.FromSnapshot(Snapshot.CreateInitial(remaining)) };
        scheduler.AdvanceTo(TimeSpan.FromSeconds(6).Ticks);

        Assert.Equal([new Input.ReachabilityChanged(NodeSet.Of(new NodeId(3))), new Input.ReachabilityChanged([])], inputs);
    }

    [Fact]
    public void Transport_whose_IsReachable_throws_halts_only_its_node()
    {
        var cluster = ListNodes.StartWithLeader();
        var failure = new InvalidOperationException("a defect of the transport");
        cluster.ConfigureNode = node => node with { Transport = new BrokenTransport(node.Transport, failure) };
        var follower = cluster.Start(cluster.Follower);

        cluster.AdvanceThroughHalt(seconds: 1);
        var proposal = cluster.LeaderNode.ProposeAsync("a");
        cluster.AdvanceThroughHalt(seconds: 1);

        Assert.Same(failure, follower.Node.Completion.Exception?.GetBaseException());
        Assert.Equal(1, cluster.Await(proposal));
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(20, true)]
    public void Peer_that_is_not_understood_for_longer_than_one_report_is_an_alarm_with_its_cause(int seconds, bool isAlarm)
    {
        var state = ListNodes.StartWithLeader()[1].Node.State;
        var (scheduler, inputs) = (new TestScheduler(), new List<Input>());
        var transport = new MisunderstandingTransport(node => node.Value == 2 && scheduler.Clock <= TimeSpan.FromSeconds(seconds).Ticks);
        using var monitor = new ReachabilityMonitor(transport, () => state).Run(scheduler).Subscribe(inputs.Add);

        scheduler.AdvanceTo(TimeSpan.FromSeconds(100).Ticks);

        string[] expected = isAlarm ? ["MemberUnreachable: the cause at S2", "MemberUnreachable: ended"] : [];
        Assert.Equal(expected, inputs.Cast<Input.AlarmChanged>().Select(change => $"{change.Kind}: {change.Message.IfNone("ended")}"));
    }

    private sealed class MisunderstandingTransport(Func<NodeId, bool> isIncompatible) : ITransport
    {
        public NodeId NodeId => new(1);

        public IObservable<Seq<Input.Receive>> Received => throw new NotSupportedException();

        public bool IsKnownNode(NodeId node) => true;

        public string? FindIncompatibility(NodeId node) => isIncompatible(node) ? $"the cause at {node}" : null;

        public void Send(NodeId to, RaftMessage message) => throw new NotSupportedException();
    }

    private sealed class BrokenTransport(ITransport transport, Exception failure) : ITransport
    {
        public NodeId NodeId => transport.NodeId;

        public IObservable<Seq<Input.Receive>> Received => transport.Received;

        public bool IsKnownNode(NodeId node) => transport.IsKnownNode(node);

        public bool IsReachable(NodeId node) => throw failure;

        public void Send(NodeId to, RaftMessage message) => transport.Send(to, message);
    }
}
