namespace RxRaft.Protocol;

/// <summary>What the cluster remembers of a stream with a name.</summary>
/// <param name="Session">The session of its latest run. It may have expired.</param>
/// <param name="AppliedCount">The commands that were applied in all its sessions. One that has thrown does not count.</param>
internal readonly record struct NamedStream(SessionId Session, long AppliedCount)
{
    /// <summary>The fingerprint of the last of those, by which the next run notices another sequence. 0 if it is unknown.</summary>
    /// <remarks>It is kept from library level 2 on, until a new feature level may write the same command differently.</remarks>
    public ulong LastCommand { get; init; }
}

/// <summary>Applies <see cref="Payload.ClaimStream"/>.</summary>
/// <remarks>Unlike a session (§6.3), a name never expires: its next attempt would begin at 0, and apply every command again.</remarks>
internal static class NamedStreams
{
    /// <summary>Returns the sessions after a claim, and the number of applied commands or a rejection.</summary>
    public static (SessionTable Table, RequestOutcome<StreamProgress> Outcome) Claim(
        SessionTable table, Payload.ClaimStream claim)
    {
        var name = new StreamName(claim.Name);
        var stream = table.Streams.Find(name).IfNone(new NamedStream(SessionId.None, AppliedCount: 0));
        var success = new RequestOutcome<StreamProgress>.Applied(new(stream.AppliedCount, stream.LastCommand));
        if (stream.Session == claim.Session && !claim.Forgets) return (table, success);       // a repetition

        var hasOtherRun = claim.Previous != SessionId.None && claim.Previous != stream.Session;
        if (hasOtherRun || stream.Session.Value > claim.Session.Value)
            return Reject(RejectionCause.StreamFenced, $"another caller has opened or forgotten the stream '{claim.Name}' meanwhile");

        var fenced = table.ById.Remove(stream.Session);
        if (claim.Forgets) return (table with { ById = fenced.Remove(claim.Session), Streams = table.Streams.Remove(name) }, success);

        if (fenced.Find(claim.Session).Case is not StoredSession session)
            return Reject(RejectionCause.SessionExpired, $"the cluster has dropped the new session of '{claim.Name}': run it again");
        if (session is not { Stream: null, NextSequence.Case: 1UL })
            return Reject(RejectionCause.InvalidRequest, $"the stream '{claim.Name}' needs an ordered session that is still unused");
        if (stream.Session == SessionId.None && table.Streams.Count >= claim.MaxStreams)
            return Reject(RejectionCause.TooManyStreams, DescribeLimit(table, claim.MaxStreams));

        var claimed = table with
        {
            ById = fenced.SetItem(claim.Session, session with { Stream = name }),
            Streams = table.Streams.AddOrUpdate(name, stream with { Session = claim.Session }),
        };
        return (claimed, success);

        (SessionTable, RequestOutcome<StreamProgress>) Reject(RejectionCause cause, string reason) =>
            (table, new RequestOutcome<StreamProgress>.Rejected(cause, reason));
    }

    /// <summary>Removes each <see cref="NamedStream.LastCommand"/>.</summary>
    public static SessionTable RemoveFingerprints(SessionTable table) => table with
    {
        Streams = table.Streams.Fold(table.Streams, (streams, name, stream) => streams.SetItem(name, stream with { LastCommand = 0 })),
    };

    private static string DescribeLimit(SessionTable table, int limit)
    {
        var oldest = (Name: "", Session: ulong.MaxValue);
        foreach (var (name, stream) in table.Streams)
            if (stream.Session.Value < oldest.Session) oldest = (name.Text, stream.Session.Value);

        return TextFormat.Invariant($"{nameof(Limits.MaxNamedStreams)} is {limit}, and all are in use: raise it, or call ")
            + $"ForgetStreamAsync for streams that will never run again. The oldest one is '{oldest.Name}'";
    }
}
