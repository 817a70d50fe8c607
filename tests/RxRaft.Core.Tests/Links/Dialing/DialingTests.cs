using System.Collections.Generic;
using System.Linq;
using RxRaft.Links;
using static RxRaft.Links.DialEffect;
using static RxRaft.Links.DialInput;

namespace RxRaft.Tests;

public sealed class DialingTests
{
    private static readonly HostAddress Name = new("peer", 1, IpFamily.Any, IsName: true);
    private static readonly HostAddress V4 = new("10.0.0.1", 1, IpFamily.V4, false), V6 = new("fd00::1", 1, IpFamily.V6, false);
    private static readonly SocketId FirstV4 = new(0, V4), FirstV6 = new(0, V6);
    private static readonly DialOptions Client = new(Ms(2_000), new(Ms(50), Ms(1_000))), Peer = Client with { ProbeInterval = Ms(50) };

    [Fact]
    public void Attempts_of_a_peer_overlap_and_use_its_addresses_in_turns()
    {
        var run = Dial(Peer, V4, V6);

        Assert.Equal([(50, new Connect(new(1, V6))), (100, new Connect(new(2, V4)))], run.WaitUntil(100));
    }

    [Fact]
    public void At_most_64_attempts_overlap()
    {
        var further = Dial(Peer with { ProbeInterval = Ms(1) }, V4).WaitUntil(1_999);

        Assert.Equal(63, further.Count(step => step.Effect is Connect));
    }

    [Fact]
    public void Client_makes_one_attempt_at_a_time_until_its_timeout()
    {
        var run = Dial(Client, V4);

        Assert.True(run.WaitUntil(2_000) is [(2_000, Close), (2_000, ReportFailure)]);
    }

    [Fact]
    public void First_handshake_with_an_IP_address_is_not_tentative_and_has_no_rival()
    {
        var run = Dial(Peer, V4);
        run.WaitUntil(50);

        Assert.Equal([new Close(new(1, V4)), new ShakeHands(FirstV4, IsTentative: false)], run.When(new Accepted(FirstV4)));
        Assert.Empty(run.WaitUntil(1_999));
    }

    [Fact]
    public void Handshake_after_a_connection_is_tentative()
    {
        var run = Dial(Peer, V4);
        run.Given(new Accepted(FirstV4), new Succeeded(FirstV4), new Redial(Ms(1)));

        Assert.Equal([new ShakeHands(new(1, V4), IsTentative: true)], run.When(new Accepted(new(1, V4))));
    }

    [Fact]
    public void Slow_TLS_handshakes_get_few_rivals() =>
        Assert.Equal([250, 1_250, 2_250, 3_250], AcceptUntil(RedialWithTls(), 4_000));

    [Fact]
    public void Handshake_of_an_abandoned_attempt_still_delays_the_next()
    {
        var run = RedialWithTls();

        run.Given(new Stop(), new Start());

        Assert.Equal([250], AcceptUntil(run, 1_000));
    }

    [Fact]
    public void Sign_of_life_allows_one_attempt_beside_a_stalled_handshake()
    {
        var run = RedialWithTls();

        Assert.Equal([new Connect(new(2, V4))], run.When(new RetryNow()));
        run.Given(new Accepted(new(2, V4)));
        Assert.Empty(AcceptUntil(run, 999));
    }

    [Fact]
    public void IPv4_waits_only_briefly_for_the_lookup_of_IPv6()
    {
        var run = Dial(Client, Name);
        run.Given(Answer(V4));

        Assert.Equal([(50, new Connect(FirstV4))], run.WaitUntil(1_000));
    }

    [Fact]
    public void Next_address_starts_when_the_previous_one_stays_in_one_step()
    {
        var run = DialBothFamilies();
        run.WaitUntil(100);
        run.Given(new Accepted(FirstV6));

        Assert.Equal([(350, new Connect(FirstV4))], run.WaitUntil(1_000));
    }

    [Fact]
    public void Refusal_of_an_address_that_never_worked_starts_the_next_one_and_is_not_reported()
    {
        Assert.Equal([new Close(FirstV6), new Connect(FirstV4)], DialBothFamilies().When(Refuse(FirstV6)));
    }

    [Fact]
    public void Refusal_of_the_address_that_has_worked_is_reported_at_once()
    {
        var run = DialBothFamilies();
        run.Given(new Accepted(FirstV6), new Succeeded(FirstV6), new Redial(Ms(1)));

        Assert.Contains(new ReportRefusal(), run.When(Refuse(new(1, V6))));
    }

    [Fact]
    public void First_complete_handshake_wins_and_the_other_one_may_finish()
    {
        var run = DialBothFamilies();
        run.WaitUntil(250);
        run.Given(new Accepted(FirstV6), new Accepted(FirstV4));

        Assert.Equal([new Deliver(FirstV4)], run.When(new Succeeded(FirstV4)));
        Assert.Equal([new Close(FirstV6)], run.When(new Succeeded(FirstV6)));
    }

    [Fact]
    public void Only_the_first_of_equal_failures_is_new()
    {
        var reports = Dial(Peer, V4).WaitUntil(2_100).Select(step => step.Effect).OfType<ReportFailure>();

        Assert.Equal([true, false, false], reports.Select(report => report.IsNew));
    }

    [Fact]
    public void Failures_are_listed_by_how_far_they_got_and_then_by_family_and_address()
    {
        ConnectFailure[] ordered =
        [
            new(ConnectStep.Tls, V6, ConnectError.Rejected, "rejected"),
            new(ConnectStep.Tcp, V4, ConnectError.Refused, "refused"),
            new(ConnectStep.Tcp, V4 with { Host = "9.0.0.1" }, ConnectError.Refused, "refused"),
            new(ConnectStep.Tcp, V6 with { Host = "2001:db8::1" }, ConnectError.Refused, "refused"),
        ];

        Assert.Equal(ordered, new FailedAttempt(Name, toSeq(ordered).Rev()).Failures.ToArray());
    }

    [Fact]
    public void New_address_is_tried_at_once()
    {
        Assert.Equal([new Connect(new(1, V6))], Dial(Peer, V4).When(new SetAddresses(Seq(V4, V6))));
    }

    [Fact]
    public void Stop_closes_unanswered_sockets_and_ends_the_attempts()
    {
        var run = Dial(Peer, V4);

        Assert.Equal([new Close(FirstV4)], run.When(new Stop()));
        Assert.Empty(run.WaitUntil(9_000));
    }

    [Fact]
    public void Late_tick_still_ends_an_attempt()
    {
        var (_, effects) = Dial(Client, V4).State.Step(new Tick(), Time(2_001));

        Assert.Contains(new Close(FirstV4), effects.ToArray());
    }

    private static Answered Answer(HostAddress found) => new(new(Name with { Family = found.Family }, Seq1(found), ""));

    private static Failed Refuse(SocketId socket) => new(socket, new(ConnectStep.Tcp, socket.Target, ConnectError.Refused, "refused"));

    private static ReducerRun<Dialing, DialInput, DialEffect> Dial(DialOptions settings, params HostAddress[] addresses)
    {
        var run = new ReducerRun<Dialing, DialInput, DialEffect>(new(new(toSeq(addresses)), new(settings, new(1))), new Tick());
        run.Given(new Start());
        return run;
    }

    /// <summary>A connection has ended, and the first handshake after it has just begun.</summary>
    private static ReducerRun<Dialing, DialInput, DialEffect> RedialWithTls()
    {
        var run = Dial(Peer with { HandshakeSpacing = Ms(250) }, V4);
        run.Given(new Accepted(FirstV4), new Succeeded(FirstV4), new Redial(Ms(1)), new Accepted(new(1, V4)));
        return run;
    }

    /// <summary>Accepts each attempt at once, completes no handshake, and returns the times of the attempts.</summary>
    private static List<double> AcceptUntil(ReducerRun<Dialing, DialInput, DialEffect> run, int end)
    {
        var times = new List<double>();
        while (run.Now < end)
            foreach (var connect in run.WaitUntil(run.Now + 1).Select(step => step.Effect).OfType<Connect>())
            {
                times.Add(run.Now);
                run.Given(new Accepted(connect.Socket));
            }
        return times;
    }

    private static ReducerRun<Dialing, DialInput, DialEffect> DialBothFamilies()
    {
        var run = Dial(Client, Name);
        run.Given(Answer(V4), Answer(V6));
        return run;
    }
}
