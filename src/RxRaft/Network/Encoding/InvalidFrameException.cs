namespace RxRaft.Transport;

/// <summary>Received bytes that no version of the protocol sends. The connection is closed.</summary>
/// <param name="reason">The reason under which the connection is counted.</param>
/// <param name="message">What is invalid, with the values.</param>
/// <param name="innerException">The underlying error, if there is one.</param>
internal sealed class InvalidFrameException(
    ConnectionRejectionReason reason, string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Reports a malformed or inconsistent message.</summary>
    public InvalidFrameException(string message) : this(ConnectionRejectionReason.Malformed, message) { }

    /// <summary>The reason under which the connection is counted.</summary>
    public ConnectionRejectionReason Reason => reason;
}
