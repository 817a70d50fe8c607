using System.Collections.Generic;
using System.Linq;
using CsCheck;

namespace RxRaft.Tests;

/// <summary>Generates random inputs for one node. Most sequences cannot occur in a real cluster, but the node must handle all.</summary>
/// <remarks>
/// The senders never break the rules whose violation halts a node. Each term has one leader: S2 for even terms, S3 for odd
/// terms. The log of a leader consists of the initial log of the node, which is committed, and a few uncommitted entries.
/// </remarks>
internal static class RandomSchedules
{
    private static readonly ProtocolOptions Settings = Given.Settings with
    {
        Snapshots = new() { Entries = 1, TrailingEntries = 1 },
        Limits = new() { SnapshotChunkBytes = 2, MaxInflightChunks = 2 },
    };

    /// <summary>The storage with which the node starts.</summary>
    public static readonly PersistentState InitialStorage =
        FoundedCluster.CreateStorage(S1, ClusterOf(3), Settings, new(T(2), None, Logs.Of(1, 1, 2)));

    public static NodeState Boot() => Raft.Boot(S1, ClusterConfiguration.Empty, Settings, InitialStorage, startId: S1.Value).State;

    /// <summary>Generates schedules with at most this number of inputs.</summary>
    public static Gen<Schedule> Generate(int steps) =>
        Gen.Int[0, 1_000_000].Array[0, steps].Select(draws => new Schedule(draws));

    public static string Print(Schedule schedule) => $"draws {string.Join(", ", schedule.Draws)}";

    /// <summary>A list of random numbers. Each becomes an input that depends on the current state of the node.</summary>
    internal sealed record Schedule(int[] Draws)
    {
        public IEnumerable<(Input Input, Transition Step)> Run()
        {
            var state = Boot();
            foreach (var draw in Draws)
            {
                var input = CreateInput(state, draw);
                var step = Raft.Step(state, input);
                yield return (input, step);
                state = step.State;
            }
        }
    }

    private static Input CreateInput(NodeState state, int draw)
    {
        var at = state.Now + Ms(draw / 100 % 40);
        return (draw % 10) switch
        {
            0 => new Input.Tick { At = at },
            1 or 2 => new Input.Tick { At = state.NextDeadline > state.Now ? state.NextDeadline : state.Now },
            3 when draw / 10 % 2 == 0 => new Input.Persisted(state.CurrentTerm, state.VotedFor, state.LastLog) { At = at },
            3 => CreateLocalInput(state, draw / 20) with { At = at },
            _ => AddSender(state, CreateMessage(state, draw / 10)) with { At = at },
        };
    }

    private static Input.Receive AddSender(NodeState state, Input.Receive input) => state.CreateReceive(input.From, input.Message);

    /// <summary>Creates an input from a client, an operator or the state machine.</summary>
    private static Input CreateLocalInput(NodeState state, int draw) => (draw % 7) switch
    {
        0 or 1 => new Input.Propose(Seq1(Samples.Proposal((ulong)draw))),
        2 => new Input.Read(Seq1(Samples.Request((ulong)draw))),
        3 => new Input.TransferLeadership(Samples.Request((ulong)draw), S2),
        4 when state.Compaction.SnapshotInProgress.Case is LogPosition last =>
            new Input.SnapshotTaken(new Snapshot(last, state.Configuration, Size: 3)),
        _ => new Input.Applied(state.CommitIndex),
    };

    private static Input.Receive CreateMessage(NodeState state, int draw)
    {
        var term = new Term(Math.Max(2, state.CurrentTerm.Value + (ulong)(draw / 4_000 % 5) - 1));
        var sender = draw % 2 == 0 ? S2 : S3;
        return (draw / 2 % 16) switch
        {
            0 => new(sender, new RaftMessage.PreVote(term, R(1), new LogPosition(term, Index(3)))),
            1 or 2 => new(sender, new RaftMessage.PreVoteReply(state.CurrentTerm, state.Round, VoteGranted: true)),
            3 => new(sender, new RaftMessage.PreVoteReply(term, state.Round, VoteGranted: false)),
            4 => new(sender, new RaftMessage.RequestVote(term, new LogPosition(term, Index(3)))),
            5 or 6 => new(sender, new RaftMessage.RequestVoteReply(state.CurrentTerm, VoteGranted: true)),
            7 => new(sender, new RaftMessage.AppendEntriesReply(term, state.Round, new AppendResult.Conflict(At(1, 1)))),
            8 => new(sender, new RaftMessage.AppendEntriesReply(term, state.Round, new AppendResult.Success(Index(3)))),
            9 => CreateRareMessage(state, sender, term, draw / 32),
            10 => CreateInstallSnapshot(state, term, draw),
            _ => CreateAppend(state, term, draw),
        };
    }

    private static Input.Receive CreateRareMessage(NodeState state, NodeId from, Term term, int draw) => (draw % 6) switch
    {
        0 => new(from, new RaftMessage.ReadIndex(term, R(1))),
        1 => new(from, new RaftMessage.ReadIndexReply(term, state.GetReadRound(), Index(3))),
        2 => new(from, new RaftMessage.Forward(term, Seq1(Samples.Proposal((ulong)draw)))),
        3 => new(from, new RaftMessage.ForwardReply(term, Samples.Request((ulong)draw), new RequestOutcome.NotLeader(None))),
        4 => new(from, new RaftMessage.AppendEntriesReply(term, state.Round, new AppendResult.Overloaded(Index(3)))),
        _ => new(GetLeader(AvoidOwnTerm(state, term)), new RaftMessage.TimeoutNow(AvoidOwnTerm(state, term), R(2))),
    };

    private static Input.Receive CreateInstallSnapshot(NodeState state, Term drawnTerm, int draw)
    {
        var term = AvoidOwnTerm(state, drawnTerm);
        var snapshot = new Snapshot(At(2, 3), ClusterOf(3), Size: 3);
        var offset = draw / 32 % 3;
        return new(GetLeader(term), new RaftMessage.InstallSnapshot(term, R(1), snapshot, offset, new byte[3 - offset]));
    }

    /// <summary>While the node leads, no other node may send messages as leader of the same term.</summary>
    private static Term AvoidOwnTerm(NodeState state, Term term) =>
        state.Role is Role.Leader && term == state.CurrentTerm ? term.Next : term;

    private static NodeId GetLeader(Term term) => term.Value % 2 == 0 ? S2 : S3;

    private static Input.Receive CreateAppend(NodeState state, Term drawnTerm, int draw)
    {
        var term = AvoidOwnTerm(state, drawnTerm);
        var log = InitialStorage.Log.Append(Logs.Entries(after: 3, [.. Enumerable.Repeat(term.Value, (int)(term.Value % 4))]));
        var prev = Index((ulong)(draw % 7) % (log.LastIndex.Value + 1));
        var prevLog = log.PositionAt(prev);
        var entries = draw / 8 % 2 == 0 ? log.EntriesAfter(prev) : Seq<LogEntry>();

        return new(GetLeader(term), new RaftMessage.AppendEntries(term, R(1), prevLog, entries, Index((ulong)(draw % 4))));
    }
}
