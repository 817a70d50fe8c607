using RxRaft.Links;
using static RxRaft.Links.FeedEffect;
using static RxRaft.Links.FeedInput;
using static RxRaft.Tests.ClientRouteTests;

namespace RxRaft.Tests;

public sealed class FeedRouteTests
{
    private static readonly Rejected Full = new(new RequestOutcome.Rejected(RejectionCause.TooManySubscribers, "full"));

    private readonly ReducerRun<FeedRoute, FeedInput, FeedEffect> run =
        new(new(Initial, MaxSilence: Ms(3_000), new(1)), new Tick(LastPartialFrameAt: Time(0)));

    /// <summary>The feed comes from the leader on link 1. Link 2 reaches a follower.</summary>
    public FeedRouteTests()
    {
        Change(new RouteInput.Start(Seq("a", "b")));
        Change(Opened(1, leader: 1));
        Change(Opened(2, leader: 1));
    }

    [Fact]
    public void Feed_moves_to_a_new_leader()
    {
        Assert.Equal(MoveTo(2), Change(Opened(2, leader: 2, term: 2)));
    }

    [Fact]
    public void Feed_leaves_a_follower_whose_connection_has_ended()
    {
        run.Given(new Ended(), new MessageArrived(), new MessageRead());

        Assert.Equal(MoveTo(1), Change(Lost(2)));
    }

    [Fact]
    public void Silent_node_is_left()
    {
        Assert.True(run.WaitUntil(3_000) is [(3_000, Unsubscribe), (3_000, Subscribe { Link: 2 })]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Incomplete_or_unread_message_is_no_silence(bool isComplete)
    {
        run.Given(isComplete ? new MessageArrived() : new FragmentArrived());

        Assert.Empty(run.WaitUntil(60_000));
    }

    [Fact]
    public void Full_link_is_no_silence()
    {
        Assert.Empty(run.WaitUntil(60_000, () => new Tick(LastPartialFrameAt: Time(run.Now - 1))));
    }

    [Fact]
    public void Credit_returns_for_every_two_messages_that_were_read()
    {
        run.Given(new MessageArrived(), new MessageArrived());

        Assert.Empty(run.When(new MessageRead()));
        Assert.Equal([new Grant(2)], run.When(new MessageRead()));
    }

    [Fact]
    public void Next_node_is_asked_only_when_all_messages_were_read()
    {
        run.Given(new MessageArrived(), new Ended());

        Assert.True(run.When(new MessageRead()) is [Subscribe { Link: 2 }]);
    }

    [Fact]
    public void Reset_is_accepted_only_when_no_node_has_the_commands()
    {
        Assert.Equal(MoveTo(2), run.When(new ResetRequired(Cause: 7)));
        Assert.Equal(MoveTo(1, resetCause: 7), run.When(new ResetRequired(Cause: 8)));
    }

    [Fact]
    public void Reset_is_not_accepted_without_a_leader()
    {
        Change(Lost(2));
        Change(Opened(1, leader: 0));

        Assert.Equal([new Unsubscribe()], run.When(new ResetRequired(Cause: 7)));
    }

    [Fact]
    public void Reset_is_not_accepted_while_the_client_still_connects_to_another_node()
    {
        Change(new RouteInput.LinkChanged(2, new LinkCondition.Connecting()));

        Assert.Equal([new Unsubscribe()], run.When(new ResetRequired(Cause: 7)));
    }

    [Fact]
    public void New_subscription_fails_if_all_nodes_are_full()
    {
        run.Given(Full);

        Assert.Contains(new Fail(Full.Rejection), run.When(Full));
    }

    [Fact]
    public void Subscription_that_was_served_waits_for_room()
    {
        run.Given(new MessageArrived(), new MessageRead(), Full, Full);

        Assert.True(run.WaitUntil(10) is [(>= 5, Subscribe { Link: 1 })]);
    }

    [Fact]
    public void Other_rejection_ends_the_feed_at_once()
    {
        var rejection = new RequestOutcome.Rejected(RejectionCause.InvalidRequest, "no such filter");

        Assert.Equal([new Fail(rejection)], run.When(new Rejected(rejection)));
    }

    private static FeedEffect[] MoveTo(long link, Option<int> resetCause = default) =>
        [new Unsubscribe(), new Subscribe(link, resetCause, Credit: 4)];

    private FeedEffect[] Change(RouteInput input) => run.When(new RouteChanged(run.State.Route.Step(input, Time(run.Now)).State));
}
