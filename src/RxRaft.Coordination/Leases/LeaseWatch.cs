using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>When the leader of one term has last heard of each lease. It renews leases without the log, and finds silent ones.</summary>
/// <remarks>
/// <para>
/// A lease ends only by a deadline, and only a leader gives one: after it has stopped renewing that version of the lease, and for the
/// time that it has promised. It renews only while it holds its leader lease (§6.4.1), and a later leader waits for the end of that.
/// </para>
/// <para>
/// A new leader gives all leases a deadline at once, and each holder removes its own with one renewal in the log. So further elections
/// do not start the time of a dead holder again, as they did in etcd (#9395). Nor can an old leader end a lease that the new one has
/// renewed (etcd #15247): it knows only an older version.
/// </para>
/// </remarks>
internal sealed record LeaseWatch(Term Term, int RenewalsPerLifetime)
{
    private ImmutableDictionary<LeaseId, Contact> Contacts { get; init; } = ImmutableDictionary<LeaseId, Contact>.Empty;

    /// <summary>The end and the length of the leader's latest stall.</summary>
    private (TimeSpan End, TimeSpan Length) LastStall { get; init; }

    /// <summary>Renews a lease in memory. Only while the node holds its leader lease.</summary>
    /// <returns>Also the reply; null if the renewal needs the log.</returns>
    public (LeaseWatch Watch, LeaseResult? Result) Renew(LeaseTable table, LeaseCommand.Renew renew, TimeSpan now)
    {
        if (table.Entries.GetValueOrDefault(renew.Lease) is not { IsRevoked: false } entry) return (this, null);
        if (renew.KnownToken > entry.LastToken) return (this, null);        // this state machine is behind

        var contact = GetContact(renew.Lease, entry, now);
        var result = table.Answer(renew, contact.RequiredToken);
        if (result.IsOutdated) return (this, result);
        if (entry.HasDeadline || contact.IsSilent) return (this, null);

        var renewed = contact with { Time = now, RequiredToken = entry.GetRequiredToken(result.Changes) };
        return (this with { Contacts = Contacts.SetItem(renew.Lease, renewed) }, result);
    }

    /// <summary>Returns the leases that need a deadline. Only after the leader leases of all earlier terms have ended.</summary>
    public (LeaseWatch Watch, SilentLease[] Silent) FindSilent(LeaseTable table, TimeSpan now)
    {
        if (table.Entries.Count == 0 && Contacts.IsEmpty) return (this, []);

        var (contacts, silent) = (Contacts.ToBuilder(), new List<SilentLease>());
        foreach (var (id, entry) in table.Entries)
        {
            if (entry.HasDeadline || entry.Term > Term.Value) continue;

            var contact = GetContact(id, entry, now);
            var silence = now - contact.Time;
            if (silence > GetMaxSilence(entry.Lifetime)) contact = contact with { IsSilent = true };
            if (contact.IsSilent) silent.Add(new(id, entry.Version, entry.Lifetime - silence, FollowsStall(contact, entry)));
            contacts[id] = contact;
        }

        if (contacts.Count > table.Entries.Count) contacts.RemoveRange(Contacts.Keys.Where(id => !table.Entries.ContainsKey(id)));
        return (this with { Contacts = contacts.ToImmutable() }, [.. silent]);
    }

    /// <summary>Subtracts a stall of the leader from the time for which each holder has been silent. That shortens no lease.</summary>
    public LeaseWatch ExcludeStall(TimeSpan stall, TimeSpan now)
    {
        var contacts = Contacts.ToBuilder();
        foreach (var (id, contact) in Contacts) contacts[id] = contact with { Time = Durations.Min(contact.Time + stall, now) };
        return this with { Contacts = contacts.ToImmutable(), LastStall = (now, stall) };
    }

    /// <summary>Whether the stall may have cost the holder its lease.</summary>
    /// <remarks>A renewal that arrives soon after it proves nothing: TCP can deliver one after its sender has exited.</remarks>
    private bool FollowsStall(Contact contact, LeaseEntry entry) =>
        LastStall.Length >= entry.Lifetime / 3 && contact.Time - LastStall.End < entry.Lifetime;

    /// <summary>A little more than the time between renewals. If the holder is only late, that costs two commands.</summary>
    private TimeSpan GetMaxSilence(TimeSpan lifetime) => lifetime / RenewalsPerLifetime + lifetime / 16;

    /// <remarks>A version that is seen for the first time counts from now: all promises for it were made earlier.</remarks>
    private Contact GetContact(LeaseId id, LeaseEntry entry, TimeSpan now) =>
        Contacts.TryGetValue(id, out var contact) && contact.Version == entry.Version
            ? contact
            : new(entry.Version, now, IsSilent: entry.Term != Term.Value, entry.RequiredToken);

    /// <param name="IsSilent">Whether a deadline for this version may be on its way through the log.</param>
    /// <param name="RequiredToken">See <see cref="LeaseEntry.IsKnown"/>.</param>
    private readonly record struct Contact(ulong Version, TimeSpan Time, bool IsSilent, long RequiredToken);
}
