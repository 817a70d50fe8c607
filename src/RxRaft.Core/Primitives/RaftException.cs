namespace RxRaft;

/// <summary>The base of RxRaft's own exceptions. <see cref="IsRetrySafe"/> says whether the call may be repeated.</summary>
/// <remarks>
/// A wrong argument, a cancellation and a stopped node or client are reported with the usual exceptions of .NET. After the last two, a
/// change may have been made.
/// </remarks>
public abstract class RaftException : Exception
{
    /// <summary>Sets the message, which says what was wrong and what to do.</summary>
    protected RaftException(string message, Exception? innerException = null) : base(message, innerException) { }

    /// <summary>Whether a second call cannot make the change twice, because this one has not made it and never will.</summary>
    /// <remarks>A safe retry may fail in the same way, so limit the number of retries. False for failures outside a request.</remarks>
    public virtual bool IsRetrySafe => false;
}
