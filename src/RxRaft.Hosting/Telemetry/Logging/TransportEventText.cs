namespace RxRaft.Hosting;

/// <summary>The text of a transport event for the log. It is formatted only if the message is written.</summary>
internal readonly record struct TransportEventText(TransportEvent Event)
{
    public override string ToString() => Event switch
    {
        TransportEvent.Connected e =>
            $"Connection {FormatDirection(e.Direction)} {e.Peer} at {e.RemoteEndPoint} established, version {e.ProtocolVersion}",
        TransportEvent.Disconnected e => $"Connection {FormatDirection(e.Direction)} {e.Peer} lost: {e.Detail}",
        TransportEvent.Rejected e =>
            $"Connection from {e.RemoteEndPoint}{FormatPeer(e.Peer)} rejected, {e.Reason}: {e.Detail}",
        TransportEvent.ConnectFailed e =>
            $"Connection to {e.Peer} at {e.RemoteEndPoint} failed{FormatReason(e.Reason)}: {e.Detail}",
        TransportEvent.MessagesDropped e => TextFormat.Invariant($"Messages to {e.Peer} are being dropped: {e.Count} so far"),
        TransportEvent.DroppingEnded e => TextFormat.Invariant(
            $"Messages to {e.Peer} get through again: {e.Count} were dropped in {e.Duration.TotalSeconds:0.0} s"),
        TransportEvent.UnknownMessageSkipped e => TextFormat.Invariant(
            $"Message from {e.Peer} skipped: this version does not support kind {e.MessageKind}"),
        TransportEvent.CertificatesRenewed e => $"This node now uses the certificate {e.Certificate} and trusts {e.Authorities}",
        TransportEvent.CertificateProblem e => $"{e.Detail}",
        TransportEvent.OperationFailed e => $"Failed to {e.Operation}: {e.Detail}",
        TransportEvent.EventsSuppressed e => TextFormat.Invariant($"Too many events, not logged: {e.Count}"),
    };

    private static string FormatDirection(ConnectionDirection direction) =>
        direction is ConnectionDirection.Outbound ? "to" : "from";

    private static string FormatPeer(Option<NodeId> peer) => peer.Match(id => $" as {id}", () => "");

    private static string FormatReason(Option<ConnectionRejectionReason> reason) =>
        reason.Match(value => $", {value}", () => "");
}
