using System.Buffers;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>§5.1, §6.3: a snapshot contains the whole replicated state, with the client sessions.</summary>
public class ReplicatedStateFormatTests
{
    private static readonly ReplicatedState<string> Sample = ReplicatedState.CreateInitial(TextStateMachine.Instance)
        .OpenSession().OpenSession().Write(new(1), 1, "a").Write(new(1), 2, "b", firstUnanswered: 2).Write(new(2), 1, "c");

    [Fact]
    public void Snapshot_contains_the_session_table()
    {
        var read = Read(Serialize(Sample));

        var (after, outcome) = read.Apply(TextStateMachine.CreateCommand(new(2), 1, "c"));

        Assert.Equal("abc", after.State);
        Assert.Equal(TextResults.Applied("ab"), outcome);
        Assert.True(read.Apply(TextStateMachine.CreateCommand(new(1), 1, "a")).Outcome.IsNone);
    }

    [Fact]
    public void State_is_unchanged_after_writing_and_reading()
    {
        var withNullResult = ReplicatedState.CreateInitial(TextStateMachine.Instance).OpenSession().Write(new(1), 1, "a");

        foreach (var state in new[] { Sample, withNullResult, ReplicatedState.CreateInitial(TextStateMachine.Instance) })
        {
            var read = Read(Serialize(state));

            Assert.Equal((state.LastApplied, state.State), (read.LastApplied, read.State));
            Assert.Equal(state.Sessions, read.Sessions);
        }
    }

    [Fact]
    public void Least_recently_used_session_is_the_same_after_reading() =>
        Assert.Equal(Sample.OpenSession(maximum: 2).Sessions, Read(Serialize(Sample)).OpenSession(maximum: 2).Sessions);

    [Fact]
    public void Equal_states_have_equal_bytes() => Assert.Equal(Serialize(Sample), Serialize(Read(Serialize(Sample))));

    [Fact]
    public void Truncated_or_extended_snapshot_is_rejected()
    {
        var bytes = Serialize(Sample);

        Assert.All(Enumerable.Range(0, bytes.Length), length =>
            Assert.Throws<InvariantViolationException>(() => Read(bytes[..length])));
        Assert.Throws<InvariantViolationException>(() => Read([.. bytes, 0]));
    }

    [Fact]
    public void Snapshot_keeps_its_digest_beside_the_same_state()
    {
        var digest = new SnapshotDigest(Build: 7, new(StateMachineLevel.Main, Contract: 1, Schema: 2, Value: 3, Data: 4) { Content = 5 });

        var read = Read(Serialize(Sample with { Digest = digest }));

        Assert.Equal(digest, read.Digest);
        Assert.Equal(Serialize(Sample), Serialize(read with { Digest = null }));
    }

    [Theory]
    [InlineData(8)]
    [InlineData(13)]
    public void Snapshot_of_another_version_is_rejected(byte version)
    {
        var bytes = Serialize(Sample);
        bytes[0] = version;

        Assert.Equal(
            $"a snapshot has format 9 to 12; this one has {version}, and needs another version of RxRaft",
            Assert.Throws<InvariantViolationException>(() => Read(bytes)).Rule);
    }

    [Theory]
    [InlineData(0x2222, 0x1111)]        // the same sequence number twice
    [InlineData(0x1000, 0x1800)]        // a result that the client has already received
    public void Session_with_duplicate_or_already_received_results_is_rejected(int number, int newNumber)
    {
        var bytes = Serialize(ReplicatedState.CreateInitial(TextStateMachine.Instance).OpenSession()
            .Write(new(1), 0x1111, "a", firstUnanswered: 0x1000).Write(new(1), 0x2222, "b", firstUnanswered: 0x1000));
        var offset = bytes.AsSpan().IndexOf(Encode(number));

        Encode(newNumber).CopyTo(bytes, offset);

        Assert.Equal(
            "a session has one result per sequence number, and none that the client has received",
            Assert.Throws<InvariantViolationException>(() => Read(bytes)).Rule);
    }

    private static byte[] Encode(int number)
    {
        var buffer = new ArrayBufferWriter<byte>();
        SnapshotBytes.WriteNumber(buffer, (ulong)number);
        return buffer.WrittenSpan.ToArray();
    }

    private static byte[] Serialize(ReplicatedState<string> state)
    {
        var buffer = new ArrayBufferWriter<byte>();
        ReplicatedStateFormat.Write(TextStateMachine.Instance, state, buffer);
        return buffer.WrittenSpan.ToArray();
    }

    private static ReplicatedState<string> Read(byte[] bytes) => ReplicatedStateFormat.Read(TextStateMachine.Instance, bytes);
}
