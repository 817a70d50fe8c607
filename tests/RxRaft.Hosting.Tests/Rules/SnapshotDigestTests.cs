using System.Collections.Immutable;

namespace RxRaft.Hosting.Rules;

public sealed class SnapshotDigestTests
{
    [Theory]
    [InlineData(1), InlineData(3)]
    public void Constructor_that_changes_the_values_of_a_snapshot_stops_its_nodes(int nodes)
    {
        using var test = new Installation(nodes, first: raft => raft.AddStateMachine(new Plain.Vouchers()));
        test.Await(test.Begin(test.Leader, new Plain.Add("aB3x")));
        test.TakeSnapshots();

        Restart(test, raft => raft.AddStateMachine(new Normalizing.Vouchers()));

        Assert.Equal(test.Cluster.Nodes, test.Stopped);
        Assert.Matches("other data from the snapshot.*A constructor", test.FindAlarm(test.Stopped[0], AlarmKind.ApplyStopped));
        Restart(test, raft => raft.AddStateMachine(new Plain.Vouchers()));
        Assert.Equal("aB3x", test.Read<Plain.Codes>(test.Leader).All[0].Text);
    }

    [Fact]
    public void Constructor_that_leaves_the_values_of_a_snapshot_stops_nothing()
    {
        using var test = new Installation(first: raft => raft.AddStateMachine(new Plain.Vouchers()));
        test.Await(test.Begin(test.Leader, new Plain.Add("AB3X")));
        test.TakeSnapshots();

        Restart(test, raft => raft.AddStateMachine(new Normalizing.Vouchers()));

        Assert.Equal("AB3X", test.Read<Normalizing.Codes>(test.Leader).All[0].Text);
    }

    private static void Restart(Installation test, Action<RaftBuilder> release)
    {
        foreach (var node in test.Cluster.Nodes) test.Stop(node);
        foreach (var node in test.Cluster.Nodes) test.Start(node, release);
        test.Wait(10);
    }

    internal static class Plain
    {
        public sealed record Code(string Text);

        public sealed record Codes(ImmutableList<Code> All);

        [RaftCommand("add")]
        public sealed record Add(string Text) : ICommand<Codes, bool>
        {
            public (Codes State, bool Result) Apply(Codes state, ApplyContext context) => (new(state.All.Add(new(Text))), true);
        }

        public sealed class Vouchers : RaftStateMachine<Codes>
        {
            public override Codes InitialState => new([]);
        }
    }

    internal static class Normalizing
    {
        public sealed record Code(string Text)
        {
            public string Text { get; init; } = Text.ToUpperInvariant();
        }

        public sealed record Codes(ImmutableList<Code> All);

        [RaftCommand("add")]
        public sealed record Add(string Text) : ICommand<Codes, bool>
        {
            public (Codes State, bool Result) Apply(Codes state, ApplyContext context) => (new(state.All.Add(new(Text))), true);
        }

        public sealed class Vouchers : RaftStateMachine<Codes>
        {
            public override Codes InitialState => new([]);
        }
    }
}
