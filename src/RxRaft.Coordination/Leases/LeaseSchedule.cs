using LocalLeases = LanguageExt.Map<RxRaft.Protocol.Ascending<long>, long, RxRaft.Hosting.LocalLease>;
using Next = RxRaft.Decision<RxRaft.Hosting.LeaseSchedule, RxRaft.Hosting.LeaseEffect>;

namespace RxRaft.Hosting;

/// <summary>Decides when the leases of one process are renewed, held and lost.</summary>
/// <remarks>
/// §6.4.1: a lease counts from the time when its request was sent, because the cluster has received it later. Nothing depends on the
/// state of a connection, and a lease that is lost never comes back (CURATOR-696).
/// </remarks>
/// <param name="Duration">For how long a holder relies on a renewal.</param>
/// <param name="Interval">The time between renewals.</param>
internal sealed record LeaseSchedule(TimeSpan Duration, TimeSpan Interval) : IReducer<LeaseSchedule, LeaseInput, LeaseEffect>
{
    /// <summary>The share of the time that is left for a late timer, and for work that needs a moment to stop.</summary>
    private const double Margin = 0.06;

    private const int RetriesPerDuration = 20;

    /// <summary>By their numbers.</summary>
    public LocalLeases Leases { get; private init; }

    public long SeenToken { get; private init; }

    public MonotonicTime Deadline => MonotonicTime.Min(NextRound, FirstEnd);

    private MonotonicTime NextRound { get; init; } = MonotonicTime.Never;

    /// <summary>No lease that is held ends before this.</summary>
    private MonotonicTime FirstEnd { get; init; } = MonotonicTime.Never;

    public static LeaseSchedule Create(TimeSpan lifetime, double clockDriftBound, int renewalsPerLifetime)
    {
        var slowLifetime = lifetime * (1 - clockDriftBound);
        return new(slowLifetime * (1 - Margin), slowLifetime / renewalsPerLifetime);
    }

    public Next Step(LeaseInput input, MonotonicTime now) => input switch
    {
        LeaseInput.Added(var number) =>
            this with { Leases = Leases.Add(number, new(now + Duration)), NextRound = MonotonicTime.Min(NextRound, now + Interval) },
        LeaseInput.Confirmed(var number) => Update(number, lease => lease with { IsConfirmed = true }, now),
        LeaseInput.Wanted(var number, var token) => (this with { SeenToken = Math.Max(SeenToken, token) })
            .Update(number, lease => lease with { IsWanted = true, Token = Math.Max(lease.Token, token) }, now),
        LeaseInput.Removed(var number) => this with { Leases = Leases.Remove(number) },
        LeaseInput.Renewed(var numbers, var sent) =>
            new Next(this).ThenEach(numbers, (schedule, number) => schedule.Update(number, lease => lease.ExtendTo(sent + Duration), now)),
        LeaseInput.RenewalFailed => RenewSoon(now),
        LeaseInput.Ended(var numbers, var reason) => End(numbers, reason),
        LeaseInput.Tick(var abandoned) => End(abandoned, "its handle was collected as garbage without being disposed")
            .Then(schedule => schedule.EndOverdue(now))
            .Then(schedule => schedule.RenewIfDue(now)),
        _ => throw Unreachable.Case(input),
    };

    /// <summary>Changes a lease, and hands it out if it is wanted and has half of its time left. With less, it needs a renewal.</summary>
    private Next Update(long number, Func<LocalLease, LocalLease> change, MonotonicTime now)
    {
        if (Leases.Find(number).Case is not LocalLease before) return this;

        var lease = change(before);
        if (lease is not { IsConfirmed: true, IsWanted: true, IsHeld: false }) return this with { Leases = Leases.SetItem(number, lease) };
        if (lease.ValidUntil < now + Duration / 2) return RenewSoon(now) with { Leases = Leases.SetItem(number, lease) };

        var holding = this with
        {
            Leases = Leases.SetItem(number, lease with { IsHeld = true }),
            FirstEnd = MonotonicTime.Min(FirstEnd, lease.ValidUntil),
        };
        return new(holding, new LeaseEffect.Hold(number, lease.Token));
    }

    private LeaseSchedule RenewSoon(MonotonicTime now) =>
        this with { NextRound = MonotonicTime.Min(NextRound, now + Duration / RetriesPerDuration) };

    private Next End(Seq<long> numbers, string reason)
    {
        var ended = numbers.Keep(Leases.ContainsKey);
        return ended.IsEmpty ? this : new Next(this with { Leases = Leases.RemoveRange(ended) }, new LeaseEffect.End(ended, reason));
    }

    private Next EndOverdue(MonotonicTime now)
    {
        if (now < FirstEnd) return this;

        var (overdue, firstEnd) = (Seq<long>(), MonotonicTime.Never);
        foreach (var (number, lease) in Leases)
        {
            if (lease.IsOverdue(now)) overdue = overdue.Add(number);
            else if (lease.IsHeld) firstEnd = MonotonicTime.Min(firstEnd, lease.ValidUntil);
        }

        return (this with { FirstEnd = firstEnd })
            .End(overdue, "it was not renewed in time: the cluster was out of reach, or the process was paused or overloaded");
    }

    /// <remarks>Earlier renewals continue: if the cluster is slow, one of them is the first to be answered.</remarks>
    private Next RenewIfDue(MonotonicTime now)
    {
        if (now < NextRound) return this;

        var claims = Seq<LeaseClaim>();
        foreach (var (number, lease) in Leases)
            if (lease.IsConfirmed) claims = claims.Add(new(number, lease.Token));

        var waiting = this with { NextRound = Leases.IsEmpty ? MonotonicTime.Never : now + Interval };
        return claims.IsEmpty ? waiting : new Next(waiting, new LeaseEffect.Renew(claims));
    }
}

/// <summary>A lease as its own process knows it.</summary>
/// <param name="ValidUntil">If the cluster has granted the lease, it keeps it at least until then.</param>
/// <param name="IsHeld">Whether the process relies on it. Before that, it can outlast <paramref name="ValidUntil"/>.</param>
internal sealed record LocalLease(
    MonotonicTime ValidUntil, bool IsConfirmed = false, bool IsWanted = false, bool IsHeld = false, long Token = 0)
{
    public bool IsOverdue(MonotonicTime now) => IsHeld && ValidUntil <= now;

    public LocalLease ExtendTo(MonotonicTime time) => time > ValidUntil ? this with { ValidUntil = time } : this;
}

/// <summary>What a renewal says about one lease.</summary>
/// <param name="Token">The latest fencing token that its holder knows, or 0. After a loss of data, the cluster may know other ones.</param>
internal readonly record struct LeaseClaim(long Number, long Token);

internal abstract record LeaseInput
{
    private LeaseInput() { }

    public sealed record Added(long Number) : LeaseInput;

    public sealed record Confirmed(long Number) : LeaseInput;

    public sealed record Wanted(long Number, long Token) : LeaseInput;

    public sealed record Removed(long Number) : LeaseInput;

    public sealed record Renewed(Seq<long> Numbers, MonotonicTime Sent) : LeaseInput;

    public sealed record RenewalFailed : LeaseInput;

    public sealed record Ended(Seq<long> Numbers, string Reason) : LeaseInput;

    /// <param name="Abandoned">The leases whose handles were collected as garbage.</param>
    public sealed record Tick(Seq<long> Abandoned = default) : LeaseInput;
}

internal abstract record LeaseEffect
{
    private LeaseEffect() { }

    public sealed record Renew(Seq<LeaseClaim> Claims) : LeaseEffect;

    public sealed record Hold(long Number, long Token) : LeaseEffect;

    public sealed record End(Seq<long> Numbers, string Reason) : LeaseEffect;
}
