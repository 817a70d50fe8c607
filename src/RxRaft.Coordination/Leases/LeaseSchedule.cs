using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Next = RxRaft.Decision<RxRaft.Coordination.LeaseSchedule, RxRaft.Coordination.LeaseEffect>;

namespace RxRaft.Coordination;

/// <summary>Decides when a process opens, renews, loses and closes its lease in a state machine, and when it may rely on a claim.</summary>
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

    private const int UnansweredProposalsPerDuration = 3;

    /// <summary>None until the first claim, and after the loss of the lease or an idle time.</summary>
    public Option<LocalLease> Lease { get; private init; }

    public long SeenToken { get; private init; }

    public MonotonicTime Deadline =>
        Lease.Case is LocalLease { IsOpen: true } lease ? MonotonicTime.Min(lease.NextRenewal, lease.ValidUntil) : MonotonicTime.Never;

    public static LeaseSchedule Create(TimeSpan lifetime, double clockDriftBound, int renewalsPerLifetime)
    {
        var slowLifetime = lifetime * (1 - clockDriftBound);
        return new(slowLifetime * (1 - Margin), slowLifetime / renewalsPerLifetime);
    }

    /// <summary>Returns whether the process has a claim, and the time of its lease is not over.</summary>
    public bool IsValid(long claim, MonotonicTime now) =>
        Lease.Case is LocalLease lease && lease.Claims.ContainsKey(claim) && !lease.IsOverdue(now);

    public TimeSpan GetRemainingTime(long claim, MonotonicTime now) =>
        Lease.Case is LocalLease { IsOpen: true } lease && IsValid(claim, now) ? lease.ValidUntil - now : TimeSpan.Zero;

    public Next Step(LeaseInput input, MonotonicTime now) => Lease.Case is LocalLease lease && lease.IsOverdue(now)
        ? End(lease, "it was not renewed in time: the cluster was out of reach, or the process was paused or overloaded")
            .Then(schedule => schedule.Record(input, now))
        : Record(input, now);

    private Next Record(LeaseInput input, MonotonicTime now) => (Lease.Case as LocalLease, input) switch
    {
        (null, LeaseInput.Added(var claim, var number)) =>
            new Next(Set(new LocalLease(number, now + Duration, now + Interval).Add(claim)), new LeaseEffect.Open(number, SeenToken)),
        (null, _) => this,
        ({ } lease, LeaseInput.Added(var claim, _)) =>
            lease.IsOpen ? new Next(Set(lease.Add(claim)), new LeaseEffect.Attach(claim, lease.Number)) : Set(lease.Add(claim)),

        ({ } lease, LeaseInput.Opened opened) when opened.Lease == lease.Number => Open(lease with { IsOpen = true }, now),
        ({ } lease, LeaseInput.Renewed(var number, var sent, var result)) when number == lease.Number => Renew(lease, sent, result, now),
        ({ } lease, LeaseInput.NeedsLog(var renewal)) when renewal.Lease == lease.Number => RenewInLog(lease, renewal, now),
        ({ } lease, LeaseInput.RenewalFailed failed) when failed.Lease == lease.Number => Set(RenewSoon(lease, now)),
        ({ } lease, LeaseInput.ProposalEnded(var number, var proposal)) when number == lease.Number => Set(lease.EndProposal(proposal)),
        ({ } lease, LeaseInput.Ended(var number, var reason)) when number == lease.Number => End(lease, reason),

        ({ } lease, LeaseInput.Wanted(var claim, var token)) => Want(lease, claim, token, now),
        ({ } lease, LeaseInput.Acknowledged(var claim, var token)) when lease.Claims.ContainsKey(claim) => Learn(lease, token),
        ({ } lease, LeaseInput.Removed(var claim)) when lease.Claims.ContainsKey(claim) =>
            Set(lease.Remove(claim, idleAt: now + Duration).Release(claim, now)),
        ({ } lease, LeaseInput.Forgotten(var claim)) => Set(lease.Forget(claim)),
        ({ } lease, LeaseInput.Stopped) => End(lease, "its host or provider was disposed"),
        ({ IsOpen: true } lease, LeaseInput.Tick) when now >= lease.NextRenewal => RenewOrClose(lease, now),
        _ => this,
    };

    private LeaseSchedule Set(LocalLease lease) => this with { Lease = lease };

    private LocalLease RenewSoon(LocalLease lease, MonotonicTime now) =>
        lease with { NextRenewal = MonotonicTime.Min(lease.NextRenewal, now + Duration / RetriesPerDuration) };

    /// <summary>Applies a rule to the lease as an earlier rule has left it.</summary>
    private Next Continue(Func<LeaseSchedule, LocalLease, Next> rule) => Lease.Case is LocalLease lease ? rule(this, lease) : this;

    private Next Open(LocalLease lease, MonotonicTime now)
    {
        if (lease.IsOverdue(now)) return End(lease, "the cluster has answered too late");

        var attachments = toSeq(lease.Claims.Keys.Select(LeaseEffect (claim) => new LeaseEffect.Attach(claim, lease.Number))).Strict();
        return new Next(Set(lease), attachments).Then(schedule => schedule.HandOut(lease, now));
    }

    private Next End(LocalLease lease, string reason) =>
        new(this with { Lease = None }, new LeaseEffect.Lose(toSeq(lease.Claims.Keys).Strict(), reason));

    /// <summary>The work on the claim may need a moment to stop, so it is released only when a lease of its own would have ended.</summary>
    private Next Lose(LocalLease lease, long claim, string reason, MonotonicTime now) => lease.Claims.ContainsKey(claim)
        ? new Next(Set(lease.Remove(claim, now + Duration).Release(claim, now + Duration)), new LeaseEffect.Lose(Seq1(claim), reason))
        : this;

    private LeaseSchedule Learn(LocalLease lease, long token) =>
        this with { Lease = lease with { KnownToken = Math.Max(lease.KnownToken, token) }, SeenToken = Math.Max(SeenToken, token) };

    private Next Want(LocalLease lease, long claim, long token, MonotonicTime now)
    {
        if (!lease.Claims.TryGetValue(claim, out var heldToken)) return this;

        var informed = this with { SeenToken = Math.Max(SeenToken, token) };
        return heldToken is not null ? informed : informed.HandOut(lease with { Wanted = lease.Wanted.SetItem(claim, token) }, now);
    }

    /// <summary>Hands out the claims that are wanted, if the lease has half of its time left. With less, it needs a renewal.</summary>
    private Next HandOut(LocalLease lease, MonotonicTime now)
    {
        if (lease.Wanted.IsEmpty || !lease.IsOpen) return Set(lease);
        if (lease.ValidUntil < now + Duration / 2) return Set(RenewSoon(lease, now));

        var held = lease.Claims.SetItems(lease.Wanted.Select(one => KeyValuePair.Create(one.Key, (long?)one.Value)));
        var effects = toSeq(lease.Wanted.Select(LeaseEffect (one) => new LeaseEffect.Hold(one.Key, one.Value))).Strict();
        return new(Set(lease with { Claims = held, Wanted = lease.Wanted.Clear() }), effects);
    }

    private Next Renew(LocalLease before, MonotonicTime sent, LeaseResult result, MonotonicTime now)
    {
        if (result.Gaps.Exists(before.HasTokenIn)) return End(before, "the cluster has lost data");

        var lease = result.IsOutdated
            ? RenewSoon(before, now)
            : before with { ValidUntil = MonotonicTime.Max(before.ValidUntil, sent + Duration) };
        return new Next(Set(lease.Confirm(result.Gone, sent)))
            .ThenEach(toSeq(result.Changes), (schedule, change) => schedule.Continue((own, latest) => own.Notice(latest, change, now)))
            .Then(schedule => schedule.Continue((own, latest) => own.HandOut(latest, now)));
    }

    /// <remarks>
    /// After an election all holders need the log at once, and one command is enough for each. If they added one in every interval, a new
    /// leader that is slower than that would never catch up.
    /// </remarks>
    private Next RenewInLog(LocalLease lease, LeaseEffect.Renew renewal, MonotonicTime now)
    {
        if (now < lease.NextProposal) return this;

        var waiting = lease with { LastProposal = lease.LastProposal + 1, NextProposal = now + Duration / UnansweredProposalsPerDuration };
        return new(Set(waiting), new LeaseEffect.RenewInLog(renewal, waiting.LastProposal));
    }

    /// <summary>Takes in a claim that the cluster has attached to the lease, or has changed.</summary>
    /// <remarks>One that nothing wants, as after a lost answer, would otherwise last as long as the process (CURATOR-202).</remarks>
    private Next Notice(LocalLease before, LeaseClaim change, MonotonicTime now) => Learn(before, change.Version).Continue((own, lease) =>
        !lease.Claims.ContainsKey(change.Number) ? own.Set(lease.ReleaseReported(change.Number, now))
        : change.IsRevoked ? own.Lose(lease, change.Number, "an operator has revoked it", now)
        : change.Token > 0 ? own.Want(lease, change.Number, change.Token, now)
        : own);

    /// <remarks>Earlier renewals continue: if the cluster is slow, one of them is the first to be answered.</remarks>
    private Next RenewOrClose(LocalLease lease, MonotonicTime now)
    {
        if (lease.Claims.IsEmpty && lease.Releases.IsEmpty && now >= lease.IdleAt)
            return new(this with { Lease = None }, new LeaseEffect.Close(lease.Number));

        var released = lease.Releases.Where(one => one.Value.From <= now).Select(one => one.Key).Take(LeaseTable.ItemsPerCommand);
        return new(
            Set(lease with { NextRenewal = now + Interval }),
            new LeaseEffect.Renew(lease.Number, lease.KnownToken, new(released), SeenToken));
    }
}

/// <summary>A lease as its own process knows it.</summary>
/// <param name="ValidUntil">If the cluster has opened the lease, it keeps it at least until then.</param>
internal sealed record LocalLease(long Number, MonotonicTime ValidUntil, MonotonicTime NextRenewal)
{
    public bool IsOpen { get; init; }

    /// <summary>The process knows all grants to this lease up to this token.</summary>
    public long KnownToken { get; init; }

    /// <summary>For the number of each claim, the token with which it was handed out; null until then.</summary>
    public ImmutableSortedDictionary<long, long?> Claims { get; init; } = ImmutableSortedDictionary<long, long?>.Empty;

    /// <summary>The fencing tokens of the claims that are granted, and not handed out yet.</summary>
    public ImmutableSortedDictionary<long, long> Wanted { get; init; } = ImmutableSortedDictionary<long, long>.Empty;

    /// <summary>The claims that the process has given up, and that the cluster may still have.</summary>
    public ImmutableSortedDictionary<long, PendingRelease> Releases { get; init; } = ImmutableSortedDictionary<long, PendingRelease>.Empty;

    /// <summary>Without claims, the lease is closed after this time.</summary>
    public MonotonicTime IdleAt { get; init; }

    /// <summary>The number of the last renewal that went to the log.</summary>
    public long LastProposal { get; init; }

    /// <summary>Before this time, no further renewal goes to the log, because the last one is unanswered.</summary>
    public MonotonicTime NextProposal { get; init; }

    public bool IsOverdue(MonotonicTime now) => IsOpen && ValidUntil <= now;

    /// <remarks>The end of an earlier proposal changes nothing, because the last one still waits in the log.</remarks>
    public LocalLease EndProposal(long proposal) => proposal == LastProposal ? this with { NextProposal = MonotonicTime.Zero } : this;

    public LocalLease Add(long claim) => this with { Claims = Claims.Add(claim, null) };

    public LocalLease Remove(long claim, MonotonicTime idleAt) =>
        this with { Claims = Claims.Remove(claim), Wanted = Wanted.Remove(claim), IdleAt = idleAt };

    public LocalLease Release(long claim, MonotonicTime time) =>
        Releases.ContainsKey(claim) ? this : this with { Releases = Releases.Add(claim, new(time)) };

    /// <summary>Gives up a claim that a reply has named. No later one names it again, so older news must not take this back.</summary>
    public LocalLease ReleaseReported(long claim, MonotonicTime now)
    {
        var from = Releases.TryGetValue(claim, out var earlier) ? MonotonicTime.Max(earlier.From, now) : now;
        return this with { Releases = Releases.SetItem(claim, new(from, IsReported: true)) };
    }

    /// <remarks>The release that its user has proposed may have come before the command that has attached the claim.</remarks>
    public LocalLease Forget(long claim) =>
        Releases.GetValueOrDefault(claim).IsReported ? this : this with { Releases = Releases.Remove(claim) };

    /// <summary>Ends the releases that a renewal has found done, unless a reply has named their claims since it was sent.</summary>
    public LocalLease Confirm(Arr<long> gone, MonotonicTime sent) =>
        this with { Releases = Releases.RemoveRange(gone.Filter(claim => Releases.GetValueOrDefault(claim).From <= sent)) };

    public bool HasTokenIn(TokenGap gap) =>
        gap.Contains(KnownToken) || Wanted.Values.Any(gap.Contains) || Claims.Values.Any(token => gap.Contains(token ?? 0));
}

/// <param name="From">The time from which the cluster may end the claim.</param>
/// <param name="IsReported">Whether a reply has named the claim after the process had given it up.</param>
internal readonly record struct PendingRelease(MonotonicTime From, bool IsReported = false);
