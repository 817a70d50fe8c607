namespace RxRaft.Links;

/// <summary>Identifies the socket with which one attempt tries one IP address.</summary>
internal sealed record SocketId(long Race, HostAddress Target);

/// <summary>A socket on its way to a connection.</summary>
internal sealed record RacingSocket(SocketId Id, ConnectStep Step, MonotonicTime StartedAt, MonotonicTime Deadline);

/// <summary>One attempt to connect to a host, past every step that is slow or dead: Happy Eyeballs, RFC 8305.</summary>
/// <remarks>
/// The IPv6 and the IPv4 addresses are looked up separately, and tried in turns. The next address starts when the previous one has failed,
/// or has stayed in one step for <see cref="DialOptions.AttemptDelay"/>. The earlier ones continue, because the host may only be far
/// away. Unlike in the RFC, an address wins only after the whole handshake: a relay may accept connections for a host that is gone.
/// </remarks>
internal sealed record AddressRace
{
    /// <summary>The longest wait for the lookup of the preferred family, after the other one has answered (§3).</summary>
    private static readonly TimeSpan ResolutionDelay = TimeSpan.FromMilliseconds(50);

    private readonly DialOptions settings;
    private readonly Option<HostAddress> lastWorking;
    private readonly MonotonicTime lookupDeadline;

    /// <param name="id">Unique among the attempts for this host.</param>
    /// <param name="address">A name or an IP address.</param>
    /// <param name="lastWorking">The IP address of the latest connection. It is tried first, if the name still has it.</param>
    /// <param name="settings">The times.</param>
    /// <param name="now">The start.</param>
    public AddressRace(long id, HostAddress address, Option<HostAddress> lastWorking, DialOptions settings, MonotonicTime now)
    {
        (Id, Address, this.lastWorking, this.settings) = (id, address, lastWorking, settings);
        lookupDeadline = now + settings.Timeout;
        if (!address.IsName) Untried = Seq1(address);
        else if (address.Family != IpFamily.Any) Lookups = Seq1(address);
        else if (settings.SupportsIPv6) Lookups = Seq(address with { Family = IpFamily.V6 }, address with { Family = IpFamily.V4 });
        else Lookups = Seq1(address with { Family = IpFamily.V4 });
    }

    public long Id { get; }

    public HostAddress Address { get; }

    /// <summary>The lookups for which it waits.</summary>
    public Seq<HostAddress> Lookups { get; private init; }

    public Seq<RacingSocket> Sockets { get; private init; }

    /// <summary>Whether its result is no longer needed.</summary>
    public bool IsAbandoned { get; private init; }

    /// <summary>Whether one of its IP addresses has accepted the connection, and its handshake runs.</summary>
    public bool IsHandshaking => Sockets.Exists(socket => socket.Step > ConnectStep.Tcp);

    public bool HasEnded => Lookups.IsEmpty && Untried.IsEmpty && Sockets.IsEmpty;

    /// <summary>Whether the name has had any IP address.</summary>
    public bool HasTriedAddress => Latest.IsSome;

    /// <remarks>Most names have addresses of only one family, so a missing one is worth no message.</remarks>
    public FailedAttempt Result => new(Address, Failures.Keep(failure => !HasTriedAddress || failure.Error != ConnectError.NotFound));

    public MonotonicTime Deadline => MonotonicTime.Min(
        MonotonicTime.Min(Lookups.IsEmpty ? MonotonicTime.Never : lookupDeadline, Untried.IsEmpty ? MonotonicTime.Never : NextStart),
        Sockets.GetEarliest(socket => socket.Deadline));

    private Seq<HostAddress> Untried { get; init; }

    private Seq<ConnectFailure> Failures { get; init; }

    /// <summary>The IP address that has started last.</summary>
    private Option<HostAddress> Latest { get; init; }

    private MonotonicTime NextStart { get; init; }

    private IpFamily PreferredFamily => lastWorking.Case is HostAddress address ? address.Family : IpFamily.V6;

    public AddressRace OnAnswer(LookupAnswer answer, MonotonicTime now) =>
        !Lookups.Exists(answer.Name.Equals) ? this
        : answer.Addresses.IsEmpty ? OnFailure(new(ConnectStep.Lookup, answer.Name, ConnectError.NotFound, answer.Problem), now)
        : EndLookup(answer.Name, now) with { Untried = Untried.ConcatStrict(answer.Addresses) };

    /// <summary>Returns the IP address to try now: first the one that has worked last, and then the families take turns (§4).</summary>
    public Option<HostAddress> FindDueAddress(MonotonicTime now) => now < NextStart
        ? None
        : Untried.Find(target => lastWorking.Is(target)) || Untried.Find(IsOfNextFamily) || Untried.HeadOrNone();

    public AddressRace Try(HostAddress target, MonotonicTime now) => this with
    {
        Untried = Untried.Keep(other => other != target),
        Sockets = Sockets.Add(new(new(Id, target), ConnectStep.Tcp, now, now + settings.Timeout)),
        Latest = target,
        NextStart = now + DialOptions.AttemptDelay,
    };

    public AddressRace OnStep(HostAddress target, ConnectStep step, MonotonicTime now) => this with
    {
        Sockets = Sockets.Update(socket => socket.Id.Target == target, socket => socket with { Step = step }),
        NextStart = Latest.Is(target) ? now + DialOptions.AttemptDelay : NextStart,
    };

    public AddressRace OnFailure(ConnectFailure failure, MonotonicTime now)
    {
        var ended = failure.Step == ConnectStep.Lookup ? EndLookup(failure.Target, now) : EndSocket(failure.Target, now);
        return ended with { Failures = Failures.Add(failure) };
    }

    public AddressRace EndSocket(HostAddress target, MonotonicTime now) => this with
    {
        Sockets = Sockets.Keep(socket => socket.Id.Target != target),
        NextStart = Latest.Is(target) ? now : NextStart,
    };

    /// <summary>Returns a failure for each lookup and socket whose time is over.</summary>
    public Seq<ConnectFailure> FindTimeouts(MonotonicTime now)
    {
        var lookups = Lookups.Filter(_ => now >= lookupDeadline).Map(name => CreateTimeout(ConnectStep.Lookup, name));
        var sockets = Sockets.Filter(socket => now >= socket.Deadline).Map(socket => CreateTimeout(socket.Step, socket.Id.Target));
        return lookups.ConcatStrict(sockets);
    }

    /// <summary>Starts nothing more. Running handshakes finish, or the other side would log them as rejected.</summary>
    public AddressRace Abandon() =>
        this with { IsAbandoned = true, Lookups = [], Untried = [], Sockets = Sockets.Keep(socket => socket.Step > ConnectStep.Tcp) };

    private ConnectFailure CreateTimeout(ConnectStep step, HostAddress target) =>
        new(step, target, ConnectError.TimedOut, TextFormat.Invariant($"No answer within {settings.Timeout.TotalSeconds:0.###} s"));

    private bool IsOfNextFamily(HostAddress target) =>
        Latest.Case is HostAddress latest ? target.Family != latest.Family : target.Family == PreferredFamily;

    private AddressRace EndLookup(HostAddress name, MonotonicTime now)
    {
        var remaining = Lookups.Keep(other => other != name);
        var firstStart = remaining.Exists(other => other.Family == PreferredFamily) ? now + ResolutionDelay : now;
        return this with { Lookups = remaining, NextStart = HasTriedAddress ? NextStart : firstStart };
    }
}
