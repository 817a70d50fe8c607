using System.Text;

namespace RxRaft.Tests;

/// <summary>The log gets a command as this node writes it, with as few copies as possible.</summary>
public sealed class PreparedCommandTests
{
    private static readonly string LargeText = new('x', 100_000);

    private readonly LastText machine = new();

    [Fact]
    public void Large_command_of_a_remote_client_is_not_copied()
    {
        ReadOnlyMemory<byte> received = Encoding.UTF8.GetBytes($"\"{LargeText}\"");

        Assert.True(received.Span.Overlaps(PreparedCommand.Create(machine, machine.Wrap(LargeText), new(), received).Bytes.Span));
    }

    [Fact]
    public void Command_that_a_remote_client_has_written_differently_is_written_again()
    {
        var prepared = PreparedCommand.Create(machine, machine.Wrap("text"), new(), source: "  \"text\""u8.ToArray());

        Assert.Equal("\"text\"", Encoding.UTF8.GetString(prepared.Bytes.Span));
    }

    [Fact]
    public void Large_value_does_not_change_when_its_buffer_is_reused()
    {
        var buffer = SerializationBuffer.Rent();
        machine.CommandFormat.Serialize(LargeText, buffer);
        var bytes = buffer.Complete();

        Assert.Same(buffer, SerializationBuffer.Rent());
        machine.CommandFormat.Serialize("other", buffer);

        Assert.Equal(LargeText, machine.CommandFormat.Deserialize(bytes));
    }

    private sealed class LastText : PlainStateMachine<string, string, int>
    {
        public override string InitialState => "";

        public override (string State, int Result) Apply(string state, string command, ApplyContext context) => (command, 0);
    }
}
