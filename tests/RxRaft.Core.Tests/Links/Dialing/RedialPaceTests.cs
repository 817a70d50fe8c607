using RxRaft.Links;
using static RxRaft.Links.ConnectError;

namespace RxRaft.Tests;

public sealed class RedialPaceTests
{
    private static readonly MonotonicTime Now = Time(0);
    private static readonly RedialPace Client = new(new(Ms(2_000), new(Ms(100), Ms(1_000))), new(1));
    private static readonly RedialPace Peer = Client with { Options = Client.Options with { ProbeInterval = Ms(10) } };

    [Fact]
    public void Peer_keeps_probing_while_the_network_fails()
    {
        Assert.All([TimedOut, Refused, ConnectError.Unreachable], outcome => Assert.Equal(Time(10), Fail(Peer, outcome).NextAttempt));
    }

    [Fact]
    public void Peer_backs_off_after_failures_that_persist()
    {
        Assert.All([Closed, NotFound, Rejected], outcome => Assert.InRange(Fail(Peer, outcome).NextAttempt.SinceStart, Ms(50), Ms(100)));
    }

    [Fact]
    public void Peer_backs_off_after_too_many_handshakes_without_a_connection()
    {
        var twice = ShakeHands(ShakeHands(Peer with { Options = Peer.Options with { MaxQuickHandshakes = 2 } }));

        Assert.Equal(Time(10), twice.NextAttempt);
        Assert.InRange(ShakeHands(twice).NextAttempt.SinceStart, Ms(50), Ms(100));
    }

    [Fact]
    public void Client_backs_off_further_after_every_failure()
    {
        Assert.InRange(Fail(Fail(Client, Refused), TimedOut).NextAttempt.SinceStart, Ms(100), Ms(200));
    }

    [Fact]
    public void Spare_connection_backs_off_four_times_as_long_until_it_is_needed()
    {
        var spare = Fail(Client with { IsSpare = true }, Refused);
        var needed = spare with { IsSpare = false };

        Assert.InRange(spare.GetNextAttempt(runningHandshakes: 0).SinceStart, Ms(200), Ms(400));
        Assert.InRange(needed.GetNextAttempt(runningHandshakes: 0).SinceStart, Ms(50), Ms(100));
    }

    [Fact]
    public void Spare_connection_is_redialled_at_once_although_another_IP_address_has_failed()
    {
        var connected = Fail(Client with { IsSpare = true }, Refused).OnConnected();

        Assert.Equal(Time(9), connected.OnConnectionEnded(Ms(9), Time(9)).GetNextAttempt(runningHandshakes: 0));
    }

    [Fact]
    public void Dying_process_is_tried_twice_more_at_once_and_then_probed()
    {
        var twice = Fail(Fail(Peer.OnConnected().OnConnectionEnded(Ms(1), Now), Closed), Closed);

        Assert.Equal((Now, Time(10)), (twice.NextAttempt, Fail(twice, Closed).NextAttempt));
    }

    [Theory]
    [InlineData(999, false)]
    [InlineData(1_000, true)]
    public void Connection_is_redialled_at_once_unless_another_has_just_ended(int time, bool isAtOnce)
    {
        var pace = Peer.OnConnectionEnded(Ms(1), Now).OnConnectionEnded(Ms(1), Time(time));

        Assert.Equal(isAtOnce, pace.NextAttempt == Time(time));
    }

    [Theory]
    [InlineData(2_000, 200)]
    [InlineData(2_001, 100)]
    public void Only_a_connection_that_has_lasted_resets_the_backoff(int lifetime, int longest)
    {
        var pace = Fail(Client, Refused).OnConnectionEnded(Ms(lifetime), Now);

        Assert.InRange(Fail(pace, Refused).NextAttempt.SinceStart, Ms(longest / 2.0), Ms(longest));
    }

    [Fact]
    public void Sign_of_life_ends_the_backoff()
    {
        Assert.Equal(Now, Fail(Peer, Rejected).RetryNow().NextAttempt);
    }

    private static RedialPace ShakeHands(RedialPace pace) => pace.OnAttemptStarted(Now).OnHandshakeStarted(Now);

    private static RedialPace Fail(RedialPace pace, ConnectError outcome) => pace.OnAttemptStarted(Now).OnFailure(outcome, Now);
}
