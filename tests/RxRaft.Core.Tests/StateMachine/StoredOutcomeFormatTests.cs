using System.Buffers;

namespace RxRaft.Tests;

/// <summary>§6.3: a snapshot may lose a result, but never the record that its command was applied.</summary>
public class StoredOutcomeFormatTests
{
    private static readonly SessionId Session = new(1);
    private static readonly IdempotencyKey Key = new(Hash: 7, TimeSpan.FromMinutes(1), MaxKeys: 10);
    private static readonly ReplicatedState<string> Empty = ReplicatedState.CreateInitial(TextStateMachine.Instance);

    [Fact]
    public void Command_whose_result_was_dropped_is_not_applied_again()
    {
        var (after, outcome) = DropResults(Empty.OpenSession().Write(Session, 1, "a")).Apply(Command(1, "a"));

        Assert.Equal("a", after.State);
        Assert.IsType<RequestOutcome<RaftResult>.ResultLost>(outcome.Case);
    }

    [Fact]
    public void Ordered_session_continues_after_a_key_whose_result_was_dropped()
    {
        var state = DropResults(Empty.OpenOrderedSession().Apply(Command(1, "a") with { Key = Key }).Replica);

        Assert.Equal("ac", state.Apply(Command(2, "b") with { Key = Key }).Replica.Write(Session, 3, "c").State);
    }

    [Theory]
    [InlineData(1, "abc", false)]
    [InlineData(1, "ABC", true)]
    [InlineData(2, "abc", true)]
    public void Result_of_a_level_that_the_program_has_dropped_is_kept_only_if_it_is_read_unchanged(int level, string text, bool isKept)
    {
        var buffer = new ArrayBufferWriter<byte>();
        CreateFormat(minLevel: 1).Write(buffer, TextResults.Applied(text) with { FeatureLevel = level });
        var bytes = new SequenceReader<byte>(new(buffer.WrittenMemory));

        var read = CreateFormat(minLevel: 2).Read(ref bytes);

        Assert.Equal(isKept, read is RequestOutcome<RaftResult>.Applied);
    }

    private static Payload.Command Command(ulong sequence, string text) => TextStateMachine.CreateCommand(Session, sequence, text);

    private static StoredOutcomeFormat CreateFormat(int minLevel) => new(new UpperCaseReader(), minLevel);

    private static ReplicatedState<string> DropResults(ReplicatedState<string> state)
    {
        var buffer = new ArrayBufferWriter<byte>();
        ReplicatedStateFormat.Write(TextStateMachine.Instance, state, buffer, verifyResult: (_, _) => throw new FormatException());
        return ReplicatedStateFormat.Read(TextStateMachine.Instance, buffer.WrittenMemory);
    }

    private sealed class UpperCaseReader : ISerializer<RaftResult>
    {
        public void Serialize(RaftResult value, IBufferWriter<byte> writer) =>
            TextStateMachine.Instance.Serialize(value.Unwrap<string>(), writer);

        public RaftResult Deserialize(ReadOnlyMemory<byte> bytes) =>
            TextResults.Create(TextStateMachine.Instance.Deserialize(bytes).ToUpperInvariant());
    }
}
