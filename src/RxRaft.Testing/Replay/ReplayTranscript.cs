using System.Globalization;

namespace RxRaft.Testing;

/// <summary>
/// Describes the replay of a journal as lines of text, in the format of <see cref="Transcript"/> with the number of each step.
/// </summary>
/// <remarks>Times are those of the node's own clock, from its start.</remarks>
internal static class ReplayTranscript
{
    /// <summary>Returns the lines of one event. For a step: its input, its reasons, and the messages that it sends.</summary>
    public static Seq<string> GetLines(ReplayEvent replayEvent) => replayEvent switch
    {
        ReplayEvent.StateLoaded e => Seq1(FormatLine(e, e.State.Now, DescribeStart(e))),
        ReplayEvent.Stepped e => Describe(e).Map(text => FormatLine(e, e.Input.At, text)).Strict(),
        ReplayEvent.Halted e => Seq(
            FormatLine(e, e.Input.At, Describe(e.StateBefore.Self, e.Input)),
            FormatLine(e, e.Input.At, $"{e.StateBefore.Self}  halted: {e.Cause.Message}")),
        ReplayEvent.Diverged e => Seq1($"{e.Number,8}  DIFFERS, byte {e.Offset} of {e.File}: {e.Description}"),
        ReplayEvent.Stopped e => Seq1(FormatLine(e, e.State.Now, $"{e.State.Self}  stopped in the recorded state")),
        ReplayEvent.Torn e => Seq1(
            TextFormat.Invariant($"{e.Number,8}  torn: the last {e.DiscardedBytes} bytes of {e.File} are incomplete and ignored")),
    };

    /// <summary>
    /// Describes an input of a node in one line, such as <c>S2 -> S1  PreVote T0 R1, last log entry T0#0</c>.
    /// </summary>
    public static string Describe(NodeId self, Input input) => input switch
    {
        Input.Tick => $"{self}  tick",
        Input.Receive(var from, var message) => $"{from} -> {self}  {Transcript.Describe(message)}",
        Input.Persisted e => $"{self}  durable: {e.CurrentTerm}, vote {TextFormat.Node(e.VotedFor)}, log through {e.LastLog}",
        Input.Propose(var proposals) =>
            $"{self}  clients propose {string.Join(' ', proposals.Map(proposal => proposal.Request))}",
        Input.Read(var requests) => $"{self}  clients read {string.Join(' ', requests)}",
        Input.ChangeMembership(var request, var change) => $"{self}  {request} requests a membership change: {Describe(change)}",
        Input.Bootstrap(var request) => $"{self}  {request} requests a bootstrap",
        Input.TrustStorage(var request) => $"{self}  {request} requests trust in the storage",
        Input.Erase(var request) => $"{self}  {request} requests an erasure",
        Input.FinishUpgrade(var request) => $"{self}  {request} requests the end of the upgrade",
        Input.UpgradeTried dryRun =>
            $"{self}  the dry run of the upgrade at {dryRun.Index} {(dryRun.Problem.IsSome ? "fails" : "succeeds")}",
        Input.StateMachineRequested(var name) => $"{self}  needs {StateMachineLevel.Describe(name)}",
        Input.EndPause(var request, var pause) => $"{self}  {request} requests the end of the pause {pause}",
        Input.TakeSnapshot(var request) => $"{self}  {request} requests a snapshot",
        Input.LeaderWorkChanged(var timeout) => $"{self}  the leader's work {(timeout > TimeSpan.Zero ? "begins" : "has ended")}",
        Input.BeginShutdown(var request) => $"{self}  {request} begins the shutdown",
        Input.TransferLeadership(var request, var target) => $"{self}  {request} requests a leadership transfer to {target}",
        Input.DigestComputed(var digest) => $"{self}  the state has the digest {digest}",
        Input.ReplayDigestComputed(var digest) => $"{self}  the digest at {digest.LastApplied.Index} is ready for the next start",
        Input.StateMachineMeasured(var status) => $"{self}  load of the state machine: {status.Load}",
        Input.WallClockChanged => $"{self}  the wall clock was set",
        Input.StorageMeasured(var status) => $"{self}  the storage is {(status.IsSlow ? "slow" : "fast")}",
        Input.DamageChanged(var damage) => $"{self}  the files are {(damage == DamagedFiles.Intact ? "intact" : "damaged")}",
        Input.ProbeStorage => $"{self}  the storage is to be measured",
        Input.TimersDue { Commands.IsEmpty: true } => $"{self}  a timer waits",
        Input.TimersDue due => TextFormat.Invariant($"{self}  {due.Commands.Count} timers are due"),
        Input.AlarmChanged(var kind, var message) => $"{self}  the problem {kind} {(message.IsSome ? "exists" : "has ended")}",
        Input.ObserverFailed(var observable, _) => $"{self}  an observer of {observable} failed",
        Input.ConnectionRefused(var peer) => $"{self}  {peer} refused a connection",
        Input.LinkBusy(var peer) => $"{self}  a long message is on the link with {peer}",
        Input.ForeignPeerFound(var peer) => $"{self}  {peer} belongs to another cluster",
        Input.ReachabilityChanged(var unreachable) => $"{self}  unreachable members: {TextFormat.Nodes(unreachable)}",
        Input.DiskSpaceChanged(var space) => $"{self}  disk space: {space}",
        Input.StateSizesChanged(var sizes) => $"{self}  size of the state: {TextFormat.Bytes(sizes.Total)}",
        Input.AdmitCommands(var request, var duration) => $"{self}  {request} admits all commands for {duration}",
        Input.SnapshotChunkEnded result => $"{self}  the leader's snapshot {(result.IsStored ? "is stored" : "does not fit")}",
        Input.Applied(var index) => $"{self}  applied through {index}",
        Input.SnapshotFailed(var problem) => $"{self}  snapshot failed: {problem}",
        Input.ApplyStopped stopped => $"{self}  stopped applying after {stopped.LastApplied}",
        Input.CommandFailed failed => $"{self}  command at {failed.Index} failed",
        Input.ResultsHeld(var results) => $"{self}  holds the results up to {results[^1].Index} for a quorum",
        Input.ResultsRead read => $"{self}  has the results up to {read.Own[^1].Index} for {read.Peer}",
        Input.StoredResultsRead read => $"{self}  has stored results up to {read.Results[^1].Index} for {read.Peer}",
        Input.ResultDiffers => $"{self}  has replayed a command with another result",
        Input.ResultsDropped dropped => $"{self}  dropped results of the snapshot at {dropped.Index}",
        Input.SnapshotTaken(var snapshot) =>
            TextFormat.Invariant($"{self}  snapshot through {snapshot.LastIncluded} is durable, {snapshot.Size} bytes"),
    };

    private static string FormatAddress(string? address) => address is null ? "" : $" at {address}";

    private static string Describe(MembershipChange change) => change switch
    {
        MembershipChange.Add add => $"add {add.Node}{FormatAddress(add.Address)}",
        MembershipChange.AddLearner add => $"add {add.Node}{FormatAddress(add.Address)} as a learner",
        MembershipChange.Remove remove => $"remove {remove.Node}",
        MembershipChange.Replace replace =>
            $"new voters {TextFormat.Nodes(replace.Voters)}, new learners {TextFormat.Nodes(replace.Learners)}",
    };

    private static Seq<string> Describe(ReplayEvent.Stepped stepped)
    {
        var self = stepped.StateBefore.Self;
        var sent = stepped.Transition.Effects.Choose(effect => effect is Effect.Send(var to, var message)
            ? Some($"{self} -> {to}  {Transcript.Describe(message)}")
            : None);
        return (Describe(self, stepped.Input).Cons(stepped.Transition.Reasons.Map(reason => $"{self}  {reason}")) + sent).Strict();
    }

    private static string DescribeStart(ReplayEvent.StateLoaded loaded)
    {
        var state   = loaded.State;
        var started = new Reason.Started(state.Self, state.CurrentTerm, state.VotedFor, state.LastLog);
        var text    = loaded.IsNodeStart ? $"{started}"
            : loaded.MissingSteps > 0
                ? TextFormat.Invariant($"{loaded.MissingSteps} steps are in a missing file; continues as {Describe(state)}")
            : loaded.DroppedSteps > 0
                ? TextFormat.Invariant($"{loaded.DroppedSteps} steps were not recorded; continues as {Describe(state)}")
            : $"begins as {Describe(state)}";
        return $"{state.Self}  {text}, recorded by RxRaft {loaded.LibraryVersion} on "
            + loaded.WrittenAt.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);
    }

    private static string Describe(NodeState state) =>
        $"a {state.Role.Name} in {state.CurrentTerm}, last log entry {state.LastLog}";

    private static string FormatLine(ReplayEvent replayEvent, MonotonicTime at, string text) =>
        TextFormat.Invariant($"{replayEvent.Number,8}{Transcript.FormatTime(at.SinceStart),14}  {text}");
}
