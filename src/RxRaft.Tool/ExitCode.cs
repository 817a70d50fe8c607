namespace RxRaft.Tool;

/// <summary>How a command has ended. Scripts rely on the numbers, which src/docs/reference/tool.md explains.</summary>
internal enum ExitCode
{
    Success = 0,
    Refused = 1,
    Usage = 2,
    Unavailable = 3,
    NotAllowed = 4,
    Damaged = 5,
    Unknown = 6,
    Degraded = 7,
    Interrupted = 130,
}

/// <summary>Ends a command with one line that says what was wrong, and what to do.</summary>
internal sealed class ToolException(ExitCode code, string message) : Exception(message)
{
    public ExitCode Code => code;

    /// <summary>The cause, if the cluster has rejected a request and named one that this version knows.</summary>
    public RejectionCause? Cause { get; init; }
}

/// <summary>Explains and chooses exit codes.</summary>
internal static class ExitCodes
{
    public const string Help = "Exit codes: 0 done, 1 refused, 2 wrong arguments, 3 no node or no leader, 4 not allowed,\n"
        + "5 damaged data, 6 outcome unknown, 7 a member needs attention, 130 interrupted.";

    /// <returns>Null for a bug, which should show its stack trace.</returns>
    public static ExitCode? Find(Exception failure) => failure switch
    {
        ToolException known => known.Code,
        OperationCanceledException => ExitCode.Interrupted,
        InvalidBackupException { IsIntact: true } => ExitCode.Refused,
        StorageCorruptionException or InvalidBackupException => ExitCode.Damaged,
        UnauthorizedAccessException or { InnerException: UnauthorizedAccessException } => ExitCode.NotAllowed,
        FileNotFoundException or DirectoryNotFoundException or ArgumentException => ExitCode.Usage,
        RecoveryRefusedException or StorageUnusableException or StorageFailureException or IOException => ExitCode.Refused,
        _ => null,
    };
}
