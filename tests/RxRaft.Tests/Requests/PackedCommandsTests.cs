using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>Packed commands behave exactly like separate ones, from the request queue to the state machine.</summary>
public sealed class PackedCommandsTests
{
    public static TheoryData<int> Seeds { get; } = [.. Enumerable.Range(1, 8)];

    [Fact]
    public void Queue_emits_one_input_for_its_proposals_and_then_one_for_its_reads()
    {
        var (queue, inputs) = (new RequestQueue(), new List<Input>());
        queue.Inputs.Subscribe(inputs.Add);
        queue.AddRead(Request(1));
        queue.AddAdmitted(new Payload.Command(Request(2), 1, default));
        queue.AddAdmitted(new Payload.Command(Request(3), 1, default));
        queue.AddRead(Request(4));

        queue.Flush();
        queue.Flush();

        Assert.Collection(inputs,
            first => Assert.Equal(2, Assert.Single(Assert.IsType<Input.Propose>(first).Proposals).Count),
            second => Assert.Equal(new Input.Read(Seq(Request(1), Request(4))), second));
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Queue_keeps_every_proposal_and_their_order(int seed)
    {
        var payloads = CreatePayloads(seed, 2_000);

        var proposals = Pack(payloads);

        Assert.InRange(proposals.Count, 2, 500);
        Assert.Equal(payloads, Proposal.Unpack(proposals).Select(proposal => proposal.Payload));
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Log_answers_as_a_list_of_its_entries_would(int seed)
    {
        var (random, entries) = (new Random(seed), CreateEntries(seed, 9_000));
        var (log, list) = (RaftLog.Empty.Append(entries.Slice(0, 77)).Append(entries.Slice(77, 8_923)), entries.ToList());

        for (var i = 0; i < 20; i++)
        {
            var (after, maxBytes) = (random.Next(8_999), random.Next(20_000));
            var last = random.Next(after + 1, 9_001);
            var (afterIndex, lastIndex, size) = (LogIndex.Zero + after, LogIndex.Zero + last, 0L);
            var batch = list.Skip(after).TakeWhile((entry, number) => (size += entry.Size) <= maxBytes || number == 0).ToList();
            var compacted = log.WithSnapshot(new(log.PositionAt(afterIndex), ClusterConfiguration.Empty, 0), log.PositionAt(afterIndex));

            Assert.Equal(list[after], log[afterIndex.Next]);
            Assert.Equal((batch[^1].Index, batch.Sum(entry => (long)entry.Size)), log.FindBatchEnd(afterIndex, maxBytes));
            Assert.Equal(list[..last].Sum(entry => (long)entry.Size), compacted.GetSizeUpTo(lastIndex));
            Assert.True(list[after..last].SequenceEqual(log.EntriesBetween(afterIndex, lastIndex)));
            Assert.True(list[after..last].SequenceEqual(compacted.TruncateAfter(lastIndex).EntriesAfter(afterIndex)));
            Assert.Equal(log, log.TruncateAfter(afterIndex).Append(log.EntriesAfter(afterIndex)));
        }
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Message_has_the_same_bytes_and_arrives_packed(int seed)
    {
        var entries = CreateEntries(seed, 2_000);
        var bytes = Encode(entries);

        var arrived = Decode(bytes);

        Assert.Equal(Encode([.. entries]), bytes);
        Assert.Equal(entries, arrived);
        Assert.InRange(arrived.RunCount, 2, 500);
    }

    [Fact]
    public void Commands_with_keys_arrive_packed_unless_they_have_a_time()
    {
        var commands = Enumerable.Range(1, 9).Select(number => new Payload.Command(Request((ulong)number), 1, new byte[number])
        {
            Key = new((ulong)number, TimeSpan.FromHours(1), 10),
            TimeSincePrevious = new(number == 4 ? 1 : 0),
            WallClock = number == 7 ? 1 : 0,
        });
        LogEntries entries = [.. commands.Select((command, i) => new LogEntry(new(new(1), LogIndex.Zero + (i + 1)), command))];

        var arrived = Decode(Encode(entries));

        Assert.Equal(entries, arrived);
        Assert.Equal(3, arrived.RunCount);
    }

    [Fact]
    public void Packed_command_with_a_known_key_is_not_applied()
    {
        var machine = new Counter();
        var builder = ReplicatedState.CreateInitial(machine).ToBuilder();
        var (first, packed) = Assert.Single(Pack([.. new ulong[] { 7, 8, 7, 8, 9 }.Select((key, i) =>
            new Payload.Command(new(SessionId.None, (ulong)i), 1, "1"u8.ToArray()) { Key = new(key, TimeSpan.FromHours(1), 10) })])
            .Select(proposal => ((Payload.Command)proposal.Payload, proposal.Packed!)));

        machine.Apply(builder, new(new(new(1), new(1)), first));
        var results = Enumerable.Range(0, packed.Count).Select(i => machine.ApplyPacked(builder, new(1), first, packed, i));

        Assert.Equal([2, 1, 2, 3], results.Somes().Select(outcome => outcome.GetResult().Unwrap<int>()).ToList());
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Write_to_the_disk_has_the_same_bytes(int seed)
    {
        var entries = CreateEntries(seed, 2_000);

        Assert.Equal(Write([.. entries]), Write(entries));

        static byte[] Write(LogEntries entries)
        {
            var buffer = new ByteWriter();
            buffer.WriteChange(new(new(1), None, None, default, default, entries, entries[^1].Position), None);
            return buffer.Written.ToArray();
        }
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Saved_state_of_a_journal_has_the_same_entries_with_commands_of_zeros(int seed)
    {
        var entries = CreateEntries(seed, 2_000);
        var state = new SingleNode().State with { Log = RaftLog.Empty.Append(entries) };

        var read = StateSaver.ReadEntries(new StateSaver(RaftLog.Empty).Save(state), maxCommandBytes: 1 << 20);

        Assert.Equal(entries.Select(Clear), read);

        static LogEntry Clear(LogEntry entry) =>
            entry.Payload is Payload.Command command
                ? entry with { Payload = command with { Bytes = new byte[command.Bytes.Length] } }
                : entry;
    }

    /// <remarks>A journal records separate proposals, so its replay depends on this.</remarks>
    [Theory]
    [InlineData(1 << 20, 16_384, 1 << 20)]
    [InlineData(150, 16_384, 1 << 20)]
    [InlineData(1 << 20, 57, 1 << 20)]
    [InlineData(1 << 20, 16_384, 9_000)]
    public void Step_has_the_same_result_in_every_role(int maxCommandBytes, int maxPendingProposals, int maxBacklogBytes)
    {
        var limits = new Limits { MaxCommandBytes = maxCommandBytes, MaxPendingProposals = maxPendingProposals };
        var settings = ProtocolOptions.Paper with { Limits = limits with { MaxBacklogBytes = maxBacklogBytes } };
        var started = FoundedCluster.Boot(new(1), ClusterConfiguration.Of(1, 2), settings).State;
        var follower = started with { Role = new Role.Follower(new NodeId(2)) };
        var leader = LeaderLifecycle.BecomeLeader(
            started with { CurrentTerm = new(1), VotedFor = started.Self }, new([], default, default));
        var transferring = Raft.Step(leader.State, new Input.TransferLeadership(Request(1), new(2)));
        var stopped = Raft.Step(follower, new Input.ApplyStopped(LogIndex.Zero, "no"));
        var proposals = Pack(CreatePayloads(seed: 1, 200));

        Assert.All([started, follower, leader.State, transferring.State, stopped.State], state => Assert.Equal(
            Raft.Step(state, new Input.Propose(Proposal.Unpack(proposals))), Raft.Step(state, new Input.Propose(proposals))));
    }

    private static RequestId Request(ulong sequence) => new(new SessionId(1), sequence);

    /// <summary>Mostly commands that can be packed, and some of each kind that cannot.</summary>
    private static List<Payload> CreatePayloads(int seed, int count)
    {
        var (random, sequence) = (new Random(seed), 0UL);
        return [.. Enumerable.Range(0, count).Select(Payload (_) =>
        {
            var bytes = new byte[random.Next(100) switch { 0 => 0, 1 => random.Next(3_000, 6_000), _ => random.Next(200) }];
            random.NextBytes(bytes);
            var command = new Payload.Command(Request(++sequence), 1, bytes);
            if (sequence % 200 > 120)
                command = command with { Key = new(sequence, TimeSpan.FromHours(1), 10) { CallAge = new(bytes.Length) } };
            return random.Next(100) switch
            {
                0 => command with { Request = new(new SessionId(2), sequence) },
                1 => command with { Request = Request(sequence += 5) },
                2 => command with { Key = new(sequence, TimeSpan.FromHours(1), 10) },
                3 => new Payload.OpenSession(command.Request, 10),
                4 => new Payload.ClaimStream("import", new(3)) { Previous = new(2), Forgets = true },
                _ => command,
            };
        })];
    }

    private static Seq<Proposal> Pack(List<Payload> payloads)
    {
        var (queue, proposals) = (new RequestQueue(), Seq<Proposal>());
        queue.Inputs.Subscribe(input => proposals = ((Input.Propose)input).Proposals);
        foreach (var (number, payload) in payloads.Index())
        {
            if (number % 100 == 50) queue.Store([1, 2, 3]);     // the command of another thread, or one that cannot be deserialized
            queue.AddAdmitted(payload is Payload.Command command ? command with { Bytes = queue.Store(command.Bytes.Span) } : payload);
        }
        queue.Flush();
        return proposals;
    }

    private static LogEntries CreateEntries(int seed, int count)
    {
        var (runs, next) = (Seq<EntryRun>(), new LogIndex(1));
        foreach (var proposal in Pack(CreatePayloads(seed, count)))
        {
            runs = runs.Add(new(new(new(new(1 + next.Value / 1_000), next), proposal.Payload), proposal.Packed));
            next += proposal.Count;
        }
        return new(runs, count);
    }

    private static byte[] Encode(LogEntries entries)
    {
        var buffer = new ByteWriter();
        new MessageWriter(int.MaxValue).TryWrite(new RaftMessage.AppendEntries(new(1), new(1), default, entries, default), buffer);
        return buffer.WrittenMemory.ToArray();
    }

    private static LogEntries Decode(byte[] bytes) =>
        Assert.IsType<RaftMessage.AppendEntries>(Assert.Single(TestFrames.Decode(bytes))).Entries;

    private sealed class Counter : PlainStateMachine<int, int, int>
    {
        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) => (state + command, state + command);
    }
}
