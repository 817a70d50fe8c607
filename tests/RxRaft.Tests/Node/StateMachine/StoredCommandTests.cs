using System.Buffers;
using System.Text;
using System.Text.Json;

namespace RxRaft;

public sealed class StoredCommandTests
{
    [Fact]
    public void Command_and_result_are_stored_under_the_name()
    {
        var machine = new Tallies(typeof(Add));

        Assert.Equal("""{"add":{"Amount":2}}""", Write(machine.CommandSerializer, new Add(2)));
        Assert.Equal("""{"add":7}""", Write(machine.ResultSerializer, machine.Apply(new(5), (ICommand<Tally>)new Add(2), default).Result));
    }

    [Theory]
    [InlineData("""{"other":{}}""")]
    [InlineData("""{"add":{}}""")]
    [InlineData("""{"add":null}""")]
    [InlineData("""{"add":{"Amount":1,"More":1}}""")]
    [InlineData("""{"add":{"Amount":1},"add":{"Amount":1}}""")]
    [InlineData("{}")]
    public void Command_is_not_read_with_a_loss(string json) =>
        Assert.Throws<JsonException>(() => new Tallies(typeof(Add)).CommandSerializer.ReadRequest(Encoding.UTF8.GetBytes(json)));

    [Fact]
    public void Command_needs_the_level_of_a_command_inside_it()
    {
        var machine = new Tallies(typeof(Reset), typeof(Returning<Seq<ICommand<Tally>>>));

        Assert.Equal(1, GetLevel(new Returning<Seq<ICommand<Tally>>>(Empty)));
        Assert.Equal(2, GetLevel(new Returning<Seq<ICommand<Tally>>>(Seq1<ICommand<Tally>>(new Reset()))));

        int GetLevel(ICommand<Tally> command) => machine.GetLevels(command, machine.CommandSerializer.ToBytes(command).Span).Needed;
    }

    private static string Write<T>(ISerializer<T> serializer, T value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, bytes);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private sealed record Tally(int Sum);

    [RaftCommand("add")]
    private sealed record Add(int Amount) : ICommand<Tally, int>
    {
        public (Tally, int) Apply(Tally tally, ApplyContext context) => (new(tally.Sum + Amount), tally.Sum + Amount);
    }

    [RaftCommand("returning")]
    private sealed record Returning<T>(T Value) : ICommand<Tally, T>
    {
        public (Tally, T) Apply(Tally tally, ApplyContext context) => (tally, Value);
    }

    [RaftCommand("reset"), FeatureLevel(Added = 2)]
    private readonly record struct Reset : ICommand<Tally, string?>
    {
        public (Tally, string?) Apply(Tally tally, ApplyContext context) => (new(0), null);
    }

    private sealed class Tallies(params Type[] commands) : RaftStateMachine<Tally>(commandTypes: commands)
    {
        public override Tally InitialState => new(0);
    }
}
