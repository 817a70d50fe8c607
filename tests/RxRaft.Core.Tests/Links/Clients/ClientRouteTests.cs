using System.Collections.Generic;
using RxRaft.Links;
using static RxRaft.Links.RouteEffect;
using static RxRaft.Links.RouteInput;

namespace RxRaft.Tests;

public sealed class ClientRouteTests
{
    /// <summary>A client that has already chosen its cluster.</summary>
    internal static readonly ClientRoute Initial = new(ProbeInterval: Ms(1_000)) { Cluster = new(Own: new(7)) };

    private readonly ReducerRun<ClientRoute, RouteInput, RouteEffect> run = new(Initial, new Tick());

    public ClientRouteTests() => run.Given(new Start(Seq("a", "b")));

    [Theory]
    [InlineData(1, 1, 1, 1)]
    [InlineData(3, 3, 1, 2)]
    [InlineData(2, 3, 2, 1)]
    [InlineData(3, 0, 9, 2)]
    public void Requests_go_to_the_better_node_and_stay_at_an_equal_one(ulong leaderOf2, ulong leaderOf1, ulong termOf1, long best)
    {
        run.Given(Opened(2, leaderOf2), Opened(1, leaderOf1, termOf1));

        Assert.Equal(Some(best), run.State.Best.Map(link => link.Id));
    }

    [Fact]
    public void Links_are_idle_while_a_follower_confirms_the_leader()
    {
        run.Given(Opened(1, leader: 1), Opened(2, leader: 1));

        Assert.Equal((LinkUrgency.Idle, LinkUrgency.Standby), (run.State.GetUrgency(1), run.State.GetUrgency(2)));
    }

    [Theory]
    [InlineData(1, 1, 0)]
    [InlineData(1, 2, 1)]
    [InlineData(3, 1, 3)]
    public void All_links_are_urgent_without_a_confirmed_leader(ulong leaderOf1, ulong termOf1, ulong leaderOf2)
    {
        run.Given(Opened(1, leaderOf1, termOf1), Opened(2, leaderOf2));

        Assert.Equal((LinkUrgency.Urgent, LinkUrgency.Urgent), (run.State.GetUrgency(1), run.State.GetUrgency(2)));
    }

    [Fact]
    public void Link_is_urgent_until_its_first_status()
    {
        run.Given(Opened(2, leader: 1), Opened(1, leader: 1, members: [new(S3, "c")]));

        Assert.Equal(LinkUrgency.Urgent, run.State.GetUrgency(3));
    }

    [Fact]
    public void Leader_that_is_not_ready_loses_the_requests()
    {
        run.Given(Opened(2, leader: 1), Opened(1, leader: 1));

        Assert.True(run.When(Opened(1, leader: 1, isReady: false)) is [Switch({ Case: OpenLink { Id: 2 } })]);
    }

    [Theory]
    [InlineData(2, 1, false)]
    [InlineData(2, 2, true)]
    [InlineData(0, 1, true)]
    public void Open_requests_are_repeated_only_for_a_new_term_or_leader(ulong leader, ulong term, bool isSwitched)
    {
        run.Given(Opened(1, leader: 2));

        Assert.Equal(isSwitched, run.When(Opened(1, leader, term)) is [Switch]);
    }

    [Fact]
    public void Links_follow_the_members_that_no_configured_address_reaches()
    {
        run.Given(Opened(1, leader: 1));

        Assert.Equal([new AddLink(3, "c")], run.When(Opened(1, leader: 1, members: [new(S1, "own"), new(S3, "c")])));
        Assert.Equal([new RemoveLink(3)], run.When(Opened(1, leader: 1, members: [new(S1, "own")])));
    }

    [Fact]
    public void Problem_is_reported_once()
    {
        Assert.Equal([new Report("a", "refused")], run.When(Lost(1)));
        Assert.Empty(run.When(Lost(1)));
    }

    [Fact]
    public void Client_is_refused_only_when_every_address_serves_no_clients()
    {
        run.Given(Lost(1, servesNoClients: true), Lost(2));
        Assert.True(run.State.Refusal.IsNone);

        run.Given(Lost(2, servesNoClients: true));
        Assert.True(run.State.Refusal.IsSome);
    }

    [Fact]
    public void Address_that_may_be_a_load_balancer_is_probed_while_its_node_cannot_serve()
    {
        run.Given(Opened(1, leader: 0));

        Assert.Equal([(1_000, new AddLink(3, "a")), (2_000, new AddLink(4, "a"))], run.WaitUntil(2_000));
    }

    [Fact]
    public void Slow_probes_do_not_pile_up()
    {
        run.Given(Opened(1, leader: 0));

        Assert.Equal(2, run.WaitUntil(5_000).Count);
    }

    [Fact]
    public void Probes_become_rare_in_a_long_outage_and_are_quick_again_in_the_next()
    {
        run.Given(Opened(1, leader: 0));
        var seconds = new List<double>();
        while (run.Now < 30_000)
            if (run.WaitUntil(run.Now + 1_000) is [(var time, AddLink probe)])
            {
                seconds.Add(time / 1_000);
                run.Given(Opened(probe.Link, leader: 0));
            }

        run.Given(Opened(1, leader: 2), Opened(1, leader: 0));

        Assert.Equal([1, 2, 3, 4, 5, 6, 8, 12, 20, 28], seconds);
        Assert.Equal(2, run.WaitUntil(32_000).Count);
    }

    [Fact]
    public void Own_address_of_a_node_is_not_probed()
    {
        run.Given(Opened(1, leader: 0, members: [new(S1, "a")]));

        Assert.Empty(run.WaitUntil(9_000));
    }

    [Fact]
    public void Probe_that_finds_a_serving_node_replaces_the_link()
    {
        GivenProbe();

        Assert.True(run.When(Opened(3, leader: 2)) is [RemoveLink(1), Report, Switch({ Case: OpenLink { Id: 3 } })]);
    }

    [Fact]
    public void Probe_that_finds_no_better_node_is_closed()
    {
        GivenProbe();

        Assert.Equal([new RemoveLink(3)], run.When(Opened(3, leader: 0)));
    }

    [Fact]
    public void Client_is_connecting_only_until_the_first_attempt_at_each_address_has_ended()
    {
        run.Given(Opened(1, leader: 1));
        Assert.True(run.State.IsConnecting);

        run.Given(Lost(2));

        Assert.False(run.State.IsConnecting);
    }

    [Fact]
    public void Probes_end_when_the_node_serves_again()
    {
        GivenProbe();

        Assert.Contains(new RemoveLink(3), run.When(Opened(1, leader: 2)));
        Assert.Empty(run.WaitUntil(9_000));
    }

    /// <summary>A link has reached the node with its own number. Leader 0 is none.</summary>
    internal static LinkChanged Opened(long link, ulong leader, ulong term = 1, bool isReady = true, MemberAddress[]? members = null) =>
        new(link, new LinkCondition.Open(new(new((ulong)link), term, leader, isReady, toSeq(members ?? [])) { Cluster = new(7) }));

    internal static LinkChanged Lost(long link, bool servesNoClients = false) =>
        new(link, new LinkCondition.Failed("refused", servesNoClients));

    private void GivenProbe()
    {
        run.Given(Opened(1, leader: 0));
        run.WaitUntil(1_000);
    }
}
