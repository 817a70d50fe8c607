namespace RxRaft.Transport;

/// <summary>One side rejected the connection.</summary>
/// <param name="reason">The reason under which the connection is counted.</param>
/// <param name="message">The cause, with the invalid values.</param>
/// <param name="innerException">The underlying error, if there is one.</param>
internal sealed class ConnectionRejectedException(
    ConnectionRejectionReason reason, string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>The reason under which the connection is counted.</summary>
    public ConnectionRejectionReason Reason => reason;
}
