using RxRaft.Links;
using static RxRaft.Links.LinkEffect;
using static RxRaft.Links.LinkInput;

namespace RxRaft.Tests;

public sealed class PeerLinkTests
{
    internal static readonly LinkOptions Settings =
        new(KeepAliveInterval: Ms(50), HandshakeTimeout: Ms(2_000), FrameTimeout: Ms(3_000), UnresponsivePeerTimeout: Ms(10_000));

    private static readonly PeerWelcome Welcome = new(RoundTrip: Ms(0), PongInterval: Ms(200), PreviousSilence: Ms(0), "here:1");
    private static readonly Traffic Unanswered = new() { UnansweredSince = Time(0) };
    private static readonly Welcomed NewConnection = new(Welcome, Unanswered);
    private static readonly Dial StartDialing = new(new DialInput.Start());

    private readonly ReducerRun<PeerLink, LinkInput, LinkEffect> run = new(new(S2, Settings), new Tick(Unanswered));

    public PeerLinkTests() => run.Given(NewConnection);

    /// <summary>The traffic of a connection that carries messages and Pongs all the time.</summary>
    private Traffic Lively => new() { BytesReceived = (long)run.Now, BatchesSent = (long)run.Now };

    [Fact]
    public void Only_an_idle_connection_gets_pings()
    {
        Assert.Equal([(200, new Ping()), (400, new Ping())], run.WaitUntil(400));
        Assert.Empty(run.WaitUntil(1_000, () => new Tick(Lively)));
    }

    [Fact]
    public void No_ping_follows_directly_on_a_pong()
    {
        Assert.Equal([(400, new Ping())], run.WaitUntil(400, () => new Tick(new() { BytesReceived = 1 })));
    }

    [Fact]
    public void Pong_that_waits_to_be_read_is_not_overdue()
    {
        run.WaitUntil(9_000, () => new Tick(Unanswered with { IsReaderBehind = true }));

        Assert.True(run.State.IsAnswering);
    }

    [Fact]
    public void Overdue_connection_stays_open_while_the_link_dials()
    {
        Assert.Equal([(450, StartDialing)], run.WaitUntil(9_999).FindAll(step => step.Effect is not Ping));
        Assert.False(run.State.IsAnswering);
    }

    [Fact]
    public void Silent_connection_is_closed_without_a_replacement()
    {
        run.WaitUntil(9_999);

        Assert.True(run.WaitUntil(10_000) is [(_, Close), (_, Dial(DialInput.Redial))]);
    }

    [Fact]
    public void Stalled_write_closes_the_connection_although_pongs_arrive()
    {
        Assert.True(run.WaitUntil(9_000, () => new Tick(Lively with { IsWriting = true })) is [(3_200, Close), (_, Dial)]);
    }

    [Fact]
    public void New_connection_replaces_an_overdue_one_and_gets_twice_its_time()
    {
        run.WaitUntil(450);

        Assert.True(run.When(NewConnection) is [Close, UseNew]);
        Assert.Contains((1_350, StartDialing), run.WaitUntil(2_000, () => new Tick(new() { UnansweredSince = Time(450) })));
    }

    [Fact]
    public void Old_connection_that_answers_first_is_kept()
    {
        run.WaitUntil(450);

        Assert.Equal([new DiscardNew()], run.When(new Welcomed(Welcome, Lively)));
    }

    [Fact]
    public void Late_pong_does_not_save_a_connection_on_which_the_peer_receives_nothing()
    {
        run.WaitUntil(450);

        Assert.True(run.When(new Welcomed(Welcome with { PreviousSilence = Ms(450) }, Lively)) is [Close, UseNew]);
    }

    [Fact]
    public void Search_continues_for_the_time_of_a_handshake_after_answers_have_returned()
    {
        run.WaitUntil(450);

        Assert.Equal([(2_600, new Dial(new DialInput.Stop()))], run.WaitUntil(9_000, () => new Tick(Lively)));
    }

    [Theory]
    [InlineData(0, 0, 450)]
    [InlineData(300, 0, 1_050)]
    [InlineData(0, 1, 900)]
    [InlineData(0, 100, 3_600)]
    public void Overdue_time_grows_with_the_round_trip_and_with_repeated_replacements(int roundTrip, int replacements, int expected)
    {
        var connection = new PeerConnection(Welcome with { RoundTrip = Ms(roundTrip) }, Time(0), new(Ms(50), Time(50)), replacements);

        Assert.Equal(Ms(expected), connection.OverdueTime);
    }

    [Fact]
    public void Connection_with_old_certificates_is_drained_before_it_is_replaced()
    {
        Assert.Equal([StartDialing], run.When(new TrustChanged(new Trust.Outdated())));
        Assert.Equal([new Drain()], run.When(NewConnection));
        Assert.True(run.When(new Closed("read to its end")) is [Close, UseNew]);
    }

    [Fact]
    public void Drain_ends_after_one_interval()
    {
        run.Given(new TrustChanged(new Trust.Outdated()), NewConnection);

        Assert.True(run.WaitUntil(50) is [(50, Close), (50, UseNew)]);
    }

    [Fact]
    public void Untrusted_connection_ends_after_the_time_of_a_handshake()
    {
        run.Given(new TrustChanged(new Trust.Lost("expired")));

        Assert.Equal((2_200, new Close("expired")), run.WaitUntil(9_000, () => new Tick(Lively))[0]);
    }

    [Theory]
    [InlineData("there:1", 1_999, false)]
    [InlineData("there:1", 2_000, true)]
    [InlineData("here:1", 2_000, false)]
    public void Process_that_announces_another_address_is_left_after_a_while(string expected, int time, bool isLeft)
    {
        run.WaitUntil(time, () => new Tick(Lively));

        var effects = run.When(new ExpectedAt(Seq1(expected), new("here", 1, IpFamily.Any, IsName: true)));

        Assert.Equal(isLeft, effects is [Dial(DialInput.SkipAddress), Close, Dial(DialInput.Redial)]);
    }

    [Fact]
    public void Loss_is_reported_once_when_a_refusal_follows_the_end_of_the_connection()
    {
        run.Given(new Refused(), new Closed("reset"));

        Assert.Equal([new ReportLoss()], run.When(new Refused()));
        Assert.Empty(run.When(new Refused()));
    }

    [Fact]
    public void Loss_is_reported_only_after_the_last_message_of_the_peer()
    {
        run.Given(new InboundOpened(), new Closed("reset"), new Refused());

        Assert.Equal([new ReportLoss()], run.When(new InboundEnded()));
    }

    [Fact]
    public void Connection_from_the_peer_ends_the_backoff_and_voids_a_refusal()
    {
        run.Given(new InboundOpened(), new Closed("reset"), new Refused());

        Assert.Equal([new Dial(new DialInput.RetryNow())], run.When(new InboundOpened()));
        Assert.Empty(run.When(new InboundEnded()));
    }
}
