namespace RxRaft;

/// <summary>How long walks of the whole state wait after a snapshot was restored, unless they are urgent.</summary>
/// <remarks>They would compete with the node's catch-up and, on a shared machine, with the next restart of a rollout.</remarks>
internal static class RestorePause
{
    private const int Factor = 10;

    public static TimeSpan After(TimeSpan restoreDuration) => Factor * restoreDuration;
}
