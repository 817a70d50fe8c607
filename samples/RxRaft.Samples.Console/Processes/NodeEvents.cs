using System.Net;
using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>Describes the events of a real node: those of its transport and storage, and the results of commands.</summary>
internal static class NodeEvents
{
    /// <summary>
    /// The topic of <see cref="LeaderChanged"/>. Live views omit these lines, because other events contain the same.
    /// </summary>
    public const string LeaderTopic = "leader";

    public static EventLine Create(TimeSpan at, NodeId self, TransportEvent transportEvent)
    {
        return transportEvent switch
        {
            TransportEvent.Connected { Direction: ConnectionDirection.Outbound } e =>
                CreateLine($"Connected to {e.Peer} at {e.RemoteEndPoint}", Severity.Information),
            TransportEvent.Connected e => CreateLine($"{e.Peer} connected from {e.RemoteEndPoint}", Severity.Information),
            TransportEvent.Disconnected e =>
                CreateLine($"Connection {FormatDirection(e.Direction)} {e.Peer} lost: {e.Detail}", Severity.Failure),
            TransportEvent.Rejected e => CreateLine(
                $"Connection from {FormatRemote(e)} rejected: {e.Detail}", Severity.Failure, $"rejected {e.Reason}"),
            TransportEvent.ConnectFailed e => CreateLine(
                $"Cannot connect to {e.Peer} at {Address.Format(e.RemoteEndPoint)}: {e.Detail}", Severity.Warning,
                $"connect {e.Peer}"),
            TransportEvent.MessagesDropped e =>
                CreateLine(Invariant($"Messages to {e.Peer} are being dropped: {e.Count} so far"), Severity.Warning),
            TransportEvent.DroppingEnded e => CreateLine(
                Invariant($"Messages to {e.Peer} get through again: {e.Count} were dropped in {e.Duration.TotalSeconds:0.0} s"),
                Severity.Information),
            TransportEvent.UnknownMessageSkipped e =>
                CreateLine(Invariant($"Message from {e.Peer} skipped: unknown kind {e.MessageKind}"), Severity.Failure),
            TransportEvent.OperationFailed e =>
                CreateLine($"Transport: {e.Operation} failed: {e.Detail}", Severity.Failure, "failed"),
            TransportEvent.EventsSuppressed e =>
                CreateLine(Invariant($"Transport: {e.Count} more events not shown"), Severity.Warning, "suppressed"),
            _ => throw new InvalidOperationException($"Unknown event: {transportEvent}"),
        };

        EventLine CreateLine(string text, Severity severity, string? topic = null) =>
            new(at, self, ToSingleLine(text), severity, Optional(topic));
    }

    /// <summary>Describes the address of a node, and what its storage contained at the start.</summary>
    public static Seq<EventLine> Started(
        TimeSpan at, NodeId self, EndPoint address, string data, StorageRecoveryReport recovery, NodeState state)
    {
        var content = recovery.IsNew
            ? "new"
            : Invariant($"recovered {state.CurrentTerm}, {state.LastLog.Index.Value} entries");
        var tornTail = recovery.TornTail.Map(tail => new EventLine(
            at, self, Invariant($"Incomplete last write removed, left by a crash: {tail.File}, from byte {tail.Offset}"),
            Severity.Warning));

        return Seq1(new EventLine(at, self, $"Listening on {address}, data in {data}: {content}", Severity.Information))
            .Concat(tornTail.ToSeq()).Strict();
    }

    public static EventLine LeaderChanged(TimeSpan at, NodeId self, Leadership leadership) => leadership.Leader.Match(
        leader => new EventLine(at, self, $"{leader} is leader of {leadership.Term}", Severity.Success, LeaderTopic),
        () => new EventLine(at, self, $"{leadership.Term} has no leader yet", Severity.Warning, LeaderTopic));

    public static EventLine CommandCompleted(TimeSpan at, NodeId self, NodeCommand command, string result) =>
        new(at, self, $"=> {command}: {ToSingleLine(result)}", Severity.Information, command.GetType().Name);

    /// <summary>Returns the message of an exception in one line, without the name of a method's parameter.</summary>
    public static string GetMessage(Exception exception) => ToSingleLine(exception.Message.Split(" (Parameter")[0]);

    public static string ToSingleLine(string text) => text.ReplaceLineEndings(" ").Trim();

    private static string FormatDirection(ConnectionDirection direction) =>
        direction == ConnectionDirection.Outbound ? "to" : "from";

    private static string FormatRemote(TransportEvent.Rejected rejected) =>
        rejected.Peer.Match(peer => $"{peer} at {rejected.RemoteEndPoint}", () => $"{rejected.RemoteEndPoint}");
}
