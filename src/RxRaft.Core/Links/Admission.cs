using LanguageExt.ClassInstances;
using Next = RxRaft.Decision<RxRaft.Links.Admission, RxRaft.Links.AdmissionEffect>;

namespace RxRaft.Links;

/// <summary>What happens to the <see cref="Admission"/>. A later connection has a higher number.</summary>
internal closed record AdmissionInput
{
    public sealed record Tick : AdmissionInput;

    /// <summary>A new connection has come from the host with this IP address.</summary>
    public sealed record Accepted(long Connection, string Host) : AdmissionInput;

    public sealed record BytesArrived(long Connection) : AdmissionInput;

    /// <summary>Its handshake has succeeded or failed, or it has ended before that.</summary>
    public sealed record Left(long Connection) : AdmissionInput;
}

/// <summary>What the <see cref="Admission"/> wants done.</summary>
internal closed record AdmissionEffect
{
    public sealed record ShakeHands(long Connection) : AdmissionEffect;

    public sealed record TimeOut(long Connection, string Reason) : AdmissionEffect;

    /// <summary>Closes a connection to make room for another.</summary>
    public sealed record Evict(long Connection, string Reason) : AdmissionEffect;
}

/// <summary>Decides which of the accepted connections may shake hands, and for how long.</summary>
/// <remarks>
/// If a new connection took the slot of a running handshake, many clients that return at once would close each other's. So it waits.
/// A connection that sends nothing never gets a slot, and one that stalls loses it after half of the timeout if another one waits.
/// </remarks>
/// <param name="MaxHandshakes">The number of slots.</param>
/// <param name="MaxWaiting">The number of connections that may wait for a slot, or for their first bytes.</param>
/// <param name="Timeout">The limit for the first bytes, and then again for the handshake.</param>
internal sealed record Admission(int MaxHandshakes, int MaxWaiting, TimeSpan Timeout) : IReducer<Admission, AdmissionInput, AdmissionEffect>
{
    private const string Evicted = "Closed to make room for a new connection";

    public MonotonicTime Deadline => MonotonicTime.Min(
        Waiting.OldestSilent.Case is AcceptedConnection silent ? silent.Since + Timeout : MonotonicTime.Never,
        Running.IsEmpty ? MonotonicTime.Never : Running.Head.Since + (IsCrowded ? Timeout / 2 : Timeout));

    private WaitingConnections Waiting { get; init; } = new();

    /// <summary>Oldest first.</summary>
    private Seq<AcceptedConnection> Running { get; init; }

    /// <summary>Closed handshakes keep their slots until they have left, because the check of a certificate may still run.</summary>
    private Seq<AcceptedConnection> Closing { get; init; }

    /// <summary>Whether a connection waits for a slot that is not about to become free.</summary>
    private bool IsCrowded => Waiting.ReadyCount > Closing.Count;

    public Next Step(AdmissionInput input, MonotonicTime now) => Apply(input, now).Then(state => state.FillSlot(now));

    private Next Apply(AdmissionInput input, MonotonicTime now) => input switch
    {
        AdmissionInput.Accepted(var id, var host) => (this with { Waiting = Waiting.Add(new(id, host, now)) }).LimitWaiting(),
        AdmissionInput.BytesArrived(var id) => this with { Waiting = Waiting.MarkReady(id) },
        AdmissionInput.Left(var id) => Remove(id),
        AdmissionInput.Tick => TimeOutSilent(now).ThenEach(Running, (state, entry) => state.CheckHandshake(entry, now)),
    };

    /// <summary>Closes the oldest connection of the host that has the most. So a host that floods replaces only its own.</summary>
    private Next LimitWaiting()
    {
        if (Waiting.Count <= MaxWaiting) return this;

        var oldest = Waiting.OldestOfLargestHost;
        var reason = TextFormat.Invariant($"{Evicted}: {MaxWaiting} were waiting for their handshakes");
        return new(Remove(oldest.Id), new AdmissionEffect.Evict(oldest.Id, reason));
    }

    private Next FillSlot(MonotonicTime now)
    {
        if (Running.Count + Closing.Count >= MaxHandshakes || Waiting.ReadyCount == 0) return this;

        var next = SelectNext();
        return new(Remove(next.Id) with { Running = Running.Add(next with { Since = now }) }, new AdmissionEffect.ShakeHands(next.Id));
    }

    /// <summary>Returns the newest connection of the hosts with the fewest handshakes. Under overload, old ones have timed out.</summary>
    private AcceptedConnection SelectNext()
    {
        var handshakes = Running.ConcatStrict(Closing).Fold(
            Map<OrdStringOrdinal, string, int>(), (counts, entry) => counts.AddOrUpdate(entry.Host, count => count + 1, 1));

        // With one more host than those that have handshakes, at least one has none. So no older connection can be chosen.
        var candidates = Waiting.GetNewestReady(handshakes.Count + 1);
        return (AcceptedConnection)candidates.FindBest(candidate => -handshakes.Find(candidate.Host).IfNone(0));
    }

    private Next TimeOutSilent(MonotonicTime now)
    {
        var (waiting, timeouts) = (Waiting, Seq<AdmissionEffect>());
        while (waiting.OldestSilent.Case is AcceptedConnection oldest && now >= oldest.Since + Timeout)
        {
            waiting = waiting.Remove(oldest.Id);
            timeouts = timeouts.Add(new AdmissionEffect.TimeOut(oldest.Id, $"Nothing arrived within {Timeout}"));
        }

        return new(this with { Waiting = waiting }, timeouts);
    }

    private Next CheckHandshake(AcceptedConnection entry, MonotonicTime now)
    {
        if (now >= entry.Since + Timeout)
            return Close(entry, new AdmissionEffect.TimeOut(entry.Id, $"The handshake was not complete within {Timeout}"));
        if (now >= entry.Since + Timeout / 2 && IsCrowded)
            return Close(entry, new AdmissionEffect.Evict(entry.Id, $"{Evicted}: the handshake was not complete within {Timeout / 2}"));
        return this;
    }

    private Next Close(AcceptedConnection entry, AdmissionEffect effect) =>
        new(Remove(entry.Id) with { Closing = Closing.Add(entry) }, effect);

    private Admission Remove(long id) => this with
    {
        Waiting = Waiting.Remove(id),
        Running = Running.Keep(entry => entry.Id != id),
        Closing = Closing.Keep(entry => entry.Id != id),
    };
}
