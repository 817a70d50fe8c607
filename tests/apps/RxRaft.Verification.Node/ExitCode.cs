namespace RxRaft.Verification;

/// <summary>Exit codes of all subcommands.</summary>
internal static class ExitCode
{
    /// <summary>Nothing is wrong.</summary>
    public const int Success = 0;

    /// <summary>A violation or failure was found.</summary>
    public const int Failure = 1;

    /// <summary>The command line is invalid.</summary>
    public const int InvalidArguments = 2;
}
