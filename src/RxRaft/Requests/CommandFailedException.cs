namespace RxRaft;

/// <summary>The state machine threw an exception for a command, at every node. The state is unchanged, and the cluster continues.</summary>
/// <param name="exceptionType">The full name of that exception's type.</param>
/// <param name="message">Its message.</param>
/// <param name="innerException">The exception itself; null at a remote client, or if a retry got the stored outcome.</param>
public sealed class CommandFailedException(string exceptionType, string message, Exception? innerException)
    : RaftException(message, innerException)
{
    /// <summary>The full name of the type of the exception that the state machine threw.</summary>
    public string ExceptionType { get; } = exceptionType;

    /// <summary>True, because the state is unchanged. A retry with the same idempotency key gets the same failure.</summary>
    public override bool IsRetrySafe => true;
}
