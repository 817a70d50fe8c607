using System.Buffers;
using System.Collections.Immutable;
using System.Text;

namespace RxRaft.Tests;

/// <summary>The fingerprint of a command tells other commands from an honest retry, whose bytes may differ.</summary>
public sealed class CommandFingerprintTests
{
    [Fact]
    public void Order_of_hash_collections_does_not_count()
    {
        var machine = new Machine<First>();
        var first = new Tag([new("a"), new("b")], ImmutableDictionary<Label, int>.Empty.Add(new("a"), 1).Add(new("b"), 2), []);
        var second = new Tag([new("b"), new("a")], ImmutableDictionary<Label, int>.Empty.Add(new("b"), 2).Add(new("a"), 1), []);
        var serializer = ((IStateMachine<First>)machine).CommandSerializer;

        Assert.NotEqual(serializer.ToBytes(first).ToArray(), serializer.ToBytes(second).ToArray());
        Assert.Equal(GetFingerprint(machine, first), GetFingerprint(machine, second));
    }

    [Fact]
    public void Order_of_a_list_counts()
    {
        var machine = new Machine<First>();

        Assert.NotEqual(GetFingerprint(machine, new Tag([], [], [1, 2])), GetFingerprint(machine, new Tag([], [], [2, 1])));
    }

    [Fact]
    public void Values_that_change_places_count() =>
        Assert.NotEqual(GetFingerprint(new Machine<First>(), new Move("a", "b")), GetFingerprint(new Machine<First>(), new Move("b", "a")));

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Member_of_a_later_release_counts_only_when_it_is_used(int fee, bool isSame)
    {
        var earlier = GetFingerprint(new Machine<First>(), new Move("a", "b"));

        Assert.Equal(isSame, earlier == GetFingerprint(new Machine<Next> { Level = 2 }, new NextMove("b", "a", fee)));
    }

    [Theory]
    [InlineData("abc", true)]
    [InlineData("abd", false)]
    public void Command_in_another_format_has_a_fingerprint(string text, bool isSame)
    {
        var machine = new Machine<First>();

        Assert.Equal(isSame, GetFingerprint(machine, new Raw("abc")) == GetFingerprint(machine, new Raw(text)));
    }

    private static uint GetFingerprint<TState>(IStateMachine<TState> machine, ICommand<TState> command) =>
        new CommandKey("key").GetFingerprint(machine, command, machine.CommandSerializer.ToBytes(command).Span);

    public sealed record First;

    public sealed record Next;

    /// <summary>All have one hash code, so their order in a collection is that of their insertion.</summary>
    public sealed record Label(string Text)
    {
        public override int GetHashCode() => 0;
    }

    [RaftCommand("tag")]
    public sealed record Tag(ImmutableHashSet<Label> Set, ImmutableDictionary<Label, int> Map, ImmutableList<int> List)
        : ICommand<First, int>
    {
        public (First, int) Apply(First state, ApplyContext context) => (state, 0);
    }

    [RaftCommand("move")]
    public sealed record Move(string From, string To) : ICommand<First, int>
    {
        public (First, int) Apply(First state, ApplyContext context) => (state, 0);
    }

    [RaftCommand("raw")]
    public sealed record Raw(string Text) : ICommand<First, int>
    {
        public (First, int) Apply(First state, ApplyContext context) => (state, 0);
    }

    [RaftCommand("move")]
    public sealed record NextMove(string To, string From, [property: FeatureLevel(Added = 2)] int Fee = 0) : ICommand<Next, int>
    {
        public (Next, int) Apply(Next state, ApplyContext context) => (state, 0);
    }

    private sealed class Machine<TState> : RaftStateMachine<TState> where TState : new()
    {
        public int Level { get; init; } = 1;

        public override TState InitialState => new();

        public override int MaxFeatureLevel => Level;

        protected override ISerializer<T>? CreateSerializer<T>() => new RawSerializer() as ISerializer<T>;
    }

    private sealed class RawSerializer : ISerializer<Raw>
    {
        public void Serialize(Raw value, IBufferWriter<byte> writer) => Encoding.UTF8.GetBytes(value.Text, writer);

        public Raw Deserialize(ReadOnlyMemory<byte> bytes) => new(Encoding.UTF8.GetString(bytes.Span));
    }
}
