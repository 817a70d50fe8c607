using System.Buffers;

namespace RxRaft.Tests;

/// <summary>An ordered session applies a command only directly after the one before it, whatever the order in the log is.</summary>
public class OrderedSessionTests
{
    private static readonly ReplicatedState<string> Opened =
        ReplicatedState.CreateInitial(TextStateMachine.Instance).OpenOrderedSession();

    private static readonly SessionId Ordered = new(1);

    [Fact]
    public void Command_that_comes_too_early_is_neither_applied_nor_stored()
    {
        var (after, outcome) = Opened.Apply(TextStateMachine.CreateCommand(Ordered, 2, "b"));

        Assert.Equal(new RequestOutcome<RaftResult>.Unknown(), outcome);
        Assert.Equal(Opened.State, after.State);
        Assert.Equal(Opened.Sessions.ById[Ordered] with { LastUsedTime = TimeSpan.Zero }, after.Sessions.ById[Ordered]);
    }

    [Fact]
    public void Commands_are_applied_in_order_and_once_if_they_are_repeated()
    {
        var state = Opened.Write(Ordered, 3, "c").Write(Ordered, 1, "a").Write(Ordered, 3, "c").Write(Ordered, 2, "b")
            .Write(Ordered, 1, "a").Write(Ordered, 3, "c").Write(Ordered, 2, "b");

        Assert.Equal("abc", state.State);
    }

    [Fact]
    public void Gap_does_not_delay_other_sessions()
    {
        var state = Opened.OpenSession().Write(Ordered, 2, "b").Write(new SessionId(2), 5, "x");

        Assert.Equal("x", state.State);
    }

    [Fact]
    public void No_command_is_applied_after_one_that_has_failed()
    {
        var bank = new Withdrawals();
        var state = ReplicatedState.CreateInitial(bank);
        Payload[] payloads =
            [new Payload.OpenSession(Samples.Request(1), 8) { IsOrdered = true }, Withdraw(1, 6), Withdraw(2, 6), Withdraw(3, 1)];

        foreach (var payload in payloads) state = bank.Apply(state, new LogEntry(new(new(1), state.LastApplied.Next), payload)).Replica;

        Assert.Equal(4, state.State);
    }

    [Fact]
    public void Order_survives_a_snapshot()
    {
        var bytes = new ArrayBufferWriter<byte>();
        ReplicatedStateFormat.Write(TextStateMachine.Instance, Opened.Write(Ordered, 1, "a"), bytes);

        var restored = ReplicatedStateFormat.Read(TextStateMachine.Instance, bytes.WrittenMemory);

        Assert.Equal("ab", restored.Write(Ordered, 3, "c").Write(Ordered, 2, "b").State);
    }

    private static Payload.Command Withdraw(ulong sequence, byte amount) => new(new(Ordered, sequence), 1, new[] { amount });

    private sealed class Withdrawals : IReplicatedMachine<byte>, ISerializer<byte>
    {
        public byte InitialState => 10;

        public ISerializer<byte> StateSerializer => this;

        public ISerializer<RaftResult> ResultSerializer => TextResults.CreateSerializer(TextStateMachine.Instance.ResultFormat);

        public object ReadCommand(ReadOnlyMemory<byte> bytes) => Deserialize(bytes);

        public (byte State, RaftResult Result) ApplyCommand(byte state, object command, ApplyContext context) =>
            (checked((byte)(state - (byte)command)), TextResults.Create("paid"));

        public void Serialize(byte value, IBufferWriter<byte> writer) => writer.Write([value]);

        public byte Deserialize(ReadOnlyMemory<byte> bytes) => bytes.Span[0];
    }
}
