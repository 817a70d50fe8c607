namespace RxRaft.Transport;

/// <summary>The current size of the send queue of one peer, including the messages that are being written.</summary>
/// <param name="Messages">Number of messages.</param>
/// <param name="Bytes">
/// Size of their frames, limited by <see cref="TcpConnectionOptions.MaxQueuedBytes"/>. A message that waits for a
/// connection is not encoded yet and counts 0.
/// </param>
[Experimental("RXRAFT001")]
public readonly record struct SendQueueSize(int Messages, long Bytes);
