using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft.Coordination;

/// <summary>The leases of a state machine, their claims, and the counter of its fencing tokens. Immutable. Serialize it as JSON.</summary>
/// <remarks>
/// Begin each command with <see cref="Advance"/> or <see cref="Apply"/>, and call <see cref="GetNextTimer"/> and <see cref="ApplyRestore"/>
/// from your methods of the same names. A process has one lease. Everything that it holds is a claim attached to that lease, as in etcd.
/// Leases: Gray and Cheriton, 1989. Fencing tokens: the sequencers of Chubby, Burrows 2006, §2.4.
/// </remarks>
[Experimental("RXRAFT002")]
public sealed record LeaseTable
{
    /// <summary>
    /// A loss of data takes the counter back, but the next term is the Unix time in milliseconds. The counter is at least the term times
    /// this factor, so it passes all earlier values unless a million were used per second. It is below 2^53 until the year 2255, so
    /// stores that keep numbers as doubles compare tokens correctly.
    /// </summary>
    internal const long TokensPerTerm = 1_000;

    /// <summary>The most leases or claims that a command or its result names.</summary>
    internal const int ItemsPerCommand = 1_000;

    /// <summary>The leader reads all leases several times a second.</summary>
    internal const int MaxLeases = 10_000;

    internal const string EndedText = "the cluster has ended it, an operator has revoked it, or a backup was restored";

    /// <summary>A check for expiry reads all leases. The pause limits that work.</summary>
    private static readonly TimeSpan CheckPausePerLease = TimeSpan.FromMicroseconds(2);

    /// <summary>The minimum is the default lifetime. The maximum keeps one long lifetime from delaying all processes.</summary>
    private static readonly TimeSpan MinRestorePause = TimeSpan.FromSeconds(10), MaxRestorePause = TimeSpan.FromMinutes(1);

    /// <summary>The highest fencing token so far. It may be raised, but never lowered.</summary>
    public long LastToken { get; init; }

    /// <summary>Whether holders from before a restore, unknown to this table, may still be working. If so, issue no token.</summary>
    /// <remarks>The pause ends in a call of <see cref="Apply"/>, for which <see cref="GetNextTimer"/> has a timer.</remarks>
    [JsonIgnore]
    public bool IsPaused => PauseEnd != TimeSpan.MaxValue;

    /// <summary>The value to which a term has last raised the counter.</summary>
    [JsonInclude]
    internal long TermStart { get; init; }

    /// <summary>On the replicated clock; the maximum without a pause.</summary>
    [JsonInclude]
    internal TimeSpan PauseEnd { get; init; } = TimeSpan.MaxValue;

    /// <summary>The length of a pause that has not begun to count; otherwise zero.</summary>
    /// <remarks>It counts from the first timer, because the old cluster may serve until the restored one begins to.</remarks>
    [JsonInclude]
    internal TimeSpan PendingPause { get; init; }

    /// <summary>The longest lifetime of all leases so far, including those that have ended.</summary>
    [JsonInclude]
    internal TimeSpan LongestLifetime { get; init; }

    /// <summary>When to look for expired leases, on the replicated clock; the maximum for never.</summary>
    /// <remarks>Renewals do not move it, so a check may find nothing. Sorting the deadlines would slow every command.</remarks>
    [JsonInclude]
    internal TimeSpan NextCheck { get; init; } = TimeSpan.MaxValue;

    [JsonInclude]
    internal ImmutableSortedDictionary<LeaseId, LeaseEntry> Entries { get; init; } = ImmutableSortedDictionary<LeaseId, LeaseEntry>.Empty;

    [JsonInclude]
    internal ImmutableSortedDictionary<LeaseId, ClaimEntry> Claims { get; init; } = ImmutableSortedDictionary<LeaseId, ClaimEntry>.Empty;

    /// <summary>The headings for <c>Describe</c>: the process, the age and the id of a lease.</summary>
    public static IReadOnlyList<string> Columns { get; } = ["process", "age", "lease"];

    /// <summary>The generated JSON contracts of this type, <see cref="LeaseCommand"/> and <see cref="LeaseResult"/>.</summary>
    /// <remarks>A state machine with a JSON context must put these contracts first, because its context cannot see their members.</remarks>
    public static IJsonTypeInfoResolver JsonContracts => LeaseJson.Default;

    /// <summary>Returns whether a lifetime is from 1 s to 1 h.</summary>
    public static bool IsValidLifetime(TimeSpan lifetime) => lifetime >= TimeSpan.FromSeconds(1) && lifetime <= TimeSpan.FromHours(1);

    /// <summary>Returns whether a lease exists, and is not revoked. Only then can a claim be attached to it.</summary>
    public bool IsOpen(LeaseId lease) => Entries.GetValueOrDefault(lease) is { IsRevoked: false };

    /// <summary>Returns whether a lease or a claim has this id.</summary>
    public bool Contains(LeaseId id) => Claims.ContainsKey(id) || Entries.ContainsKey(id);

    /// <summary>Returns the cells of <see cref="Columns"/> for a <see cref="StateTable"/>. <c>rxraft revoke</c> takes the id.</summary>
    /// <param name="id">A lease, or a claim. The age of a claim counts from its first fencing token, if it has one.</param>
    /// <param name="now">The current wall-clock time.</param>
    /// <exception cref="KeyNotFoundException">Neither a lease nor a claim has this id.</exception>
    public IReadOnlyList<string> Describe(LeaseId id, DateTimeOffset now) =>
        Describe(id, Claims.GetValueOrDefault(id)?.Since ?? Entries[id].Since, now);

    /// <summary>Raises the token counter according to the term, so that tokens keep growing even after a loss of data.</summary>
    /// <param name="context">The context of the command.</param>
    public LeaseTable Advance(ApplyContext context)
    {
        var minToken = checked((long)context.Term.Value * TokensPerTerm);
        return LastToken >= minToken ? this : this with { LastToken = minToken, TermStart = minToken };
    }

    /// <summary>Returns advice if a process has seen a token above the counter. In that case, grant nothing to the process.</summary>
    /// <param name="seenToken">The <see cref="LeaseKeeper.SeenToken"/> of the process.</param>
    /// <remarks>The table does not store the token, because a wrong token must not harm other processes.</remarks>
    public Option<string> FindTokenProblem(long seenToken) => LastToken >= seenToken
        ? None
        : TextFormat.Invariant($"This process has seen the fencing token {seenToken}, but the next would be {LastToken + 1}. ")
            + "If the cluster has lost no data, restart this process. Otherwise stop all voters, and start them with a MinTerm above a "
            + TextFormat.Invariant($"thousandth of the highest token in your stores: at least {seenToken / TokensPerTerm + 1}");

    /// <summary>Attaches a claim to a lease. It lasts until it is removed, its holder gives it up, or the lease ends.</summary>
    /// <param name="claim">The <see cref="LeaseHandle.Id"/>.</param>
    /// <param name="lease">From <see cref="LeaseHandle.WaitForLeaseAsync"/>.</param>
    /// <param name="issuesToken">Whether the claim gets a fencing token now. In any case, <see cref="LastToken"/> grows by one.</param>
    /// <param name="context">The context of the command.</param>
    /// <exception cref="ArgumentException">The id is in use, or the lease is not open or has another holder.</exception>
    public LeaseTable Attach(LeaseId claim, LeaseId lease, bool issuesToken, ApplyContext context)
    {
        if (!IsOpen(lease) || claim.Holder != lease.Holder || Contains(claim))
            throw new ArgumentException($"The claim {claim} cannot be attached to {lease}: use a new id, and an open lease of its holder");

        var added = new LeaseClaim(claim.Number, LastToken + 1, Token: issuesToken ? LastToken + 1 : 0);
        return SetClaim(claim, before: null, new(lease.Number, added, context.WallClock));
    }

    /// <summary>Gives the next fencing token to a claim. It is the <see cref="LastToken"/> of the result.</summary>
    /// <exception cref="KeyNotFoundException">The claim does not exist.</exception>
    /// <remarks>The holder learns the token with its next renewal, or earlier through <see cref="LeaseHandle.Hold"/>.</remarks>
    public LeaseTable IssueToken(LeaseId claim, ApplyContext context)
    {
        var before = Claims[claim];
        var issued = before.Claim with { Version = LastToken + 1, Token = LastToken + 1 };
        return SetClaim(claim, before, new(before.Lease, issued, before.Claim.Token == 0 ? context.WallClock : before.Since));
    }

    /// <summary>Ends a claim, if it exists. Call this only when the holder asks for it, because the holder may rely on it.</summary>
    public LeaseTable Remove(LeaseId claim)
    {
        if (Claims.GetValueOrDefault(claim) is not { } entry) return this;

        var id = claim with { Number = entry.Lease };
        var lease = Entries[id];
        var rest = lease with { Claims = lease.Claims.Remove(entry.Claim) };
        return this with { Claims = Claims.Remove(claim), Entries = Entries.SetItem(id, rest) };
    }

    /// <summary>Applies a command for the leases.</summary>
    /// <returns>The new table; the ids of the leases and claims that have ended; and what the result of the command must carry.</returns>
    public (LeaseTable Table, IReadOnlyList<LeaseId> Ended, LeaseResult Result) Apply(LeaseCommand command, ApplyContext context)
    {
        var table = Advance(context);
        return command switch
        {
            LeaseCommand.Open open => table.Open(open, context),
            LeaseCommand.Renew renew => table.Renew(renew, context),
            LeaseCommand.Close(var lease) => table.End(table.Entries.ContainsKey(lease) ? [lease] : []),
            LeaseCommand.Release(var lease, var numbers) => table.Release(lease, numbers),
            LeaseCommand.SetDeadlines(var silent) =>
                (silent.Fold(table, (current, lease) => current.SetDeadline(lease, context)), [], LeaseResult.Done),
            LeaseCommand.Expire => table.AdvancePause(context.ElapsedTime).Expire(context.ElapsedTime),
            LeaseCommand.Revoke(var id) => table.Revoke(id),
        };
    }

    /// <summary>Returns the timer that lets leases expire. It is null while all holders renew.</summary>
    /// <param name="wrap">The state machine's <see cref="LeaseStateMachine{TState}.Wrap"/>.</param>
    public RaftTimer<TState>? GetNextTimer<TState>(Func<LeaseCommand, ICommand<TState>> wrap)
    {
        ArgumentNullException.ThrowIfNull(wrap);
        var due = Durations.Min(NextCheck, PauseEnd);
        return due == TimeSpan.MaxValue ? null : new RaftTimer<TState>(due, wrap(new LeaseCommand.Expire()));
    }

    /// <summary>Refuses all further renewals of the leases. They stay for one lifetime, since their holders may still be at work.</summary>
    /// <remarks>The backup lacks the latest holders, so <see cref="IsPaused"/> is true for the longest lifetime: 10 s to 1 min.</remarks>
    public LeaseTable ApplyRestore(ApplyContext context)
    {
        var pause = Durations.Min(Durations.Max(LongestLifetime, MinRestorePause), MaxRestorePause);
        return Entries.Aggregate(this with { PauseEnd = context.ElapsedTime, PendingPause = pause }, (table, lease) =>
            table.Set(lease.Key, lease.Value with { IsRevoked = true, Deadline = context.ElapsedTime + lease.Value.Lifetime }));
    }

    /// <summary>Returns whether a claim has got a token, and neither the claim nor its lease has ended or is revoked.</summary>
    internal bool IsHeld(LeaseId claim, long token) => Claims.GetValueOrDefault(claim) is { Claim.IsRevoked: false } entry
        && entry.Claim.Token >= token && IsOpen(claim with { Number = entry.Lease });

    /// <summary>Issues a token that the holder of a lease must show from now on, although no claim tells it of that token.</summary>
    internal LeaseTable Notify(LeaseId lease) => this with
    {
        LastToken = LastToken + 1,
        Entries = Entries.SetItem(lease, Entries[lease].Issue(LastToken + 1, TermStart) with { NoticeToken = LastToken + 1 }),
    };

    /// <summary>Ends leases that exist, with their claims.</summary>
    internal (LeaseTable Table, IReadOnlyList<LeaseId> Ended, LeaseResult Result) End(List<LeaseId> leases)
    {
        var claims = leases.SelectMany(lease => Entries[lease].Claims, (lease, claim) => lease with { Number = claim.Number }).ToList();
        var rest = this with { Entries = Entries.RemoveRange(leases), Claims = Claims.RemoveRange(claims) };
        return (rest.Entries.IsEmpty ? rest with { NextCheck = TimeSpan.MaxValue } : rest, [.. leases, .. claims], LeaseResult.Done);
    }

    /// <summary>Returns the reply to a renewal of a lease that exists. It does not renew the lease.</summary>
    /// <param name="requiredToken">See <see cref="LeaseEntry.IsKnown"/>.</param>
    internal LeaseResult Answer(LeaseCommand.Renew renew, long requiredToken) => new()
    {
        IsOutdated = !Entries[renew.Lease].IsKnown(renew.KnownToken, requiredToken),
        Changes = new(Entries[renew.Lease].GetChanges(after: renew.KnownToken).Take(ItemsPerCommand)),
        Gone = new(renew.Released.AsEnumerable().Where(number => !IsAttached(renew.Lease, number))),
        Gaps = Entries[renew.Lease].Gaps.Filter(gap => gap.Last >= renew.KnownToken),
    };

    internal IReadOnlyList<string> Describe(LeaseId id, DateTimeOffset since, DateTimeOffset now)
    {
        var claim = Claims.GetValueOrDefault(id);
        var lease = Entries[claim is null ? id : id with { Number = claim.Lease }];
        var age = TimeSpan.FromSeconds(Math.Max(0, (long)(now - since).TotalSeconds));
        var isRevoked = lease.IsRevoked || claim is { Claim.IsRevoked: true };
        return [lease.Process, TextFormat.Invariant($"{age}"), isRevoked ? $"{id} (revoked)" : $"{id}"];
    }

    private bool IsAttached(LeaseId lease, long number) => Claims.GetValueOrDefault(lease with { Number = number })?.Lease == lease.Number;

    private LeaseTable SetClaim(LeaseId id, ClaimEntry? before, ClaimEntry after)
    {
        var leaseId = id with { Number = after.Lease };
        var (lease, version) = (Entries[leaseId], after.Claim.Version);
        var others = before is null ? lease.Claims : lease.Claims.Remove(before.Claim);
        return this with
        {
            LastToken = version,
            Claims = Claims.SetItem(id, after),
            Entries = Entries.SetItem(leaseId, lease.Issue(version, TermStart) with { Claims = others.Add(after.Claim) }),
        };
    }

    private LeaseTable Set(LeaseId id, LeaseEntry entry) => this with
    {
        Entries = Entries.SetItem(id, entry),
        NextCheck = entry.Deadline < NextCheck ? entry.Deadline : NextCheck,
        LongestLifetime = Durations.Max(LongestLifetime, entry.Lifetime),
    };

    private LeaseTable AdvancePause(TimeSpan now)
    {
        if (PendingPause > TimeSpan.Zero) return this with { PauseEnd = now + PendingPause, PendingPause = TimeSpan.Zero };

        return now < PauseEnd ? this : this with { PauseEnd = TimeSpan.MaxValue };
    }

    private (LeaseTable, IReadOnlyList<LeaseId>, LeaseResult) Open(LeaseCommand.Open open, ApplyContext context)
    {
        var problem = Contains(open.Lease) || !IsValidLifetime(open.Lifetime) ? "A lease needs a new id, and a lifetime from 1 s to 1 h"
            : Entries.Count >= MaxLeases ? $"This state machine has its maximum of {MaxLeases} leases: use one provider in each process"
            : FindTokenProblem(open.SeenToken).Case as string;
        if (problem is not null) return Refuse(problem);

        var entry = new LeaseEntry(open.Lifetime, ForeignNames.Clean(open.Process), context.WallClock, LastToken);
        return (Set(open.Lease, entry.Renew(context)), [], LeaseResult.Done);
    }

    private (LeaseTable, IReadOnlyList<LeaseId>, LeaseResult) Renew(LeaseCommand.Renew renew, ApplyContext context)
    {
        if (!IsOpen(renew.Lease) || Entries[renew.Lease].IsForeign(renew.SeenToken)) return Refuse(EndedText);

        var (table, released, _) = Release(renew.Lease, renew.Released);
        var entry = table.Entries[renew.Lease];
        var result = table.Answer(renew, entry.RequiredToken);
        var renewed = entry.Renew(context) with { RequiredToken = entry.GetRequiredToken(result.Changes) };
        return (result.IsOutdated ? table : table.Set(renew.Lease, renewed), released, result);
    }

    private (LeaseTable, IReadOnlyList<LeaseId>, LeaseResult) Release(LeaseId lease, Arr<long> numbers)
    {
        var attached = numbers.AsEnumerable().Distinct().Where(number => IsAttached(lease, number));
        var claims = attached.Select(number => lease with { Number = number }).ToList();
        return (claims.Aggregate(this, (table, claim) => table.Remove(claim)), claims, LeaseResult.Done);
    }

    /// <remarks>It sets no deadline. Only the leader knows the latest renewal in memory, and sets one when renewals stop.</remarks>
    private (LeaseTable, IReadOnlyList<LeaseId>, LeaseResult) Revoke(LeaseId id)
    {
        if (Entries.GetValueOrDefault(id) is { } lease) return (Set(id, lease with { IsRevoked = true }), [], LeaseResult.Done);
        if (Claims.GetValueOrDefault(id) is not { } entry) return Refuse(EndedText);

        var revoked = entry with { Claim = entry.Claim with { Version = LastToken + 1, IsRevoked = true } };
        return (SetClaim(id, entry, revoked), [], LeaseResult.Done);
    }

    private (LeaseTable, IReadOnlyList<LeaseId>, LeaseResult) Refuse(string reason) => (this, [], new() { Refusal = reason });

    private LeaseTable SetDeadline(SilentLease silent, ApplyContext context) =>
        Entries.GetValueOrDefault(silent.Id) is { HasDeadline: false } entry && entry.Version == silent.Version
            ? Set(silent.Id, entry with
            {
                Deadline = context.ElapsedTime + Durations.Min(silent.Remaining, entry.Lifetime),
                FollowsStall = silent.FollowsStall,
            })
            : this;

    private (LeaseTable, IReadOnlyList<LeaseId>, LeaseResult) Expire(TimeSpan now)
    {
        var due = Entries.Where(lease => lease.Value.Deadline <= now).OrderBy(lease => lease.Value.Deadline);
        var (rest, ended, result) = End([.. due.Select(lease => lease.Key)]);
        var pauseEnd = now + rest.Entries.Count * CheckPausePerLease;
        var firstDeadline = rest.Entries.Values.Select(entry => entry.Deadline).DefaultIfEmpty(TimeSpan.MaxValue).Min();
        return (rest with { NextCheck = Durations.Max(firstDeadline, pauseEnd) }, ended, result);
    }
}
