using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using CsCheck;

namespace RxRaft.Tests;

/// <summary>§6.3: sessions, compared with a simple model.</summary>
public class SessionTableModelTests
{
    private const int MaxSessions = 3;

    [Fact]
    public void Batch_size_does_not_affect_state_snapshot_and_results() =>
        Gen.Select(Draws, Gen.Int[1, 20].Array[1, 10]).Sample((draws, batchSizes) =>
        {
            var entries = CreateEntries(draws);
            var (oneByOne, expected) = ApplyOneByOne(entries);

            var (state, next) = (ReplicatedState.CreateInitial(TextStateMachine.Instance), 0);
            var results = new List<Option<RequestOutcome<RaftResult>>>();
            for (var i = 0; next < entries.Length; next += batchSizes[i++ % batchSizes.Length])
            {
                var batch = toSeq(entries.Skip(next).Take(batchSizes[i % batchSizes.Length])).Strict();
                (state, var outcomes) = TextStateMachine.Instance.Apply(state, batch);
                results.AddRange(outcomes);
            }

            Assert.Equal(oneByOne, state);
            Assert.Equal(expected, results);
            Assert.Equal(Serialize(oneByOne), Serialize(state));
        }, iter: 300);

    [Fact]
    public void Reading_the_state_between_entries_does_not_affect_later_results() =>
        Gen.Select(Draws, Gen.Int[1, 20].Array[1, 10]).Sample((draws, batchSizes) =>
        {
            var entries = CreateEntries(draws);
            var builder = ReplicatedState.CreateInitial(TextStateMachine.Instance).ToBuilder();
            var states = new List<ReplicatedState<string>>();
            for (var (next, i) = (0, 0); next < entries.Length; next++)
            {
                TextStateMachine.Instance.Apply(builder, entries[next]);
                if (next % batchSizes[i++ % batchSizes.Length] == 0) states.Add(builder.ReplicatedState);
            }

            Assert.All(states, state => Assert.Equal(ApplyOneByOne(entries[..(int)state.LastApplied.Value]).State, state));
            Assert.Equal(ApplyOneByOne(entries).State, builder.ReplicatedState);
        }, iter: 100);

    [Fact]
    public void Client_with_many_pending_commands_gets_the_results_of_the_model()
    {
        const int window = 700;
        var (model, builder) = (new SessionTableModel(MaxSessions), ReplicatedState.CreateInitial(TextStateMachine.Instance).ToBuilder());
        var position = 0UL;
        Check(new Payload.OpenSession(Samples.Request(1), MaxSessions));

        for (var number = 1UL; number <= 3_000; number++)
        {
            Check(TextStateMachine.CreateCommand(new(1), number, "x", number > window ? number - window : 1));
            if (number % 100 == 0) Check(TextStateMachine.CreateCommand(new(1), number - number % 300 / 2, "again", 1));
        }

        Assert.Equal(model.State, builder.State);
        var stored = builder.ReplicatedState.Sessions.ById[new(1)].Results.ToSortedArray();
        Assert.Equal(model.Sessions[1].Results.Keys, stored.Select(result => result.Sequence));

        void Check(Payload payload)
        {
            var entry = new LogEntry(At(1, ++position), payload);
            Assert.Equal(model.Apply(entry), TextStateMachine.Instance.Apply(builder, entry));
        }
    }

    [Fact]
    public void Sessions_return_the_same_as_the_model_for_any_sequence_numbers() => Draws.Sample(draws =>
    {
        var entries = CreateEntries(draws);
        var model = new SessionTableModel(MaxSessions);
        var expected = entries.Select(model.Apply).ToList();

        var (state, results) = ApplyOneByOne(entries);

        Assert.Equal(expected, results);
        Assert.Equal(model.State, state.State);
        Assert.Equal(model.Sessions.Keys, state.Sessions.ById.Keys.Select(id => id.Value));
        foreach (var (id, session) in state.Sessions.ById)
        {
            var expectedSession = model.Sessions[id.Value];
            Assert.Equal(
                (expectedSession.LastUsed, expectedSession.FirstUnanswered), (session.LastUsedIndex, session.Results.FirstUnanswered));
            Assert.Equal(
                expectedSession.Results.Select(result => (result.Key, result.Value)),
                session.Results.ToSortedArray().Select(result => (result.Sequence,
                Assert.IsType<RequestOutcome<RaftResult>.Applied>(result.Outcome).Result.Unwrap<string?>())));
        }
    }, iter: 300);

    [Fact]
    public void State_from_a_snapshot_continues_like_the_written_state() => Draws.Sample(draws =>
    {
        var entries = CreateEntries(draws);
        var firstHalf = toSeq(entries.Take(entries.Length / 2)).Strict();
        var secondHalf = toSeq(entries.Skip(entries.Length / 2)).Strict();
        var written = TextStateMachine.Instance.Apply(ReplicatedState.CreateInitial(TextStateMachine.Instance), firstHalf).Replica;

        var read = ReplicatedStateFormat.Read(TextStateMachine.Instance, Serialize(written));

        Assert.Equal(written, read);
        Assert.Equal(TextStateMachine.Instance.Apply(written, secondHalf), TextStateMachine.Instance.Apply(read, secondHalf));
    }, iter: 100);

    private static Gen<int[]> Draws => Gen.Int[0, 1_000_000].Array[2, 120];

    /// <summary>Creates mostly commands of a few sessions, roughly in order. Some are repeated or have a very different number.</summary>
    private static LogEntry[] CreateEntries(int[] draws)
    {
        var (opened, lastSequence) = (new List<ulong> { 1 }, 0UL);
        return [.. draws.Select((draw, i) => new LogEntry(At(1, (ulong)i + 1), CreatePayload(draw, (ulong)i + 1)))];

        Payload CreatePayload(int draw, ulong index)
        {
            if (index == 1 || draw % 17 == 0)
            {
                opened.Add(index);
                return new Payload.OpenSession(Samples.Request(index), MaxSessions);
            }

            if (draw % 17 == 1) return Payload.Noop.Instance;
            if (draw % 17 == 2) return TextStateMachine.CreateCommand(SessionId.None, index, "n");

            lastSequence++;
            var session = opened[Math.Max(0, opened.Count - 1 - draw / 17 % 4)];            // one of the last four, expired or not
            var sequence = (draw / 100 % 8) switch
            {
                0 => lastSequence + 2,
                1 => lastSequence > 3 ? lastSequence - 3 : 1,
                2 => 1UL << (draw / 1_000 % 64),
                3 => draw % 2 == 0 ? ulong.MaxValue : 0,
                _ => lastSequence,
            };
            var first = draw / 10_000 % 20 == 0 ? sequence + 1 : lastSequence > 6 ? lastSequence - 6 : 1;
            return TextStateMachine.CreateCommand(new(session), sequence, $"{(char)('a' + draw % 26)}", first);
        }
    }

    private static (ReplicatedState<string> State, List<Option<RequestOutcome<RaftResult>>> Results) ApplyOneByOne(
        LogEntry[] entries)
    {
        var (state, results) = (ReplicatedState.CreateInitial(TextStateMachine.Instance), new List<Option<RequestOutcome<RaftResult>>>());
        foreach (var entry in entries)
        {
            (state, var outcome) = TextStateMachine.Instance.Apply(state, entry);
            results.Add(outcome);
        }

        return (state, results);
    }

    private static byte[] Serialize(ReplicatedState<string> state)
    {
        var buffer = new ArrayBufferWriter<byte>();
        ReplicatedStateFormat.Write(TextStateMachine.Instance, state, buffer);
        return buffer.WrittenSpan.ToArray();
    }
}
