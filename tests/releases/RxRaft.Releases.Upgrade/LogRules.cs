using System.Text.RegularExpressions;

namespace RxRaft.Releases.Upgrade;

/// <summary>Decides which lines of a log fail the check.</summary>
internal static class LogRules
{
    private static readonly Regex Problem = new(
        @" (fail|crit): |Unhandled exception| Rejected: Connection| ConnectFailed: .* failed, | UnknownMessageSkipped: |[Mm]alformed");

    /// <summary>What a stopped node or a busy computer causes within one release, too.</summary>
    private static readonly Regex Expected = new(
        "Alarm (MemberUnreachable|TimeoutsTooShort|StateMachineStalled|WritesStalled|PartitionsUnserved|JobOverdue):"
        + "|(rejected|failed), (TimedOut|NodeStarting):"
        + "|rejected, NotRaft: The connection ended during the handshake");

    /// <summary>A cluster that was restored under another name pauses its outbox.</summary>
    private static readonly Regex ExpectedInClone = new("Alarm OutboxPaused:");

    public static bool IsUnexpected(string line, bool isClone) =>
        Problem.IsMatch(line) && !Expected.IsMatch(line) && !(isClone && ExpectedInClone.IsMatch(line));
}
