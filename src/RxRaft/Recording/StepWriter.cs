using Journals = RxRaft.Proto.Journals;
using Kind = RxRaft.Proto.Journals.Step.Types.Kind;

namespace RxRaft.Recording;

/// <summary>Writes inputs as records of a journal. Not thread-safe.</summary>
internal sealed class StepWriter
{
    private readonly MessageWriter messageWriter = new(int.MaxValue);
    private readonly Proto.Payloads columns = new();

    /// <summary>Appends the record of an input to a buffer.</summary>
    /// <param name="input">The input.</param>
    /// <param name="stateChecksum">The checksum of the state after the input; null if the input halted the node.</param>
    /// <param name="buffer">The buffer.</param>
    /// <param name="stateAfter">The state after the input, if it is to be saved.</param>
    /// <param name="cluster">The node and the simulated time, for a cluster journal.</param>
    public void Write(
        Input input, uint? stateChecksum, SendBuffer buffer, Journals.SavedState? stateAfter = null,
        (NodeId Node, TimeSpan Time) cluster = default)
    {
        var step = CreateStep(input);
        (step.Time, step.ClockOffset, step.StateAfter) = (input.At.SinceStart.Ticks, input.ClockOffset.Ticks, stateAfter);
        (step.ClusterNode, step.ClusterTime) = (cluster.Node.Value, cluster.Time.Ticks);
        if (stateChecksum is { } checksum) step.StateChecksum = checksum;
        var start = JournalRecordFormat.BeginRecord(JournalRecordType.Step, step, buffer);
        if (input is Input.Receive(_, var message)) messageWriter.TryWrite(message, buffer);
        else if (input is Input.Propose(var proposals)) PayloadWriter.AppendCommandBytes(proposals, buffer);
        else if (input is Input.TimersDue due) PayloadWriter.AppendCommandBytes(due.Commands, buffer);
        JournalRecordFormat.EndRecord(start, buffer);
    }

    private Journals.Step CreateStep(Input input) => input switch
    {
        Input.Tick => new() { Kind = Kind.Tick },
        Input.Receive(var from, _) => new() { Kind = Kind.Receive, NodeId = from.Value },
        Input.Persisted persisted => CreateStep(persisted),
        Input.Propose(var proposals) => new() { Kind = Kind.Propose, Proposals = EncodeProposals(proposals) },
        Input.Read(var requests) => CreateRequestStep(Kind.Read, requests),
        Input.Bootstrap(var request) => CreateRequestStep(Kind.Bootstrap, Seq1(request)),
        Input.TrustStorage(var request) => CreateRequestStep(Kind.TrustStorage, Seq1(request)),
        Input.EndPause(var request, var pause) => SetValue(CreateRequestStep(Kind.EndPause, Seq1(request)), TreeCodec.Write(pause)),
        Input.FinishUpgrade(var request) => CreateRequestStep(Kind.FinishUpgrade, Seq1(request)),
        Input.UpgradeTried(var index, var duration, var problem) =>
            SetValue(new() { Kind = Kind.UpgradeTried, Index = index.Value }, TreeCodec.Write((duration, problem))),
        Input.StateMachineRequested(var name) => SetValue(new() { Kind = Kind.StateMachineRequested }, TreeCodec.Write(name)),
        Input.TakeSnapshot(var request) => CreateRequestStep(Kind.TakeSnapshot, Seq1(request)),
        Input.BeginShutdown(var request) => CreateRequestStep(Kind.BeginShutdown, Seq1(request)),
        Input.ChangeMembership(var request, var change) => SetValue(
            CreateRequestStep(Kind.ChangeMembership, Seq1(request)), TreeCodec.Write(change)),
        Input.TransferLeadership(var request, var target) => SetNode(
            CreateRequestStep(Kind.TransferLeadership, Seq1(request)), target),
        Input.LeaderWorkChanged(var timeout) => SetValue(new() { Kind = Kind.LeaderWorkChanged }, TreeCodec.Write(timeout)),
        Input.DigestComputed(var digest) { Duration: var duration, IsAboveLevel: var isAboveLevel } =>
            SetValue(new() { Kind = Kind.DigestComputed }, TreeCodec.Write((digest, (duration, isAboveLevel)))),
        Input.ReplayDigestComputed(var digest) => SetValue(new() { Kind = Kind.ReplayDigestComputed }, TreeCodec.Write(digest)),
        Input.StateMachineMeasured(var status) => SetValue(new() { Kind = Kind.StateMachineMeasured }, TreeCodec.Write(status)),
        Input.ObserverFailed(var observable, var exception) =>
            SetValue(new() { Kind = Kind.ObserverFailed }, TreeCodec.Write((observable, exception))),
        Input.WallClockChanged(var start) => SetValue(new() { Kind = Kind.WallClockChanged }, TreeCodec.Write(start)),
        Input.StorageMeasured(var status) => SetValue(new() { Kind = Kind.StorageMeasured }, TreeCodec.Write(status)),
        Input.DamageChanged(var damage) => SetValue(new() { Kind = Kind.DamageChanged }, TreeCodec.Write(damage)),
        Input.ProbeStorage => new() { Kind = Kind.ProbeStorage },
        Input.TimersDue(var term, var index, var commands) =>
            new() { Kind = Kind.TimersDue, Term = term.Value, Index = index.Value, Proposals = EncodeProposals(commands) },
        Input.AlarmChanged(var kind, var message) => SetValue(new() { Kind = Kind.AlarmChanged }, TreeCodec.Write((kind, message))),
        Input.ConnectionRefused(var peer) => new() { Kind = Kind.ConnectionRefused, NodeId = peer.Value },
        Input.LinkBusy(var peer) => new() { Kind = Kind.LinkBusy, NodeId = peer.Value },
        Input.ForeignPeerFound(var peer) => new() { Kind = Kind.ForeignPeerFound, NodeId = peer.Value },
        Input.ReachabilityChanged(var unreachable) => SetValue(new() { Kind = Kind.ReachabilityChanged }, TreeCodec.Write(unreachable)),
        Input.DiskSpaceChanged(var space) => SetValue(new() { Kind = Kind.DiskSpaceChanged }, TreeCodec.Write(space)),
        Input.StateSizesChanged(var sizes) => SetValue(new() { Kind = Kind.StateSizesChanged }, TreeCodec.Write(sizes)),
        Input.AdmitCommands(var request, var duration) =>
            SetValue(CreateRequestStep(Kind.AdmitCommands, Seq1(request)), TreeCodec.Write(duration)),
        Input.SnapshotChunkEnded(var isStored, var isAwaited) =>
            SetValue(new() { Kind = Kind.SnapshotChunkEnded }, TreeCodec.Write((isStored, isAwaited))),
        Input.Applied(var index) => new() { Kind = Kind.Applied, Index = index.Value },
        Input.SnapshotTaken(var snapshot) => SetValue(new() { Kind = Kind.SnapshotTaken }, TreeCodec.Write(snapshot)),
        Input.ResultsDropped(var index, var problem) =>
            SetValue(new() { Kind = Kind.ResultsDropped, Index = index.Value }, TreeCodec.Write(problem)),
        Input.CommandFailed(var index, var problem) =>
            SetValue(new() { Kind = Kind.CommandFailed, Index = index.Value }, TreeCodec.Write(problem)),
        Input.ApplyStopped(var index, var problem) =>
            SetValue(new() { Kind = Kind.ApplyStopped, Index = index.Value }, TreeCodec.Write(problem)),
        Input.SnapshotFailed(var problem) => SetValue(new() { Kind = Kind.SnapshotFailed }, TreeCodec.Write(problem)),
        _ => throw Unreachable.Case(input),
    };

    private static Journals.Step CreateStep(Input.Persisted persisted)
    {
        var step = new Journals.Step
        {
            Kind      = Kind.Persisted,
            Term      = persisted.CurrentTerm.Value,
            Index     = persisted.LastLog.Index.Value,
            IndexTerm = persisted.LastLog.Term.Value,
        };
        return persisted.VotedFor.Case is NodeId vote ? SetNode(step, vote) : step;
    }

    private static Journals.Step CreateRequestStep(Kind kind, Seq<RequestId> requests)
    {
        var step      = new Journals.Step { Kind = kind, RequestCount = (uint)requests.Count };
        var sessions  = new DeltaWriter(step.Sessions);
        var sequences = new DeltaWriter(step.Sequences);
        for (var i = 0; i < requests.Count; i++)
        {
            sessions.Add(requests[i].Session.Value);
            sequences.Add(requests[i].Sequence);
        }

        return step;
    }

    private static Journals.Step SetValue(Journals.Step step, Journals.Tree value)
    {
        step.Value = value;
        return step;
    }

    private static Journals.Step SetNode(Journals.Step step, NodeId node)
    {
        step.NodeId = node.Value;
        return step;
    }

    private Proto.Payloads EncodeProposals(Seq<Proposal> proposals)
    {
        PayloadWriter.WritePayloads(columns, proposals);
        return columns;
    }
}
