using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>One sample of each case of the closed unions.</summary>
internal static class Samples
{
    /// <summary>The sample of a message type.</summary>
    /// <param name="kind">The name of the type, such as "AppendEntries".</param>
    public static RaftMessage Message(string kind, ulong term) =>
        Messages(term).Last(message => message.GetType().Name == kind);

    public static RaftMessage[] Messages(ulong term) =>
    [
        new Discover(T(term), IsBlank: true, ClusterOf(3), []),
        new DiscoverReply(T(term), StartId: 1, IsBlank: true, ClusterOf(3), ClusterConfiguration.Empty),
        new SenderRejected(T(term), SenderRejectionCause.OtherDisk, new(new(2), new(3), 1, 4, 2, default, default)),
        new PreVote(T(term), R(1), LogPosition.Zero),
        new PreVoteReply(T(term), R(1), VoteGranted: true),
        new RequestVote(T(term), LogPosition.Zero),
        new RequestVoteReply(T(term), VoteGranted: true),
        new AppendEntries(T(term), R(1), LogPosition.Zero, [], LogIndex.Zero),
        .. AppendResults.Select(result => new AppendEntriesReply(T(term), R(1), result)),
        new InstallSnapshot(T(term), R(1), Snapshot, Offset: 0, new byte[2]),
        new InstallSnapshotReply(T(term), R(1), Snapshot.LastIncluded, ReceivedBytes: 2, Installed: false),
        new TimeoutNow(T(term), R(1)),
        new ReadClock(T(term), MonotonicTime.Zero),
        new ReadClockReply(T(term), MonotonicTime.Zero, WallClock: 1),
        new ReportDigest(T(term), new(default, [])),
        new CompareResults(T(term), LogPosition.Zero, Results),
        new CompareResultsReply(T(term), Results),
        new ShareResults(T(term), Build: 7, Results),
        new ReadIndex(T(term), R(1)),
        new ReadIndexReply(T(term), R(1), LogIndex.Zero),
        new Forward(T(term), Seq1(Proposal(7))),
        new ForwardReply(T(term), Proposal(7).Request, new RequestOutcome.Busy("")),
    ];

    private static ResultDigest[] Results => [new(new(1), 7)];

    public static readonly AppendResult[] AppendResults =
    [
        new AppendResult.Success(LogIndex.Zero),
        new AppendResult.Overloaded(LogIndex.Zero),
        new AppendResult.Conflict(LogPosition.Zero),
        new AppendResult.NeverJoined(),
        new AppendResult.StaleTerm(),
        new AppendResult.Received(),
    ];

    public static Input[] Inputs(NodeState node) =>
    [
        new Input.Tick { At = node.NextDeadline },
        node.CreateReceive(S2, new PreVote(node.CurrentTerm, R(1), LogPosition.Zero)) with { At = node.Now },
        new Input.Persisted(node.CurrentTerm, node.VotedFor, node.LastLog) { At = node.Now },
        new Input.Propose(Seq1(Proposal(1))) { At = node.Now },
        new Input.Bootstrap(Request(5)) { At = node.Now },
        new Input.TrustStorage(Request(5)) { At = node.Now },
        new Input.Erase(Request(5)) { At = node.Now },
        new Input.FinishUpgrade(Request(5)) { At = node.Now },
        new Input.UpgradeTried(node.LastApplied, TimeSpan.Zero, "it throws") { At = node.Now },
        new Input.StateMachineRequested(StateMachineLevel.Main) { At = node.Now },
        new Input.EndPause(Request(5), ClusterPauses.Outbox) { At = node.Now },
        new Input.TakeSnapshot(Request(5)) { At = node.Now },
        new Input.LeaderWorkChanged(TimeSpan.FromSeconds(5)) { At = node.Now },
        new Input.BeginShutdown(Request(5)) { At = node.Now },
        new Input.Read(Seq1(Request(2))) { At = node.Now },
        new Input.ChangeMembership(Request(3), new MembershipChange.Add(S4)) { At = node.Now },
        new Input.TransferLeadership(Request(4), S2) { At = node.Now },
        new Input.DigestComputed(new(node.LastLog, [])) { At = node.Now },
        new Input.ReplayDigestComputed(new(node.LastLog, [])) { At = node.Now },
        new Input.StateMachineMeasured(new(StateMachineLoad.Blocked, false, new StalledWork(LogIndex.Zero, "a read"))) { At = node.Now },
        new Input.ObserverFailed("Role", "failure") { At = node.Now },
        new Input.WallClockChanged(TimeSpan.FromDays(1)) { At = node.Now },
        new Input.StorageMeasured(new(TimeSpan.FromSeconds(1), node.Now)) { At = node.Now },
        new Input.DamageChanged(new((node.Snapshot.LastIncluded, "a problem"), "another one")) { At = node.Now },
        new Input.ProbeStorage { At = node.Now },
        new Input.TimersDue(node.CurrentTerm, node.CommitIndex, []) { At = node.Now },
        new Input.AlarmChanged(AlarmKind.TimerStuck, "a problem") { At = node.Now },
        new Input.ConnectionRefused(S2) { At = node.Now },
        new Input.LinkBusy(S2) { At = node.Now },
        new Input.ForeignPeerFound(S2) { At = node.Now },
        new Input.ReachabilityChanged(NodeSet.Of(S2)) { At = node.Now },
        new Input.DiskSpaceChanged(DiskSpace.Low) { At = node.Now },
        new Input.StateSizesChanged(new(Seq1(new StateMachineSize("", 100)), Limit: 100)) { At = node.Now },
        new Input.AdmitCommands(Request(5), TimeSpan.FromMinutes(1)) { At = node.Now },
        new Input.SnapshotChunkEnded(IsStored: true, IsAwaited: true) { At = node.Now },
        new Input.Applied(node.CommitIndex) { At = node.Now },
        new Input.SnapshotTaken(Snapshot) { At = node.Now },
        new Input.SnapshotFailed("no space") { At = node.Now },
        new Input.ResultsDropped(node.CommitIndex, "a problem") { At = node.Now },
        new Input.ResultsHeld(Results) { At = node.Now },
        new Input.ResultsRead(S2, Results, Results) { At = node.Now },
        new Input.StoredResultsRead(S2, Build: 7, Results) { At = node.Now },
        new Input.ResultDiffers("a problem") { At = node.Now },
        new Input.CommandFailed(node.CommitIndex, "a problem") { At = node.Now },
        new Input.ApplyStopped(node.CommitIndex, "a problem") { At = node.Now },
    ];

    public static readonly MembershipChange[] MembershipChanges =
    [
        new MembershipChange.Add(S4),
        new MembershipChange.AddLearner(S4),
        new MembershipChange.Remove(S3),
        new MembershipChange.Replace(Set(S1, S2), Set(S3)),
    ];

    public static readonly RequestOutcome[] Outcomes =
    [
        new RequestOutcome.Done(),
        new RequestOutcome.NotLeader(S2),
        new RequestOutcome.Busy("MaxPendingReads is 7"),
        new RequestOutcome.Unknown(),
        new RequestOutcome.Rejected(RejectionCause.NotAVoter, "S4 is not a voter"),
    ];

    public static readonly Payload[] Payloads =
    [
        Payload.Noop.Instance,
        Payload.CheckState.Instance,
        new Payload.ClaimStream("import", new(1)),
        new Payload.ClockTick(TimeSpan.FromSeconds(1)),
        new Payload.Command(Request(1), FirstUnanswered: 0, new byte[3]),
        new Payload.OpenSession(Request(2), MaxSessions: 4),
        new Payload.Configure(ClusterOf(3)),
    ];

    /// <summary>A snapshot without entries. A real node never takes or sends one.</summary>
    public static readonly Snapshot Snapshot = new(LogPosition.Zero, ClusterOf(3), Size: 4);

    /// <summary>A request without session.</summary>
    public static RequestId Request(ulong number) => new(SessionId.None, number);

    /// <summary>A command of this size, without session.</summary>
    public static Proposal Proposal(ulong number, int bytes = 1) =>
        new(new Payload.Command(Request(number), FirstUnanswered: 0, new byte[bytes]));

    /// <summary>The types of all cases of a closed union, by reflection.</summary>
    public static Type[] GetCases<Union>() =>
        [.. typeof(Union).GetNestedTypes().Where(type => type.IsSubclassOf(typeof(Union)) && type.IsSealed)];
}
