using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>One member of a group, in the replicated state. Times are those of the replicated clock.</summary>
/// <param name="Partitions">The number of partitions that it has asked for. It gets some only while its group has that number.</param>
/// <param name="StableAfter">If its lease expires before this time, it has died soon after its start.</param>
internal sealed record MemberState(string Value, LeaseId Lease, int Partitions, TimeSpan StableAfter)
{
    /// <summary>Oldest first.</summary>
    public ImmutableList<Assignment> Assignments { get; init; } = [];

    /// <summary>The latest token of its lease. Each assignment or revocation issues a new one, which its renewals must show.</summary>
    public long Token { get; init; }

    /// <summary>The sequence number of its latest report.</summary>
    public long Sequence { get; init; }

    /// <summary>Whether it has reported since its latest join, and so has seen the answer to that.</summary>
    public bool HasReported { get; init; }

    /// <summary>Whether it wants partitions.</summary>
    public bool HasWork { get; init; }

    /// <summary>The number of partitions that it should have.</summary>
    public int Share { get; init; }

    /// <summary>The id of the node in its process; 0 in a client.</summary>
    public ulong Node { get; init; }

    /// <summary>Until then it gets partitions only if no other member can: after a crash loop, or before its node is removed.</summary>
    public TimeSpan WaitsUntil { get; init; }

    /// <summary>Whether it waits because its node is being removed.</summary>
    public bool IsDraining { get; init; }

    /// <summary>When its first lease would have expired without a renewal.</summary>
    [JsonIgnore]
    public TimeSpan VotesFrom => StableAfter - GroupState.MinUptime;

    [JsonIgnore]
    public bool HasWorkingPartition => Assignments.Exists(assignment => assignment is { Health: WorkHealth.Working, IsRevoked: false });

    /// <summary>When a partition that had failed, or a probe, has last succeeded here.</summary>
    public TimeSpan LastRecovery { get; init; }

    /// <summary>Null unless work has failed here, and then run at another member.</summary>
    public Quarantine? Quarantine { get; init; }

    public MemberState Drain(TimeSpan until) => this with { WaitsUntil = until, IsDraining = true };

    public (MemberState Member, LeaseTable Leases) IssueToken(LeaseTable leases, ApplyContext context)
    {
        var issued = leases.IssueToken(Lease, context);
        return (this with { Token = issued.LastToken }, issued);
    }

    /// <summary>Revokes the selected partitions, and issues a new token, so that the member sees the change.</summary>
    public (MemberState Member, LeaseTable Leases) Revoke(Func<Assignment, bool> isSelected, LeaseTable leases, ApplyContext context)
    {
        var assignments = Assignments.ConvertAll(one => isSelected(one) ? one with { IsRevoked = true } : one);
        return (this with { Assignments = assignments }).IssueToken(leases, context);
    }

    /// <param name="create">Gets the new token.</param>
    public (MemberState Member, LeaseTable Leases) Assign(Func<long, Assignment> create, LeaseTable leases, ApplyContext context)
    {
        var (member, issued) = IssueToken(leases, context);
        return (member with { Assignments = Assignments.Add(create(member.Token)) }, issued);
    }

    /// <summary>Gives it a new lease, and new tokens for the partitions that it keeps.</summary>
    /// <param name="running">The partitions on which its work has not ended yet. No other member may start those.</param>
    /// <remarks>A member that has not seen the answer to its last join may never see one, and would keep its partitions idle.</remarks>
    public (MemberState Member, LeaseTable Leases) JoinAgain(LeaseId lease, Arr<int> running, LeaseTable leases, ApplyContext context)
    {
        var member = this with { Lease = lease, Assignments = [], Token = 0, HasReported = false, HasWork = HasWork && HasReported };
        var stillRunning = running.ToHashSet();
        foreach (var old in Assignments)
        {
            var isRevoked = old.IsRevoked || !HasReported;
            if (isRevoked && !stillRunning.Contains(old.Number)) continue;

            var health = old.Health == WorkHealth.Failing ? WorkHealth.Unproven : old.Health;
            var kept = old with { IsRevoked = isRevoked, Health = health };
            (member, leases) = member.Assign(token => kept with { Token = token }, leases, context);
        }

        return (member, leases);
    }
}

/// <summary>An unhealthy member keeps the partitions that work, and gets one more from time to time, as a probe.</summary>
/// <param name="Since">When it was found to be unhealthy.</param>
/// <param name="CooldownEnd">The end of its current cooldown; zero after that, when a probe is due.</param>
/// <param name="Probation">How long the work of a probe must run.</param>
internal sealed record Quarantine(TimeSpan Since, TimeSpan CooldownEnd, TimeSpan Probation)
{
    private static readonly TimeSpan MinCooldown = TimeSpan.FromSeconds(20), MaxCooldown = TimeSpan.FromMinutes(10);

    [JsonIgnore]
    public bool IsInCooldown => CooldownEnd > TimeSpan.Zero;

    /// <summary>Each probe interrupts a partition, so they get rarer: a cooldown lasts an eighth of the quarantine so far.</summary>
    public static Quarantine Continue(Quarantine? earlier, TimeSpan probation, TimeSpan now)
    {
        var since = earlier?.Since ?? now;
        return new(since, now + Durations.Min(Durations.Max((now - since) / 8, MinCooldown), MaxCooldown), probation);
    }
}
