using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft.Hosting;

/// <summary>The leases of a part and the counter of its fencing tokens, within its state. Immutable. Serialize it as JSON.</summary>
/// <remarks>
/// Begin each command with <see cref="Advance"/> or <see cref="Apply"/>, and call <see cref="GetNextTimer"/> and <see cref="ApplyRestore"/>
/// from the methods with these names. Leases: Gray and Cheriton, 1989. Fencing tokens: the sequencers of Chubby, Burrows 2006, §2.4.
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

    /// <summary>Keeps the commands for leases small.</summary>
    internal const int LeasesPerCommand = 1_000;

    /// <summary>A check for expiry reads all leases. The pause limits that work.</summary>
    private static readonly TimeSpan CheckPausePerLease = TimeSpan.FromMicroseconds(2);

    /// <summary>The minimum is the default lifetime. The maximum keeps one long lifetime from delaying all processes.</summary>
    private static readonly TimeSpan MinRestorePause = TimeSpan.FromSeconds(10), MaxRestorePause = TimeSpan.FromMinutes(1);

    /// <summary>The highest fencing token so far. It may be raised, but never lowered.</summary>
    public long LastToken { get; init; }

    /// <summary>Whether holders from before a restore may still be at work, unknown to this table. Issue no token meanwhile.</summary>
    /// <remarks>The pause ends in a call of <see cref="Apply"/>, for which <see cref="GetNextTimer"/> has a timer.</remarks>
    [JsonIgnore]
    public bool IsPaused => PauseEnd != TimeSpan.MaxValue;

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

    /// <summary>The headings for <c>Describe</c>: the process, the age and the id of a lease.</summary>
    public static IReadOnlyList<string> Columns { get; } = ["process", "age", "lease"];

    /// <summary>The generated JSON contracts of this type, <see cref="LeaseCommand"/> and <see cref="LeaseResult"/>.</summary>
    /// <remarks>A part that has a JSON context must put these before it, because that context cannot see their members.</remarks>
    public static IJsonTypeInfoResolver JsonContracts => LeaseJson.Default;

    /// <summary>Returns whether a lifetime is from 1 s to 1 h.</summary>
    public static bool IsValidLifetime(TimeSpan lifetime) => lifetime >= TimeSpan.FromSeconds(1) && lifetime <= TimeSpan.FromHours(1);

    /// <summary>Returns whether a lease was granted, and has not ended.</summary>
    public bool Contains(LeaseId id) => Entries.ContainsKey(id);

    /// <summary>Returns the cells of <see cref="Columns"/> for a <see cref="PartTable"/>. <c>rxraft revoke</c> takes the id.</summary>
    /// <param name="id">The lease. Its age counts from its first fencing token, and before that from its grant.</param>
    /// <param name="now">The current wall-clock time.</param>
    /// <exception cref="KeyNotFoundException">The lease does not exist.</exception>
    public IReadOnlyList<string> Describe(LeaseId id, DateTimeOffset now) => Describe(id, Entries[id].Since, now);

    /// <summary>Raises the tokens with the term, so that they grow also after a loss of data.</summary>
    /// <param name="context">That of the command.</param>
    public LeaseTable Advance(ApplyContext context)
    {
        var minToken = checked((long)context.Term.Value * TokensPerTerm);
        return LastToken >= minToken ? this : this with { LastToken = minToken };
    }

    /// <summary>Says what to do if a process knows a token above the counter. Then grant nothing to that process.</summary>
    /// <param name="seenToken">Its <see cref="LeaseKeeper.SeenToken"/>.</param>
    /// <remarks>The table does not keep the token. It may be wrong, and must not harm other processes.</remarks>
    public Option<string> FindTokenProblem(long seenToken) => LastToken >= seenToken
        ? None
        : TextFormat.Invariant($"This process has seen the fencing token {seenToken}, but the next would be {LastToken + 1}. ")
            + "If the cluster has lost no data, restart this process. Otherwise stop all voters, and start them with a MinTerm above a "
            + TextFormat.Invariant($"thousandth of the highest token in your stores: at least {seenToken / TokensPerTerm + 1}");

    /// <summary>Adds a lease, which expires unless its holder renews it.</summary>
    /// <param name="id">From <see cref="LeaseKeeper.Add"/>.</param>
    /// <param name="lifetime">The <see cref="LeaseKeeper.Lifetime"/> of the holder.</param>
    /// <param name="process">Its <see cref="LeaseKeeper.Process"/>. Only the first 200 characters are kept.</param>
    /// <param name="context">That of the command.</param>
    /// <exception cref="ArgumentException">The lease exists, or the lifetime is invalid.</exception>
    public LeaseTable Grant(LeaseId id, TimeSpan lifetime, string process, ApplyContext context) =>
        IsValidLifetime(lifetime) && !Contains(id)
            ? Set(id, new(lifetime, context.ElapsedTime + lifetime, ForeignNames.Clean(process), context.WallClock))
            : throw new ArgumentException($"The lease {id} cannot be granted: use a new id, and a lifetime from 1 s to 1 h");

    /// <summary>Gives the next fencing token to a lease. It is the <see cref="LastToken"/> of the result.</summary>
    /// <exception cref="KeyNotFoundException">The lease does not exist.</exception>
    /// <remarks>The holder must pass it to <see cref="LeaseHandle.Hold"/>. Otherwise the lease is renewed only once more.</remarks>
    public LeaseTable IssueToken(LeaseId id, ApplyContext context)
    {
        var (entry, token) = (Entries[id], LastToken + 1);
        var dated = entry.FirstToken == 0 ? entry with { FirstToken = token, Since = context.WallClock } : entry;
        return this with { LastToken = token, Entries = Entries.SetItem(id, dated with { LastToken = token }) };
    }

    /// <summary>Ends a lease, if it exists. Do that only when its holder asks for it: the holder may rely on it until it expires.</summary>
    public LeaseTable Remove(LeaseId id)
    {
        var rest = Entries.Remove(id);
        return this with { Entries = rest, NextCheck = rest.IsEmpty ? TimeSpan.MaxValue : NextCheck };
    }

    /// <summary>Applies a command for the leases.</summary>
    /// <returns>The new table; the leases that have expired, oldest first; and what the result of the command must carry.</returns>
    public (LeaseTable Table, IReadOnlyList<LeaseId> Expired, LeaseResult Result) Apply(LeaseCommand command, ApplyContext context)
    {
        var table = Advance(context);
        return command switch
        {
            LeaseCommand.Renew renew => table.Renew(renew, context),
            LeaseCommand.SetDeadlines(var silent) =>
                (silent.Fold(table, (current, lease) => current.SetDeadline(lease, context)), [], LeaseResult.Done),
            LeaseCommand.Expire => table.AdvancePause(context.ElapsedTime).Expire(context.ElapsedTime),
            LeaseCommand.Revoke(var id) => table.Revoke(id),
            _ => throw Unreachable.Case(command),
        };
    }

    /// <summary>Returns the timer that lets leases expire. There is none while all holders renew.</summary>
    /// <param name="wrap">The state machine's <see cref="ILeaseStateMachine{TState, TCommand, TResult}.Wrap"/>.</param>
    public Option<Timer<TCommand>> GetNextTimer<TCommand>(Func<LeaseCommand, TCommand> wrap)
    {
        ArgumentNullException.ThrowIfNull(wrap);
        var due = Durations.Min(NextCheck, PauseEnd);
        return due == TimeSpan.MaxValue ? None : new Timer<TCommand>(due, wrap(new LeaseCommand.Expire()));
    }

    /// <summary>Refuses all further renewals of the leases. They stay for one lifetime, since their holders may still be at work.</summary>
    /// <remarks>The latest holders are missing, so the table <see cref="IsPaused"/> for its longest lifetime: 10 s to 1 min.</remarks>
    public LeaseTable ApplyRestore(ApplyContext context)
    {
        var pause = Durations.Min(Durations.Max(LongestLifetime, MinRestorePause), MaxRestorePause);
        return Entries.Aggregate(this with { PauseEnd = context.ElapsedTime, PendingPause = pause }, (table, lease) =>
            table.Set(lease.Key, lease.Value with { IsRevoked = true, Deadline = context.ElapsedTime + lease.Value.Lifetime }));
    }

    internal bool CanRenew(LeaseId id, long token) => Entries.GetValueOrDefault(id) is { IsRevoked: false } entry
        && (token == 0 || (token >= entry.FirstToken && token <= entry.LastToken));

    internal IReadOnlyList<string> Describe(LeaseId id, DateTimeOffset since, DateTimeOffset now)
    {
        var age = TimeSpan.FromSeconds(Math.Max(0, (long)(now - since).TotalSeconds));
        return [Entries[id].Process, TextFormat.Invariant($"{age}"), Entries[id].IsRevoked ? $"{id} (revoked)" : $"{id}"];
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

    /// <remarks>
    /// A process may be able to send although it sees no changes any more. It must not keep a lock or partition unknowingly.
    /// </remarks>
    private (LeaseTable, IReadOnlyList<LeaseId>, LeaseResult) Renew(LeaseCommand.Renew renew, ApplyContext context)
    {
        var (table, refused, outdated) = (this, new List<long>(), new List<long>());
        foreach (var (number, token) in renew.Claims)
        {
            var id = new LeaseId(renew.Holder, number);
            if (renew.SeenToken > LastToken || !CanRenew(id, token)) refused.Add(number);
            else if (token < Entries[id].RequiredToken) outdated.Add(number);
            else table = table.Set(id, Entries[id].Renew(context));
        }

        return (table, [], new() { Refused = new(refused), Outdated = new(outdated) });
    }

    /// <remarks>It sets no deadline. Only the leader knows the latest renewal in memory, and sets one when renewals stop.</remarks>
    private (LeaseTable, IReadOnlyList<LeaseId>, LeaseResult) Revoke(LeaseId id) => Entries.GetValueOrDefault(id) is { } entry
        ? (Set(id, entry with { IsRevoked = true }), [], LeaseResult.Done)
        : (this, [], new() { Refused = Array(id.Number) });

    private LeaseTable SetDeadline(SilentLease silent, ApplyContext context) =>
        Entries.GetValueOrDefault(silent.Id) is { HasDeadline: false } entry && entry.Version == silent.Version
            ? Set(silent.Id, entry with { Deadline = context.ElapsedTime + Durations.Min(silent.Remaining, entry.Lifetime) })
            : this;

    private (LeaseTable, IReadOnlyList<LeaseId>, LeaseResult) Expire(TimeSpan now)
    {
        var due = Entries.Where(lease => lease.Value.Deadline <= now).OrderBy(lease => lease.Value.Deadline);
        var expired = due.Select(lease => lease.Key).ToList();
        var rest = Entries.RemoveRange(expired);
        var pauseEnd = now + rest.Count * CheckPausePerLease;
        var firstDeadline = rest.Values.Select(entry => entry.Deadline).DefaultIfEmpty(TimeSpan.MaxValue).Min();
        return (this with { Entries = rest, NextCheck = firstDeadline > pauseEnd ? firstDeadline : pauseEnd }, expired, LeaseResult.Done);
    }
}

/// <summary>A lease as the cluster knows it.</summary>
/// <param name="Deadline">On the replicated clock. The maximum while a leader's <see cref="LeaseWatch"/> keeps the time instead.</param>
/// <param name="Process">Names the holder for operators.</param>
/// <param name="Since">The wall-clock time of its first fencing token, and before that of its grant.</param>
/// <param name="Term">That of the latest renewal in the log.</param>
/// <param name="Version">The index of that renewal.</param>
/// <param name="FirstToken">The first fencing token that was issued to it, or 0.</param>
/// <param name="RequiredToken">
/// Its latest token at the time of that renewal. The next renewal must show at least this one. If the newest token were required, a
/// holder that keeps getting new tokens could never renew.
/// </param>
/// <param name="IsRevoked">Whether an operator has revoked it, or it comes from before a restore.</param>
internal sealed record LeaseEntry(
    TimeSpan Lifetime, TimeSpan Deadline, string Process, DateTimeOffset Since, ulong Term = 0, ulong Version = 0, long FirstToken = 0,
    long LastToken = 0, long RequiredToken = 0, bool IsRevoked = false)
{
    [JsonIgnore]
    public bool HasDeadline => Deadline != TimeSpan.MaxValue;

    public LeaseEntry Renew(ApplyContext context) =>
        this with { Deadline = TimeSpan.MaxValue, Term = context.Term.Value, Version = context.Index.Value, RequiredToken = LastToken };
}
