using System.Collections.Generic;

namespace RxRaft.Transport;

/// <summary>Totals of a transport since it was started.</summary>
/// <param name="FramesSent">Messages that were passed to the operating system.</param>
/// <param name="BytesSent">Size of these messages, before encryption.</param>
/// <param name="FramesReceived">Messages that arrived.</param>
/// <param name="BytesReceived">Size of all complete frames that arrived, after decryption.</param>
/// <param name="MessagesDropped">
/// Messages that were not sent: the receiver was unknown or not connected, a limit was exceeded, or the connection was
/// lost.
/// </param>
/// <param name="MessagesSkipped">Messages that arrived and that this version does not know.</param>
/// <param name="ConnectionsEstablished">Successful connections, outbound and inbound.</param>
/// <param name="FailedConnectionAttempts">Failed attempts to connect to another node.</param>
/// <param name="RejectedConnections">Inbound connections that were rejected or closed because of an error, by reason.</param>
[Experimental("RXRAFT001")]
public sealed record TransportCounters(
    long FramesSent, long BytesSent, long FramesReceived, long BytesReceived, long MessagesDropped, long MessagesSkipped,
    long ConnectionsEstablished, long FailedConnectionAttempts, IReadOnlyDictionary<ConnectionRejectionReason, long> RejectedConnections);
