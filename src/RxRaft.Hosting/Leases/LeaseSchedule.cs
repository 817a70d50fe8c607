using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Decides for a <see cref="LeaseKeeper"/> when its leases are renewed, held and lost. Times are those of its clock.</summary>
/// <remarks>
/// §6.4.1: a lease counts from the time when its request was sent, because the cluster has received it later. Nothing depends on the
/// state of a connection, and a lease that is lost never comes back (CURATOR-696).
/// </remarks>
/// <param name="Duration">For how long a holder relies on a renewal.</param>
/// <param name="Interval">The time between renewals.</param>
internal sealed record LeaseSchedule(TimeSpan Duration, TimeSpan Interval)
{
    /// <summary>The share of the time that is left for a late timer, and for work that needs a moment to stop.</summary>
    private const double Margin = 0.06;

    private const int RetriesPerDuration = 20;

    public ImmutableSortedDictionary<long, LocalLease> Leases { get; private init; } = ImmutableSortedDictionary<long, LocalLease>.Empty;

    public long SeenToken { get; private init; }

    /// <summary>What the keeper has to do after the latest step.</summary>
    public ImmutableList<LeaseEffect> Effects { get; private init; } = [];

    /// <summary>When the next <see cref="LeaseInput.Tick"/> is due; the maximum for never.</summary>
    public TimeSpan NextTick => Min(NextRound, FirstEnd);

    private TimeSpan NextRound { get; init; } = TimeSpan.MaxValue;

    /// <summary>No lease that is held ends before this.</summary>
    private TimeSpan FirstEnd { get; init; } = TimeSpan.MaxValue;

    public static LeaseSchedule Create(TimeSpan lifetime, double clockDriftBound, int renewalsPerLifetime)
    {
        var slowLifetime = lifetime * (1 - clockDriftBound);
        return new(slowLifetime * (1 - Margin), slowLifetime / renewalsPerLifetime);
    }

    public LeaseSchedule Step(LeaseInput input, TimeSpan now) => (Effects.IsEmpty ? this : this with { Effects = [] }).Handle(input, now);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private LeaseSchedule Handle(LeaseInput input, TimeSpan now) => input switch
    {
        LeaseInput.Added(var number) =>
            this with { Leases = Leases.Add(number, new(now + Duration)), NextRound = Min(NextRound, now + Interval) },
        LeaseInput.Confirmed(var number) => Update(number, lease => lease with { IsConfirmed = true }, now),
        LeaseInput.Wanted(var number, var token) => (this with { SeenToken = Math.Max(SeenToken, token) })
            .Update(number, lease => lease with { IsWanted = true, Token = Math.Max(lease.Token, token) }, now),
        LeaseInput.Removed(var number) => this with { Leases = Leases.Remove(number) },
        LeaseInput.Renewed(var numbers, var sent) =>
            numbers.Aggregate(this, (schedule, number) => schedule.Update(number, lease => lease.ExtendTo(sent + Duration), now)),
        LeaseInput.RenewalFailed => RenewSoon(now),
        LeaseInput.Ended(var numbers, var reason) => End(numbers, reason),
        LeaseInput.Tick => EndOverdue(now).RenewIfDue(now),
        _ => throw Unreachable.Case(input),
    };

    /// <summary>Changes a lease, and hands it out if it is wanted and has half of its time left. With less, it needs a renewal.</summary>
    private LeaseSchedule Update(long number, Func<LocalLease, LocalLease> change, TimeSpan now)
    {
        if (!Leases.TryGetValue(number, out var before)) return this;

        var lease = change(before);
        if (lease is not { IsConfirmed: true, IsWanted: true, IsHeld: false }) return this with { Leases = Leases.SetItem(number, lease) };
        if (lease.ValidUntil < now + Duration / 2) return RenewSoon(now) with { Leases = Leases.SetItem(number, lease) };

        return this with
        {
            Leases = Leases.SetItem(number, lease with { IsHeld = true }),
            FirstEnd = Min(FirstEnd, lease.ValidUntil),
            Effects = Effects.Add(new LeaseEffect.Hold(number, lease.Token)),
        };
    }

    private LeaseSchedule RenewSoon(TimeSpan now) => this with { NextRound = Min(NextRound, now + Duration / RetriesPerDuration) };

    private LeaseSchedule End(IEnumerable<long> numbers, string reason) => numbers.Where(Leases.ContainsKey).ToArray() is [_, ..] ended
        ? this with { Leases = Leases.RemoveRange(ended), Effects = Effects.Add(new LeaseEffect.End(ended, reason)) }
        : this;

    private LeaseSchedule EndOverdue(TimeSpan now)
    {
        var overdue = Leases.Where(lease => lease.Value.IsOverdue(now)).Select(lease => lease.Key);
        var rest = End(overdue, "it was not renewed in time: the cluster was out of reach, or the process was paused or overloaded");
        var ends = rest.Leases.Values.Where(lease => lease.IsHeld).Select(lease => lease.ValidUntil);
        return rest with { FirstEnd = ends.DefaultIfEmpty(TimeSpan.MaxValue).Min() };
    }

    /// <remarks>Earlier renewals continue: if the cluster is slow, one of them is the first to be answered.</remarks>
    private LeaseSchedule RenewIfDue(TimeSpan now)
    {
        if (now < NextRound) return this;

        var claims = Leases.Where(lease => lease.Value.IsConfirmed).Select(lease => new LeaseClaim(lease.Key, lease.Value.Token));
        return this with
        {
            NextRound = Leases.IsEmpty ? TimeSpan.MaxValue : now + Interval,
            Effects = Effects.AddRange(claims.Chunk(LeaseTable.LeasesPerCommand).Select(chunk => new LeaseEffect.Renew(chunk))),
        };
    }
}

/// <summary>A lease as its own process knows it.</summary>
/// <param name="ValidUntil">If the cluster has granted the lease, it keeps it at least until then.</param>
/// <param name="IsHeld">Whether the process relies on it. Before that, it can outlast <paramref name="ValidUntil"/>.</param>
internal sealed record LocalLease(TimeSpan ValidUntil, bool IsConfirmed = false, bool IsWanted = false, bool IsHeld = false, long Token = 0)
{
    public bool IsOverdue(TimeSpan now) => IsHeld && ValidUntil <= now;

    public LocalLease ExtendTo(TimeSpan time) => time > ValidUntil ? this with { ValidUntil = time } : this;
}

internal abstract record LeaseInput
{
    private LeaseInput() { }

    public sealed record Added(long Number) : LeaseInput;

    public sealed record Confirmed(long Number) : LeaseInput;

    public sealed record Wanted(long Number, long Token) : LeaseInput;

    public sealed record Removed(long Number) : LeaseInput;

    public sealed record Renewed(long[] Numbers, TimeSpan Sent) : LeaseInput;

    public sealed record RenewalFailed : LeaseInput;

    public sealed record Ended(long[] Numbers, string Reason) : LeaseInput;

    public sealed record Tick : LeaseInput;
}

internal abstract record LeaseEffect
{
    private LeaseEffect() { }

    public sealed record Renew(LeaseClaim[] Claims) : LeaseEffect;

    public sealed record Hold(long Number, long Token) : LeaseEffect;

    public sealed record End(long[] Numbers, string Reason) : LeaseEffect;
}
