namespace RxRaft.Protocol;

/// <summary>Recognizes exceptions that depend on the machine or the installation. They must not become replicated results.</summary>
internal static class LocalFailures
{
    /// <summary>Whether another node may apply the same command without this exception, or without one that it wraps.</summary>
    public static bool IsLocal(Exception failure) =>
        failure is OutOfMemoryException or InsufficientExecutionStackException or System.Text.RegularExpressions.RegexMatchTimeoutException
            or TypeLoadException or TypeInitializationException or MissingMemberException or BadImageFormatException
            or PlatformNotSupportedException or StateMachineDefectException
        || IsMissingAssembly(failure)
        || (failure is AggregateException aggregate
            ? aggregate.InnerExceptions.Exists(IsLocal)
            : failure.InnerException is { } inner && IsLocal(inner));

    // By name, because System.IO is banned here. A state machine may also throw FileNotFoundException for a file in its own state.
    public static bool IsMissingAssembly(Exception failure) => failure.GetType().Name is "FileLoadException" or "FileNotFoundException"
        && failure.Message.StartsWith("Could not load file or assembly", StringComparison.Ordinal);
}
