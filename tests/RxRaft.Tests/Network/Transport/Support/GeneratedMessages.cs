using System.Collections.Generic;
using System.Linq;
using CsCheck;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>Generates random messages of every kind, with small, large and extreme values.</summary>
internal static class GeneratedMessages
{
    public static readonly Gen<ulong> Number = Gen.OneOf(Gen.ULong[0, 3], Gen.ULong[0, 300], Gen.ULong, Gen.Const(ulong.MaxValue));
    public static readonly Gen<long> Size = Gen.OneOf(Gen.Long[0, 300], Gen.Long[0, long.MaxValue]);
    public static readonly Gen<Term> Term = Number.Select(value => new Term(value));
    private static readonly Gen<Round> Round = Number.Select(value => new Round(value));
    public static readonly Gen<LogIndex> Index = Number.Select(value => new LogIndex(value));

    public static readonly Gen<StateDigest> Digest = Gen.Select(Index, Gen.ULong.Array[5], (index, numbers) => new StateDigest(
        new(new(numbers[0]), index),
        Seq1(new StateMachineDigest("locks", numbers[1], numbers[2], numbers[3], numbers[4]) { Content = ~numbers[4] })));

    public static readonly Gen<IReadOnlyList<ResultDigest>> Results = Gen.UInt.Array[1, 20].Select(values =>
        values.Select((value, position) => new ResultDigest(new(1 + 300 * (ulong)position), value)).ToValueList());
    public static readonly Gen<LogPosition> Position = Gen.Select(Term, Index, (term, index) => new LogPosition(term, index));
    public static readonly Gen<RequestId> Request =
        Gen.Select(Number, Number, (session, sequence) => new RequestId(new(session), sequence));

    private static readonly Gen<string> Text =
        Gen.OneOf(Gen.Const(""), Gen.String[Gen.Char[' ', '~'], 0, 20], Gen.Const("größer als ∞ 🙂"));

    private static readonly Gen<ReadOnlyMemory<byte>> Bytes =
        Gen.OneOf(Gen.Byte.Array[0, 4], Gen.Byte.Array[0, 100], Gen.Byte.Array[64], Gen.Int[0, 50_000].Select(length => new byte[length]))
            .Select(bytes => (ReadOnlyMemory<byte>)bytes);

    private static readonly Gen<Timeouts> Timeouts = Gen.Select(Gen.Long[1, 1_000_000], Gen.Double[0, 0.9], (ticks, drift) =>
        new Timeouts(new(2 * ticks), new(3 * ticks), new(ticks), drift));

    private static readonly Gen<Set<Ascending<NodeId>, NodeId>> Nodes =
        Number.HashSet[0, 3].Select(ids => NodeSet.From(ids.Select(id => new NodeId(id))));

    private static readonly Gen<NodeInfo> Sender = Gen.Select(Number.Array[4], Gen.Int[2, 9], Timeouts, Timeouts, Gen.Bool,
        (numbers, level, configured, other, usesOther) =>
            new NodeInfo(new(numbers[0]), new(numbers[1]), numbers[2], numbers[3], level, configured, usesOther ? other : configured)
            {
                StateMachines = level == 9
                    ? []
                    : [new(level < 6 ? StateMachineLevel.Main : "locks", level / 2, level - 1) { IsRequested = usesOther }],
                UpgradeDryRun = (UpgradeDryRunResult)(level % 3),
                HoldUpgrades = usesOther,
                ServesLeaseReads = level % 2 == 0,
                LeaderPriority = level - 2,
                Address = usesOther ? $"node:{level}" : null,
            });

    private static readonly Gen<ClusterMetadata> Metadata = Gen.OneOf(
        Gen.Const(ClusterMetadata.Empty),
        Gen.Select(Number, Timeouts, Nodes, Nodes, (identity, timeouts, voters, removed) =>
            new ClusterMetadata(2, new(identity), timeouts, NodeMap.From(toSeq(voters).Map(id => (id, new DiskId(~id.Value)))), removed)
            {
                FeatureLevel = 1 + removed.Count,
                Addresses = NodeMap.From(toSeq(voters).Map(id => (id, $"{id}:7000"))),
                Pauses = (ClusterPauses)(removed.Count % 4),
                RestoreIndex = new((ulong)removed.Count),
                RestoreTerm  = new(2 * (ulong)removed.Count),
                ErasureIndex = new(3 * (ulong)removed.Count),
                IsClone      = removed.Count == 1,
                AddressChanges = NodeMap.From(toSeq(removed).Map(id => (id, new AddressChange($"{id}:1", id.Value % 2 == 0 ? "" : "a:2")))),
            }));

    private static readonly Gen<ClusterConfiguration> Members =
        Gen.Select(Gen.ULong[0, 500].HashSet[0, 5], Gen.Int[0, 5], Gen.Int[0, 5], (values, voterCount, skipped) =>
        {
            var ids       = values.Order().Select(id => new NodeId(id)).ToArray();
            var voters    = NodeSet.From(ids.Take(voterCount));
            var newVoters = NodeSet.From(ids.Skip(skipped).Take(2));
            var learners  = NodeSet.From(ids).Except(newVoters.IsEmpty ? voters : newVoters);
            return voters.IsEmpty ? ClusterConfiguration.Empty
                : newVoters.IsEmpty ? (ClusterConfiguration)new ClusterConfiguration.Simple(voters, learners)
                : new ClusterConfiguration.Joint(voters, newVoters, learners);
        });

    public static readonly Gen<ClusterConfiguration> Configuration =
        Gen.Select(Members, Metadata, (members, metadata) => members with { Metadata = metadata });

    public static readonly Gen<Payload> Command = Gen.Select(Request, Number, Bytes, Gen.Int[0, 5], (request, number, bytes, form) =>
        (Payload)new Payload.Command(request, number, bytes)
        {
            TimeSincePrevious = new(form is 3 or 4 ? (long)(number / 2) : 0),
            WallClock = form is 3 or 4 ? (long)(number % Payload.Command.MaxWallClock) : 0,
            Key = form >= 4 ? CreateKey(number) : null,
            Timer = (bytes.Length % 8) switch { 1 => TimerKind.ElapsedTime, 2 => TimerKind.WallClock, _ => TimerKind.None },
            Fences = bytes.Length % 8 == 3 ? [new("", "", (long)(number / 2)), new("workers", "0/größe", long.MaxValue)] : null,
        });

    public static readonly Gen<Payload> Register = Gen.Select(Request, Gen.Int[1, int.MaxValue], (request, maxSessions) =>
        (Payload)new Payload.OpenSession(request, maxSessions)
        {
            IsOrdered = maxSessions % 2 == 0,
            Lifetime = new(maxSessions),
            Proposer = maxSessions % 3 == 0 ? "client:größe" : "",
        });

    private static readonly Gen<Payload> AnyPayload = Gen.Frequency(
        (6, Command), (1, Register), (1, Gen.OneOf<Payload>(Payload.Noop.Instance, Payload.CheckState.Instance)),
        (1, Gen.Long[0, long.MaxValue].Select(ticks => (Payload)new Payload.ClockTick(new(ticks)))),
        (1, Gen.Int[1, int.MaxValue].Select(Payload (n) =>
            new Payload.ClaimStream($"süß-{n}", new((ulong)n)) { Previous = new((ulong)n / 3), Forgets = n % 2 == 0, MaxStreams = n })),
        (1, Configuration.Select(configuration => (Payload)new Payload.Configure(configuration))));

    private static readonly Gen<AppendResult> Result = Gen.OneOf(
        Index.Select(index => (AppendResult)new AppendResult.Success(index)),
        Index.Select(index => (AppendResult)new AppendResult.Overloaded(index)),
        Position.Select(hint => (AppendResult)new AppendResult.Conflict(hint)),
        Gen.Const((AppendResult)new AppendResult.NeverJoined()),
        Gen.Const((AppendResult)new AppendResult.Received(TimeSpan.FromSeconds(3))),
        Gen.Const((AppendResult)new AppendResult.StaleTerm()));

    private static readonly Gen<RequestOutcome> Outcome = Gen.OneOf(
        Gen.Const((RequestOutcome)new RequestOutcome.Done()),
        Gen.Const((RequestOutcome)new RequestOutcome.NotLeader(None)),
        Number.Select(leader => (RequestOutcome)new RequestOutcome.NotLeader(new NodeId(leader))),
        Text.Select(detail => (RequestOutcome)new RequestOutcome.Busy(detail)),
        Gen.Const((RequestOutcome)new RequestOutcome.Unknown()),
        Gen.Select(Gen.Enum<RejectionCause>(), Text, (cause, detail) => (RequestOutcome)new RequestOutcome.Rejected(cause, detail)));

    private static readonly Gen<RaftMessage> Append =
        Gen.Select(Term, Round, Position, Gen.Select(Gen.ULong[0, 3], AnyPayload).Array[0, 30], Index,
            (term, round, position, payloads, commitIndex) =>
            {
                var previous = position with { Index = new(Math.Min(position.Index.Value, ulong.MaxValue - 30)) };
                var entries  = payloads.Select((entry, i) => new LogEntry(new(new(entry.Item1), previous.Index + i + 1), entry.Item2));
                return (RaftMessage)new AppendEntries(term, round, previous, toSeq(entries).Strict(), commitIndex)
                {
                    Shortage = (Shortage)(round.Value % 3),
                    UnavailableVoters = toSeq(Enumerable.Range(1, (int)(round.Value % 3)))
                        .Map(id => new UnavailableVoter(new((ulong)id), (VoterProblem)(term.Value % 7))).Strict(),
                };
            });

    private static readonly Gen<RaftMessage> SnapshotChunk =
        Gen.Select(Term, Round, Gen.Select(Position, Configuration, Size), Size, Bytes, (term, round, snapshot, start, bytes) =>
        {
            var (lastIncluded, configuration, anySize) = snapshot;
            var size   = Math.Max(anySize, bytes.Length);
            var offset = Math.Min(start, size - bytes.Length);
            return (RaftMessage)new InstallSnapshot(term, round, new(lastIncluded, configuration, size), offset, bytes);
        });

    private static readonly Gen<RaftMessage> WithoutSender = Gen.OneOf(
        Gen.Select(Term, Gen.Bool, Members, Nodes, (term, isBlank, listed, reached) =>
            (RaftMessage)new Discover(term, isBlank, listed, reached)),
        Gen.Select(Term, Number, Gen.Bool, Members, Configuration, (term, startId, isBlank, listed, first) =>
            (RaftMessage)new DiscoverReply(term, startId, isBlank, listed, first)),
        Gen.Select(Term, Gen.Enum<SenderRejectionCause>(), Sender, (term, cause, subject) =>
            (RaftMessage)new SenderRejected(term, cause, subject)),
        Append, Append, Append, SnapshotChunk,
        Gen.Select(Term, Round, Position, Gen.Bool, (term, round, lastLog, isEarly) =>
            (RaftMessage)new PreVote(term, round, lastLog) { IsEarly = isEarly }),
        Gen.Select(Term, Round, Gen.Bool, (term, round, isGranted) =>
            (RaftMessage)new PreVoteReply(term, round, isGranted) { WriteTime = new((long)(term.Value % 1000)) }),
        Gen.Select(Term, Position, Gen.Bool, Round, (term, lastLog, isTransfer, round) =>
            (RaftMessage)new RequestVote(term, lastLog, isTransfer ? round : None)
            {
                IsEarly = round.Value % 2 == 1,
                WriteTime = new((long)(term.Value % 1000)),
            }),
        Gen.Select(Term, Gen.Bool, Leases, (term, isGranted, leases) =>
            (RaftMessage)new RequestVoteReply(term, isGranted) { Leases = isGranted ? leases : default }),
        Gen.Select(Term, Round, Result, Gen.Bool, Position, Gen.Enum<StateMachineLoad>(), (term, round, result, isShort, applied, load) =>
            (RaftMessage)new AppendEntriesReply(term, round, result)
            {
                Shortage = isShort ? Shortage.FullLog : Shortage.None,
                Applied = new(applied.Index, load) { HasStuckWork = round.Value % 2 == 1 },
                AwaitedSnapshotIndex = new(applied.Term.Value),
            }),
        Gen.Select(Term, Round, Position, Size, Gen.Bool, (term, round, lastIncluded, receivedBytes, isInstalled) =>
            (RaftMessage)new InstallSnapshotReply(term, round, lastIncluded, receivedBytes, isInstalled)),
        Gen.Select(Term, Round, Leases, (term, round, leases) =>
            (RaftMessage)new TimeoutNow(term, round) { Leases = leases, IsAutomatic = round.Value % 2 == 1 }),
        Gen.Select(Term, Digest, (term, digest) => (RaftMessage)new ReportDigest(term, digest)),
        Gen.Select(Term, Position, Results, (term, committed, results) => (RaftMessage)new CompareResults(term, committed, results)),
        Gen.Select(Term, Results, (term, results) => (RaftMessage)new CompareResultsReply(term, results)),
        Gen.Select(Term, Gen.UInt, Results, (term, build, results) => (RaftMessage)new ShareResults(term, build, results)),
        Gen.Select(Term, Gen.Long[0, long.MaxValue], (term, ticks) => (RaftMessage)new ReadClock(term, new(new(ticks)))),
        Gen.Select(Term, Gen.Long[0, Payload.Command.MaxWallClock], (term, number) =>
            (RaftMessage)new ReadClockReply(term, new(new(number / 2)), number) { IsOutvoted = number % 2 == 1 }),
        Gen.Select(Term, Round, (term, round) => (RaftMessage)new ReadIndex(term, round)),
        Gen.Select(Term, Round, Gen.Bool, Index, (term, round, hasIndex, index) =>
            (RaftMessage)new ReadIndexReply(term, round, hasIndex ? index : None)),
        Gen.Select(Term, Gen.OneOf(Command, Command, Register).Array[1, 20], (term, payloads) =>
            (RaftMessage)new Forward(term, toSeq(payloads.Select(payload => new Proposal(payload))).Strict())),
        Gen.Select(Term, Request, Outcome, (term, request, outcome) => (RaftMessage)new ForwardReply(term, request, outcome)));

    public static readonly Gen<RaftMessage> Message =
        Gen.Select(WithoutSender, Gen.Bool, Sender, (message, hasSender, sender) => hasSender ? message with { Sender = sender } : message);

    /// <summary>Whether two messages are equal. Compares the data of snapshot chunks by content, not by reference.</summary>
    public static bool AreEqual(RaftMessage left, RaftMessage right) =>
        left is InstallSnapshot chunk && right is InstallSnapshot otherChunk
            ? chunk.Data.Span.SequenceEqual(otherChunk.Data.Span) && chunk with { Data = default } == otherChunk with { Data = default }
                && chunk.Snapshot.Configuration.Metadata == otherChunk.Snapshot.Configuration.Metadata
            : left == right
                && (left as DiscoverReply)?.FirstConfiguration.Metadata == (right as DiscoverReply)?.FirstConfiguration.Metadata;

    private static Gen<LeaseReport> Leases => Gen.Select(Gen.Int[0, 2], Gen.Int[0, 2], (withReads, more) =>
        new LeaseReport(TimeSpan.FromHours(6 * (withReads + more)), TimeSpan.FromHours(6 * withReads)));

    private static IdempotencyKey CreateKey(ulong number) =>
        new(new(number, ~number), TimeSpan.FromHours(24 - (int)(number % 2)), int.MaxValue - (int)(number % 3))
        {
            KnownTime = new((long)(number / 2)),
            CallAge = new((long)(number / 3)),
            Room = number % 5 < 2 ? 0 : int.MaxValue - (int)(number % 7),
            Fingerprint = number % 5 < 2 ? 0 : unchecked((uint)number),
            StartedAt = number % 5 < 3 ? 0 : (long)(number % Payload.Command.MaxWallClock),
        };
}
