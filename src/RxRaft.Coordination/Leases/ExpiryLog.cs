using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.Logging;

namespace RxRaft.Coordination;

/// <summary>Lets the leader say which owners have crashed, since they cannot do so themselves.</summary>
/// <remarks>It shares its category and its ids with <see cref="LogMessages"/>.</remarks>
internal static partial class ExpiryLog
{
    private const int MaxNames = 5;

    /// <summary>Writes one message for all leases that have expired since a state. Never fails.</summary>
    /// <returns>The number of those that have held something.</returns>
    public static int Write<TState>(ILogger logger, string name, LeaseStateMachine<TState> machine, TState before, List<LeaseId> expired)
    {
        try
        {
            var owners = expired.Select(Describe).OfType<string>().ToList();
            if (owners.Count > 0) logger.OwnersExpired(failure: null, name, Join(owners));
            return owners.Count;
        }
        catch (Exception failure)
        {
            logger.OwnersExpired(failure, name, "unknown");
            return expired.Count;
        }

        // A process that has stopped cleanly also leaves its lease to expire, but holds nothing.
        string? Describe(LeaseId lease)
        {
            var entry = machine.GetLeases(before).Entries[lease];
            var claims = entry.Claims.Select(claim => lease with { Number = claim.Number });
            var resources = machine.DescribeResources(before, lease, claims).Select(ForeignNames.Clean).ToList();
            return resources.Count == 0 ? null : $"{entry.Process} ({Join(resources)})";
        }
    }

    /// <summary>Returns the leases that have ended by the silence of their holders. One that has a new lease is alive.</summary>
    public static List<LeaseId> FindExpired(LeaseTable before, LeaseTable after)
    {
        var ended = before.Entries
            .Where(lease => lease.Value is { HasDeadline: true, IsRevoked: false } && !after.Entries.ContainsKey(lease.Key))
            .Select(lease => lease.Key)
            .ToList();
        return ended.Count == 0 ? ended : [.. ended.ExceptBy(after.Entries.Keys.Select(lease => lease.Holder), lease => lease.Holder)];
    }

    private static string Join(List<string> names)
    {
        var first = string.Join(", ", names.Take(MaxNames));
        return names.Count <= MaxNames ? first : TextFormat.Invariant($"{first} and {names.Count - MaxNames} more");
    }

    [LoggerMessage(97, LogLevel.Warning,
        "In the state machine '{StateMachine}', the leases of these owners have expired, "
        + "because they have crashed, are hanging or are unreachable: {Owners}")]
    private static partial void OwnersExpired(this ILogger logger, Exception? failure, string stateMachine, string owners);
}
