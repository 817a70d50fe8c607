using System.Linq;
using CsCheck;

namespace RxRaft.Tests;

/// <summary>Generates inputs of every kind, with every kind of content.</summary>
internal static class GeneratedInputs
{
    private static readonly Gen<NodeId> Node = GeneratedMessages.Number.Select(id => new NodeId(id));

    private static readonly Gen<Set<Ascending<NodeId>, NodeId>> Nodes = Node.HashSet[0, 4].Select(nodes => NodeSet.From(nodes));

    private static readonly Gen<Proposal> Proposal =
        Gen.OneOf(GeneratedMessages.Command, GeneratedMessages.Command, GeneratedMessages.Register)
            .Select(payload => new Proposal(payload));

    private static readonly Gen<MembershipChange> Change = Gen.OneOf(
        Node.Select(node => (MembershipChange)new MembershipChange.Add(node)),
        Node.Select(node => (MembershipChange)new MembershipChange.AddLearner(node)),
        Node.Select(node => (MembershipChange)new MembershipChange.Remove(node)),
        Gen.Select(Nodes, Nodes, (voters, learners) => (MembershipChange)new MembershipChange.Replace(voters, learners)));

    private static readonly Gen<Snapshot> Snapshot = Gen.Select(
        GeneratedMessages.Position, GeneratedMessages.Configuration, GeneratedMessages.Size,
        (last, configuration, size) => new Snapshot(last, configuration, size));

    private static readonly Gen<Input> Input = Gen.OneOf(
        Gen.Const((Input)new Input.Tick()),
        Gen.Select(Node, GeneratedMessages.Message, (from, message) => (Input)new Input.Receive(from, message)),
        Gen.Select(GeneratedMessages.Term, Gen.Bool, Node, GeneratedMessages.Position, (term, hasVoted, vote, last) =>
            (Input)new Input.Persisted(term, hasVoted ? vote : None, last)),
        Proposal.Array[0, 20].Select(proposals => (Input)new Input.Propose(toSeq(proposals))),
        GeneratedMessages.Request.Array[0, 20].Select(requests => (Input)new Input.Read(toSeq(requests))),
        Gen.Select(GeneratedMessages.Request, Change, (request, change) => (Input)new Input.ChangeMembership(request, change)),
        GeneratedMessages.Request.Select(request => (Input)new Input.Bootstrap(request)),
        GeneratedMessages.Request.Select(request => (Input)new Input.TrustStorage(request)),
        GeneratedMessages.Request.Select(request => (Input)new Input.EndPause(request, ClusterPauses.Service)),
        GeneratedMessages.Request.Select(request => (Input)new Input.TakeSnapshot(request)),
        GeneratedMessages.Request.Select(request => (Input)new Input.BeginShutdown(request)),
        Gen.Select(GeneratedMessages.Request, Node, (request, target) => (Input)new Input.TransferLeadership(request, target)),
        GeneratedMessages.Digest.Select(digest => (Input)new Input.DigestComputed(digest) { Duration = TimeSpan.FromSeconds(3) }),
        GeneratedMessages.Digest.Select(digest => (Input)new Input.ReplayDigestComputed(digest)),
        Gen.Select(Gen.Enum<StateMachineLoad>(), Gen.Bool, Gen.ULong, (load, isSaturated, index) =>
            (Input)new Input.StateMachineMeasured(new(load, isSaturated, isSaturated ? None : Some(new StalledWork(new(index), "work"))))),
        Gen.String[Gen.Char.AlphaNumeric].Select(text => (Input)new Input.ObserverFailed("Role", text)),
        Gen.ULong[1, 9].Select(peer => (Input)new Input.ConnectionRefused(new(peer))),
        Gen.ULong[1, 9].Select(peer => (Input)new Input.LinkBusy(new(peer))),
        Gen.ULong[1, 9].Select(peer => (Input)new Input.ForeignPeerFound(new(peer))),
        Gen.ULong[1, 9].Array[0, 3].Select(ids => (Input)new Input.ReachabilityChanged(NodeSet.From(ids.Select(id => new NodeId(id))))),
        Gen.Long.Select(ticks => (Input)new Input.WallClockChanged(new(ticks))),
        GeneratedMessages.Request.Select(request => (Input)new Input.Erase(request)),
        GeneratedMessages.Request.Select(request => (Input)new Input.FinishUpgrade(request)),
        Gen.Bool.Select(fails => (Input)new Input.UpgradeTried(new(7), TimeSpan.FromSeconds(2), fails ? Some("it throws") : None)),
        Gen.OneOf(StateMachineLevel.Main, "locks").Select(name => (Input)new Input.StateMachineRequested(name)),
        Gen.Const((Input)new Input.LeaderWorkChanged(TimeSpan.FromSeconds(5))),
        Gen.Const((Input)new Input.ProbeStorage()),
        Gen.Const((Input)new Input.DamageChanged(new((LogPosition.Zero, "a problem"), None))),
        Gen.Long[0, TimeSpan.TicksPerMinute].Select(ticks => (Input)new Input.StorageMeasured(new(new(ticks), MonotonicTime.Never))),
        Gen.Select(GeneratedMessages.Term, GeneratedMessages.Index, GeneratedMessages.Command.Array[0, 3], (term, index, commands) =>
            (Input)new Input.TimersDue(term, index, toSeq(commands).Map(command => new Proposal(command)).Strict())),
        Gen.Bool.Select(exists => (Input)new Input.AlarmChanged(AlarmKind.TimerStuck, exists ? "a problem" : None)),
        Gen.Enum<DiskSpace>().Select(space => (Input)new Input.DiskSpaceChanged(space)),
        Gen.Long.Select(bytes => (Input)new Input.StateSizesChanged(new(Seq1(new StateMachineSize("orders", bytes)), Limit: 100))),
        GeneratedMessages.Request.Select(request => (Input)new Input.AdmitCommands(request, TimeSpan.FromMinutes(1))),
        Gen.Select(Gen.Bool, Gen.Bool, (isStored, isAwaited) => (Input)new Input.SnapshotChunkEnded(isStored, isAwaited)),
        GeneratedMessages.Index.Select(index => (Input)new Input.Applied(index)),
        Gen.String[Gen.Char.AlphaNumeric, 0, 20].Select(problem => (Input)new Input.SnapshotFailed(problem)),
        GeneratedMessages.Results.Select(results => (Input)new Input.ResultsHeld(results)),
        GeneratedMessages.Results.Select(results => (Input)new Input.ResultsRead(new(2), results, results)),
        GeneratedMessages.Results.Select(results => (Input)new Input.StoredResultsRead(new(2), Build: 7, results)),
        Gen.Const((Input)new Input.ResultDiffers("a problem")),
        Gen.ULong.Select(index => (Input)new Input.ResultsDropped(new(index), "a problem")),
        Gen.ULong.Select(index => (Input)new Input.CommandFailed(new(index), "a problem")),
        Gen.ULong.Select(index => (Input)new Input.ApplyStopped(new(index), "a problem")),
        Snapshot.Select(snapshot => (Input)new Input.SnapshotTaken(snapshot)));

    /// <summary>Any input, with any time.</summary>
    public static readonly Gen<Input> Any = Gen.Select(Input, Gen.Long[0, long.MaxValue], (input, at) =>
        input with { At = new MonotonicTime(TimeSpan.FromTicks(at)) });

    /// <summary>Returns whether two inputs are equal. Snapshot chunks are compared by their bytes.</summary>
    public static bool AreEqual(Input first, Input second) =>
        first is Input.Receive(var firstSender, var firstMessage) && second is Input.Receive(var secondSender, var secondMessage)
            ? firstSender == secondSender && first.At == second.At && GeneratedMessages.AreEqual(firstMessage, secondMessage)
            : first == second;
}
