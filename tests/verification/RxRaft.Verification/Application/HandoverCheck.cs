using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>Holds the workers to the table in their guide whenever a fault comes alone: its effect and its time are known then.</summary>
internal sealed class HandoverCheck(Shop shop, Indexers indexers)
{
    /// <summary>After this time, no lease and no backoff is left of an earlier fault.</summary>
    private static readonly TimeSpan CalmTime = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(1 + Store.MaxStopSeconds);
    private static readonly TimeSpan DeathLimit = TimeSpan.FromSeconds(12), JoinLimit = TimeSpan.FromSeconds(5);

    /// <summary>The group just before the current fault; null if it was not balanced.</summary>
    private (int Starts, Dictionary<SwarmProcess, int> Shares)? before;

    public string Problem { get; private set; } = "";

    /// <remarks>Partitions whose work has failed may be away from their homes, although the shares are equal.</remarks>
    private bool IsSettled => indexers.IsBalanced && indexers.AreListsCurrent && !shop.Store.WasEverFaulty;

    public bool Check()
    {
        var recent = shop.FindRecent(CalmTime).ToList();
        if (recent is [var incident] && before is var (starts, shares) && !shop.IsIdle && !HasOperatorStopped(shares.Keys, incident))
            Problem = FindProblem(incident, indexers.Starts - starts, shares) ?? "";
        else
            before = recent is [] && IsSettled ? (indexers.Starts, indexers.Shares) : null;
        return Problem == "";
    }

    /// <summary>The remedy of an alarm is no incident, but may restart the members.</summary>
    private static bool HasOperatorStopped(IEnumerable<SwarmProcess> members, Incident incident) => members.Any(member =>
        !member.IsHealthy && !(incident is { IsActive: true, Fault.Targets: not null } && incident.Process == member));

    private string? FindProblem(Incident incident, int moves, Dictionary<SwarmProcess, int> shares)
    {
        var (fault, now) = (incident.Fault, shop.Swarm.Now);
        if (fault == Faults.LeadershipTransfer) return Expect(0);
        if (fault != Faults.Stop && fault != Faults.KillProcess && fault != Faults.PowerOff) return null;

        var hasQuorum = shop.Swarm.Processes.Count(process => process is { IsNode: true, IsRunning: true }) >= 2;
        if (incident.Process.IsNode) return hasQuorum && !shares.ContainsKey(incident.Process) ? Expect(0) : null;

        var leftBy = incident.StartedAt + (fault == Faults.Stop ? StopLimit : DeathLimit);
        if (shares.Count == 1 || now < leftBy || incident.EndedAt < leftBy) return null;
        if (incident.IsActive) return Expect(shares[incident.Process]);
        return now < incident.EndedAt + JoinLimit ? null : Expect(shares[incident.Process] + shares.Values.Sum() / shares.Count);

        string? Expect(int expected) => !indexers.AreListsCurrent ? "a list of the members is out of date"
            : moves == expected && indexers.IsBalanced ? null
            : $"{moves} partitions have moved, and {expected} should. The shares are {string.Join(", ", indexers.Shares.Values)}";
    }
}
