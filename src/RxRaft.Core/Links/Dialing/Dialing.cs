using Next = RxRaft.Decision<RxRaft.Links.Dialing, RxRaft.Links.DialEffect>;

namespace RxRaft.Links;

/// <summary>Decides how to get a connection to one host: for peers, remote clients, probes and the tool.</summary>
/// <remarks>Each attempt is an <see cref="AddressRace"/>, <see cref="RedialPace"/> says when it starts, and the first one wins.</remarks>
internal sealed record Dialing(AddressRotation Addresses, RedialPace Pace) : IReducer<Dialing, DialInput, DialEffect>
{
    private const int MaxRaces = 64;
    private const int MaxRememberedFailures = 16;

    public MonotonicTime Deadline => MonotonicTime.Min(
        MonotonicTime.Min(MayStartRace ? NextAttempt : MonotonicTime.Never, Races.GetEarliest(race => race.Deadline)),
        SilenceDeadline);

    private DialOptions Options => Pace.Options;

    private bool IsWanted { get; init; }

    /// <summary>Oldest first.</summary>
    private Seq<AddressRace> Races { get; init; }

    private long StartedRaces { get; init; }

    private LookupCache Lookups { get; init; } = new();

    /// <summary>The IP address of the latest connection.</summary>
    private Option<HostAddress> LastWorking { get; init; }

    private Seq<string> ReportedFailures { get; init; }

    private SilentRefusal Silence { get; init; }

    private MonotonicTime SilenceDeadline => Races.GetEarliest(race => race.Sockets.GetEarliest(socket =>
        HasListenedAt(race, socket.Id.Target) ? Silence.GetDeadline(socket) : MonotonicTime.Never));

    /// <remarks>The handshakes of abandoned attempts count, too: they cost the same.</remarks>
    private MonotonicTime NextAttempt => Pace.GetNextAttempt(Races.Fold(0, (count, race) => count + (race.IsHandshaking ? 1 : 0)));

    private bool MayStartRace => IsWanted && Races.Count < MaxRaces && Races.ForAll(race => race.IsAbandoned || MayOverlap(race));

    public Next Step(DialInput input, MonotonicTime now) => Apply(input, now)
        .Then(state => state.StartRace(now))
        .Then(state => state.ForEachRace((current, race) => current.Advance(race, now)));

    private Next Apply(DialInput input, MonotonicTime now) => input switch
    {
        DialInput.Tick => ForEachRace((state, race) => state.TimeOut(race, now)).Then(state => state.ReportSilenceIfDue(now)),
        DialInput.Start => this with { IsWanted = true },
        DialInput.Redial(var lifetime, var wasClosedByHost) => this with
        {
            IsWanted = true,
            Pace = Pace.OnConnectionEnded(lifetime, now),
            Silence = wasClosedByHost ? Silence.OnClosedByHost(now) : Silence.Stop(),
        },
        DialInput.Stop => Stop(),
        DialInput.RetryNow => RetryNow(),
        DialInput.SetSpare(var isSpare) => this with { Pace = Pace with { IsSpare = isSpare } },
        DialInput.SetAddresses(var all) => Addresses.Has(all) ? this : RetryNow() with { Addresses = Addresses.Replace(all) },
        DialInput.SkipAddress => this with { Addresses = Addresses.Skip(Addresses.LastConnected) },
        DialInput.Answered(var answer) => OnAnswer(answer, now),
        DialInput.Accepted(var socket) => InRace(socket, race => OnAccepted(race, socket, now)),
        DialInput.StepBegan(var socket, var step) => InRace(socket, race => Set(race.OnStep(socket.Target, step, now))),
        DialInput.Succeeded(var socket) => InRace(socket, race => OnSucceeded(race, socket, now)),
        DialInput.Failed(var socket, var failure) => InRace(socket, race => OnFailure(race.Id, failure, now)),
    };

    /// <remarks>Only tentative handshakes may overlap. The first one with an IP address is not, which saves it a round trip.</remarks>
    private bool MayOverlap(AddressRace race) => Options.ProbeInterval.IsSome && (Pace.HasConnected || !race.IsHandshaking);

    /// <remarks>The host may never have listened at the other addresses of its name.</remarks>
    private bool HasListenedAt(AddressRace race, HostAddress target) =>
        race.Address == Addresses.Current && (!race.Address.IsName || LastWorking.Is(target));

    /// <remarks>The attempt continues, because its request may only have been lost.</remarks>
    private Next ReportSilenceIfDue(MonotonicTime now) =>
        now < SilenceDeadline ? this : new Next(this with { Silence = Silence.Stop() }, new DialEffect.ReportRefusal());

    private Dialing RetryNow() => this with { Pace = Pace.RetryNow(), Lookups = Lookups.ForgetAnswers() };

    private Next Stop() => (this with { IsWanted = false, Pace = Pace.OnStopped(), ReportedFailures = [] }).Abandon(_ => true);

    private Next StartRace(MonotonicTime now)
    {
        if (!MayStartRace || now < NextAttempt) return this;

        var race = new AddressRace(StartedRaces, Addresses.Next, LastWorking, Options, now);
        Next started = this with
        {
            Races = Races.Add(race),
            StartedRaces = StartedRaces + 1,
            Addresses = Addresses.Skip(race.Address),
            Pace = Pace.OnAttemptStarted(now),
        };
        return started.ThenEach(race.Lookups, (state, name) => state.LookUp(name, now));
    }

    private Next LookUp(HostAddress name, MonotonicTime now) =>
        Lookups.Find(name, now).Case is LookupAnswer answer ? PassToRaces(answer, now)
        : Lookups.IsRunning(name) ? this
        : new Next(this with { Lookups = Lookups.Start(name) }, new DialEffect.Resolve(name));

    private Dialing OnAnswer(LookupAnswer answer, MonotonicTime now) =>
        PassToRaces(answer, now) with { Lookups = Lookups.Add(answer, Options.Backoff.Max, now) };

    private Dialing PassToRaces(LookupAnswer answer, MonotonicTime now) =>
        this with { Races = Races.Map(race => race.OnAnswer(answer, now)).Strict() };

    private Next Advance(AddressRace race, MonotonicTime now) =>
        race.HasEnded ? End(race, now)
        : race.FindDueAddress(now).Case is HostAddress target
            ? new Next(Set(race.Try(target, now)), new DialEffect.Connect(new(race.Id, target)))
        : this;

    /// <summary>The address answers, so other attempts need no longer wait for it.</summary>
    private Next OnAccepted(AddressRace race, SocketId socket, MonotonicTime now)
    {
        var request = (RacingSocket)race.Sockets.Find(other => other.Id == socket);
        var accepted = Set(race.OnStep(socket.Target, ConnectStep.Hello, now)) with
        {
            Pace = Pace.OnHandshakeStarted(now),
            Silence = Silence with { RoundTrip = now - request.StartedAt },
        };
        return accepted.Abandon(other => !other.IsHandshaking && other.Address == race.Address)
            .With(new DialEffect.ShakeHands(socket, IsTentative: Pace.HasConnected || race.Address.IsName));
    }

    private Next OnSucceeded(AddressRace race, SocketId socket, MonotonicTime now)
    {
        var ended = Set(race.EndSocket(socket.Target, now));
        if (race.IsAbandoned) return new(ended, new DialEffect.Close(socket));

        var won = ended with { LastWorking = socket.Target, Addresses = Addresses.OnConnected(race.Address), Pace = Pace.OnConnected() };
        var request = (RacingSocket)race.Sockets.Find(other => other.Id == socket);
        won = won with { Silence = Silence.OnConnected(now - request.StartedAt) };
        return won.Stop().With(new DialEffect.Deliver(socket));
    }

    private Next TimeOut(AddressRace race, MonotonicTime now) => now < race.Deadline
        ? this
        : new Next(this).ThenEach(race.FindTimeouts(now), (state, failure) => state.OnFailure(race.Id, failure, now));

    /// <summary>Acts on the failure of one IP address at once, although the attempt may still wait for others.</summary>
    private Next OnFailure(long raceId, ConnectFailure failure, MonotonicTime now)
    {
        var race = (AddressRace)Races.Find(other => other.Id == raceId);
        var failed = Set(race.OnFailure(failure, now));
        if (failure.Step == ConnectStep.Lookup) return failed;

        var close = new DialEffect.Close(new(raceId, failure.Target));
        if (race.IsAbandoned) return new(failed, close);

        var hasListenedThere = HasListenedAt(race, failure.Target);
        var paced = new Next(failed with { Pace = Pace.OnFailure(failure.Error, now) }, close);
        return failure.Error == ConnectError.Refused && hasListenedThere ? paced.With(new DialEffect.ReportRefusal()) : paced;
    }

    private Next End(AddressRace race, MonotonicTime now)
    {
        var ended = this with { Races = Races.Keep(other => other.Id != race.Id) };
        if (race.IsAbandoned) return ended;

        var attempt = race.Result;
        if (race.HasTriedAddress) return ended.Report(attempt);

        var paced = ended with { Lookups = Lookups.ForgetAnswers(), Pace = Pace.OnFailure(attempt.Failures.Head.Error, now) };
        return paced.Report(attempt);
    }

    private Next Report(FailedAttempt attempt)
    {
        var text = $"{attempt.Address} {attempt.Message}";
        if (ReportedFailures.Exists(text.Equals)) return new(this, new DialEffect.ReportFailure(attempt, IsNew: false));

        var recent = ReportedFailures.CopyLast(Math.Min(ReportedFailures.Count, MaxRememberedFailures - 1));
        return new(this with { ReportedFailures = recent.Add(text) }, new DialEffect.ReportFailure(attempt, IsNew: true));
    }

    private Next Abandon(Func<AddressRace, bool> isSelected)
    {
        var unanswered = Races.Filter(isSelected).Bind(race => race.Sockets).Filter(socket => socket.Step == ConnectStep.Tcp);
        return new(
            this with { Races = Races.Update(isSelected, race => race.Abandon()) },
            unanswered.Map(DialEffect (socket) => new DialEffect.Close(socket.Id)).Strict());
    }

    /// <summary>Applies a rule to the race of a socket, unless that socket was closed.</summary>
    private Next InRace(SocketId socket, Func<AddressRace, Next> rule) =>
        Races.Find(race => race.Sockets.Exists(other => other.Id == socket)).Case is AddressRace found ? rule(found) : this;

    private Next ForEachRace(Func<Dialing, AddressRace, Next> rule) => new Next(this).ThenEach(Races, rule);

    private Dialing Set(AddressRace race) => this with { Races = Races.Update(other => other.Id == race.Id, _ => race) };
}
