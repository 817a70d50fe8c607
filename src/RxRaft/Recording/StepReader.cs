using System.Buffers;
using System.IO;
using Google.Protobuf;
using Journals = RxRaft.Proto.Journals;
using Kind = RxRaft.Proto.Journals.Step.Types.Kind;

namespace RxRaft.Recording;

/// <summary>Reads inputs from the records of a journal.</summary>
/// <param name="maxItems">The most entries or requests in one record; at most <see cref="MaxItemsPerRecord"/>.</param>
internal sealed class StepReader(int maxItems)
{
    public const int MaxItemsPerRecord = 1 << 24;           // a few bytes can contain a count that would need much memory

    private readonly MessageReader messageReader = new(maxItems * MessageWriter.MinEntrySize);

    /// <summary>Reads one input.</summary>
    /// <exception cref="InvalidFrameException">The record contradicts itself, or its kind is unknown.</exception>
    /// <exception cref="InvalidProtocolBufferException">The bytes are not valid protobuf.</exception>
    /// <exception cref="InvalidDataException">A value cannot be decoded.</exception>
    public Input Read(Journals.Step step, ReadOnlyMemory<byte> attachment)
    {
        Input input = step.Kind switch
        {
            Kind.Tick => new Input.Tick(),
            Kind.Receive => new Input.Receive(new(step.NodeId), ReadMessage(attachment)),
            Kind.Persisted => new Input.Persisted(
                new(step.Term), step.HasNodeId ? Some(new NodeId(step.NodeId)) : None,
                new(new(step.IndexTerm), new(step.Index))),
            Kind.Propose => new Input.Propose(ReadProposals(step.Proposals ?? new(), attachment)),
            Kind.Read => new Input.Read(ReadRequests(step)),
            Kind.Bootstrap => new Input.Bootstrap(ReadSingleRequest(step)),
            Kind.TrustStorage => new Input.TrustStorage(ReadSingleRequest(step)),
            Kind.EndPause => new Input.EndPause(ReadSingleRequest(step), TreeCodec.Read<ClusterPauses>(step.Value ?? new())),
            Kind.FinishUpgrade => new Input.FinishUpgrade(ReadSingleRequest(step)),
            Kind.UpgradeTried => ReadUpgradeDryRun(step),
            Kind.StateMachineRequested => new Input.StateMachineRequested(TreeCodec.Read<string>(step.Value ?? new())),
            Kind.TakeSnapshot => new Input.TakeSnapshot(ReadSingleRequest(step)),
            Kind.BeginShutdown => new Input.BeginShutdown(ReadSingleRequest(step)),
            Kind.ChangeMembership => new Input.ChangeMembership(
                ReadSingleRequest(step), TreeCodec.Read<MembershipChange>(step.Value ?? new())),
            Kind.TransferLeadership => new Input.TransferLeadership(ReadSingleRequest(step), new(step.NodeId)),
            Kind.LeaderWorkChanged => new Input.LeaderWorkChanged(TreeCodec.Read<TimeSpan>(step.Value ?? new())),
            Kind.DigestComputed => ReadDigest(step),
            Kind.ReplayDigestComputed => new Input.ReplayDigestComputed(TreeCodec.Read<StateDigest>(step.Value ?? new())),
            Kind.StateMachineMeasured => new Input.StateMachineMeasured(TreeCodec.Read<ApplyStatus>(step.Value ?? new())),
            Kind.StorageMeasured => new Input.StorageMeasured(TreeCodec.Read<StorageStatus>(step.Value ?? new())),
            Kind.ProbeStorage => new Input.ProbeStorage(),
            Kind.ObserverFailed => ReadObserverFailure(step),
            Kind.WallClockChanged => new Input.WallClockChanged(TreeCodec.Read<TimeSpan>(step.Value ?? new())),
            Kind.TimersDue => new Input.TimersDue(new(step.Term), new(step.Index), ReadProposals(step.Proposals ?? new(), attachment)),
            Kind.AlarmChanged => ReadAlarmChange(step),
            Kind.ConnectionRefused => new Input.ConnectionRefused(new(step.NodeId)),
            Kind.LinkBusy => new Input.LinkBusy(new(step.NodeId)),
            Kind.ForeignPeerFound => new Input.ForeignPeerFound(new(step.NodeId)),
            Kind.DamageChanged => new Input.DamageChanged(TreeCodec.Read<DamagedFiles>(step.Value ?? new())),
            Kind.ReachabilityChanged => new Input.ReachabilityChanged(TreeCodec.Read<NodeIds>(step.Value ?? new())),
            Kind.DiskSpaceChanged => new Input.DiskSpaceChanged(TreeCodec.Read<DiskSpace>(step.Value ?? new())),
            Kind.StateSizesChanged => new Input.StateSizesChanged(TreeCodec.Read<StateSizes>(step.Value ?? new())),
            Kind.AdmitCommands => new Input.AdmitCommands(ReadSingleRequest(step), TreeCodec.Read<TimeSpan>(step.Value ?? new())),
            Kind.SnapshotChunkEnded => ReadChunkResult(step),
            Kind.Applied => new Input.Applied(new(step.Index)),
            Kind.SnapshotTaken => new Input.SnapshotTaken(TreeCodec.Read<Snapshot>(step.Value ?? new())),
            Kind.ResultsDropped => new Input.ResultsDropped(new(step.Index), TreeCodec.Read<string>(step.Value ?? new())),
            Kind.CommandFailed => new Input.CommandFailed(new(step.Index), TreeCodec.Read<string>(step.Value ?? new())),
            Kind.ApplyStopped => new Input.ApplyStopped(new(step.Index), TreeCodec.Read<string>(step.Value ?? new())),
            Kind.SnapshotFailed => new Input.SnapshotFailed(TreeCodec.Read<string>(step.Value ?? new())),
            _ => throw new InvalidFrameException(
                $"an input of kind {(int)step.Kind}; the highest known kind is {(int)Enum.GetValues<Kind>()[^1]}"),
        };
        return input with { At = new(TimeSpan.FromTicks(step.Time)), ClockOffset = TimeSpan.FromTicks(step.ClockOffset) };
    }

    /// <summary>Reads log entries, of which the first one follows the given index.</summary>
    /// <exception cref="InvalidFrameException">The entries contradict themselves.</exception>
    public LogEntries ReadEntries(Proto.Payloads columns, LogIndex after, ReadOnlyMemory<byte> attachment)
    {
        var reader  = new PayloadReader(columns, new(attachment), maxItems, withTerms: true);
        var entries = reader.ReadEntries(after);
        reader.RequireFullyRead();
        return entries;
    }

    private RaftMessage ReadMessage(ReadOnlyMemory<byte> frame)
    {
        var bytes = new ReadOnlySequence<byte>(frame);
        return FrameHeader.TryReadFrame(ref bytes, int.MaxValue, out var header, out var message, out var attachment)
            && bytes.IsEmpty
            && messageReader.Read(header.Kind, message, attachment) is { } result
                ? result
                : throw new InvalidFrameException($"a message of {frame.Length} bytes that cannot be decoded");
    }

    private Seq<Proposal> ReadProposals(Proto.Payloads columns, ReadOnlyMemory<byte> attachment)
    {
        var reader    = new PayloadReader(columns, new(attachment), maxItems, withTerms: false);
        var proposals = new Proposal[reader.Count];
        var count     = 0;
        for (var run = 0; run < columns.RunKind.Count; run++)
            for (var remaining = columns.RunLength[run]; remaining > 0; remaining--)
                proposals[count++] = new(reader.ReadNext(columns.RunKind[run]));
        reader.RequireFullyRead();
        return proposals.AsSeq();
    }

    private static Input.SnapshotChunkEnded ReadChunkResult(Journals.Step step)
    {
        var (isStored, isAwaited) = TreeCodec.Read<(bool, bool)>(step.Value ?? new());
        return new(isStored, isAwaited);
    }

    private static Input.DigestComputed ReadDigest(Journals.Step step)
    {
        var (digest, (duration, isAboveLevel)) = TreeCodec.Read<(StateDigest, (TimeSpan, bool))>(step.Value ?? new());
        return new(digest) { Duration = duration, IsAboveLevel = isAboveLevel };
    }

    private static Input.UpgradeTried ReadUpgradeDryRun(Journals.Step step)
    {
        var (duration, problem) = TreeCodec.Read<(TimeSpan, Option<string>)>(step.Value ?? new());
        return new(new(step.Index), duration, problem);
    }

    private static Input.AlarmChanged ReadAlarmChange(Journals.Step step)
    {
        var (kind, message) = TreeCodec.Read<(AlarmKind, Option<string>)>(step.Value ?? new());
        return new(kind, message);
    }

    private static Input.ObserverFailed ReadObserverFailure(Journals.Step step)
    {
        var (observable, exception) = TreeCodec.Read<(string, string)>(step.Value ?? new());
        return new(observable, exception);
    }

    private RequestId ReadSingleRequest(Journals.Step step) =>
        step.RequestCount == 1
            ? ReadRequests(step)[0]
            : throw new InvalidFrameException($"{step.Kind} with {step.RequestCount} requests instead of 1");

    private Seq<RequestId> ReadRequests(Journals.Step step)
    {
        if (step.RequestCount > maxItems)
            throw new InvalidFrameException($"{step.RequestCount} requests; the maximum is {maxItems}");

        var (sessions, sequences) = (new DeltaReader(step.Sessions), new DeltaReader(step.Sequences));
        var requests = new RequestId[step.RequestCount];
        for (var i = 0; i < requests.Length; i++) requests[i] = new(new(sessions.Next()), sequences.Next());
        return requests.AsSeq();
    }
}
