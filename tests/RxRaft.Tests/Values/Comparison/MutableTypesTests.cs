using System.Collections.Frozen;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace RxRaft.Tests;

public sealed class MutableTypesTests
{
    [Theory]
    [InlineData(typeof(Dictionary<string, long>), "state has the type Dictionary: use ImmutableDictionary")]
    [InlineData(typeof(Holder<Queue<TimeSpan>>), "state.Value has the type Queue: use ImmutableQueue")]
    [InlineData(typeof(ImmutableDictionary<string, Holder<IList<int>>>), "state[].Value has the type IList: use ImmutableList")]
    [InlineData(typeof((int, Option<long[]>)), "state[][] has the type Int64[]: use ImmutableArray")]
    [InlineData(typeof(Outbox<byte[]>), "state.Items[].Value has the type Byte[]: use ReadOnlyMemory<byte>")]
    [InlineData(typeof(ImmutableList<int>.Builder), "state has the type Builder: use ImmutableList")]
    [InlineData(typeof(ObservableCollection<int>), "state has the type ObservableCollection: use ImmutableList")]
    [InlineData(typeof(JsonObject), "state has the type JsonObject: use JsonElement")]
    [InlineData(typeof(Names), "state has the type Names: use ImmutableList")]
    [InlineData(typeof(Shape), "(state as Circle).Radius has a setter: use init instead of set")]
    [InlineData(typeof(Choice<int>), "(state as Many`1).Items has the type List: use ImmutableList")]
    [InlineData(typeof(Counter), "state.count can be assigned: make its field readonly, or mark it with [RaftCache] if it is a cache")]
    public void Mutable_part_is_named_with_its_replacement(Type type, string problem) =>
        Assert.Equal(problem, Assert.Single(MutableTypes.FindProblems(type, "state")));

    [Theory]
    [InlineData(typeof(Holder<(string, Uri, decimal?, DayOfWeek, JsonElement, ReadOnlyMemory<byte>, Google.Protobuf.ByteString)>))]
    [InlineData(typeof((ImmutableArray<int>, FrozenSet<int>, IReadOnlyList<int>, ReadOnlyCollection<int>, Map<int, Seq<int>>)))]
    [InlineData(typeof((Term, NodeId, LogIndex, FeedPosition, Outbox<string>)))]
    [InlineData(typeof(ImmutableList<Point>))]
    [InlineData(typeof(Tree))]
    public void Immutable_types_pass(Type type) => Assert.Empty(MutableTypes.FindProblems(type, "state"));

    [Fact]
    public void Node_does_not_start_with_a_mutable_state_and_names_the_line_that_allows_it() => Assert.Matches(
        "mutable types.* use ImmutableDictionary.* public override bool AllowsMutableTypes => true;",
        Assert.Throws<ArgumentException>(() =>
            new RestartableNode().Start(new DelegateStateMachine<Dictionary<string, long>, int>(() => [], (state, _) => state))).Message);

    [Fact]
    public void Node_does_not_start_with_a_mutable_result() => Assert.Matches(
        @"\(result as set\) has the type List",
        Assert.Throws<ArgumentException>(() => new RestartableNode().StartAll(new ConstantStateMachine<int, int, List<int>>(() => 0)))
            .Message);

    private sealed record Holder<T>(T Value);

    private sealed record Tree(ImmutableList<Tree> Children, [property: RaftCache] int[]? Cache);

    private record struct Point(int X);

    private sealed class Names : List<string>;

    private closed record Choice<T>;

    private sealed record Many<T>(List<T> Items) : Choice<T>;

    private abstract record Shape;

    private sealed record Circle : Shape
    {
        public int Radius { get; set; }
    }

    private sealed class Counter
    {
        private int count;

        public int Increment() => ++count;
    }
}
