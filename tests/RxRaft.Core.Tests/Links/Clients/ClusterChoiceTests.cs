using RxRaft.Links;
using static RxRaft.Links.RouteEffect;
using static RxRaft.Links.RouteInput;
using static RxRaft.Tests.ClientRouteTests;

namespace RxRaft.Tests;

/// <summary>Which cluster a client with three addresses uses.</summary>
public sealed class ClusterChoiceTests
{
    private static readonly ClusterIdentity Production = new(1ul << 32), Staging = new(2ul << 32);
    private static readonly ClusterIdentity Restored = Production.CreateSuccessor(random: 5);

    private readonly ReducerRun<ClientRoute, RouteInput, RouteEffect> run = new(new(ProbeInterval: Ms(1_000)), new Tick());

    public ClusterChoiceTests() => run.Given(new Start(Seq("a", "b", "c")));

    private ClusterIdentity Used => run.State.Best.Map(link => link.Status.Cluster).IfNone(ClusterIdentity.None);

    [Fact]
    public void Majority_of_the_addresses_decides_and_not_the_first_answer()
    {
        run.Given(Answer(3, Staging), Answer(1, Production));
        Assert.Equal(ClusterIdentity.None, Used);

        run.Given(Answer(2, Production));
        Assert.Equal(Production, Used);
    }

    [Fact]
    public void One_node_is_enough_after_a_second()
    {
        run.Given(Answer(1, Production));

        run.WaitUntil(1_000);

        Assert.Equal(Production, Used);
    }

    [Fact]
    public void Tie_is_reported_and_not_broken()
    {
        run.Given(Answer(1, Production), Answer(3, Staging));

        AssertUnused("other addresses lead to another cluster");
    }

    [Fact]
    public void Node_that_a_recovery_has_left_behind_causes_no_tie()
    {
        run.Given(Answer(1, Production, leader: 0), Answer(3, Restored));

        run.WaitUntil(1_000);

        Assert.Equal(Restored, Used);
    }

    [Fact]
    public void Cluster_of_one_node_is_not_taken_for_one_with_three_addresses()
    {
        run.Given(Answer(3, Staging, knownNodes: 1));

        AssertUnused("too few nodes");
    }

    [Fact]
    public void Blank_node_gets_no_requests()
    {
        run.Given(Answer(1, ClusterIdentity.None), Answer(2, ClusterIdentity.None));

        AssertUnused("no cluster yet");
    }

    [Fact]
    public void Other_cluster_gets_no_requests_even_in_an_outage()
    {
        GivenOutage();

        run.Given(Answer(3, Staging));

        AssertUnused($"this client uses {Production}");
        Assert.True(run.State.Replacement.IsNone);
    }

    [Fact]
    public void Address_of_another_cluster_is_dialed_again_and_reported_once()
    {
        run.Given(Answer(1, Production), Answer(2, Production), Answer(3, Staging));
        Assert.Single(run.WaitUntil(1_000), step => step.Effect is Report);

        run.Given(Answer(3, Staging));

        Assert.Equal(new Reconnect(3), Assert.Single(run.WaitUntil(2_000)).Effect);
    }

    [Fact]
    public void Cluster_that_was_founded_anew_is_named_but_not_followed()
    {
        GivenOutage();

        run.Given(Answer(1, Staging), Answer(2, Staging));

        AssertUnused("restart this process");
        Assert.Equal(Some(Staging), run.State.Replacement);
    }

    [Fact]
    public void Restored_cluster_is_followed_once_it_serves_although_an_old_node_has_returned()
    {
        GivenOutage();

        run.Given(Answer(3, Production, leader: 0), Answer(1, Restored, leader: 0));
        Assert.Equal(Production, Used);

        run.Given(Answer(1, Restored));
        Assert.Equal(Restored, Assert.Single(run.State.OpenLinks).Status.Cluster);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Restored_cluster_is_not_followed_while_the_own_one_serves_or_elects(ulong leader)
    {
        run.Given(Answer(1, Production, leader), Answer(2, Production, leader), Answer(3, Restored));

        Assert.Equal(Production, Used);
    }

    [Fact]
    public void Client_never_returns_to_a_cluster_that_it_has_left()
    {
        GivenOutage();

        run.Given(Answer(1, Restored), Lost(1), Answer(2, Production), Answer(3, Production));

        AssertUnused($"this client uses {Restored}");
    }

    [Fact]
    public void Client_that_has_started_after_a_restore_neither_follows_the_old_cluster_nor_asks_for_a_restart()
    {
        run.Given(Answer(1, Restored), Answer(2, Restored), Lost(1), Lost(2));

        run.Given(Answer(2, Production), Answer(3, Production));

        AssertUnused("restored later");
        Assert.True(run.State.Replacement.IsNone);
    }

    [Fact]
    public void New_client_takes_a_restored_node_that_knows_only_itself()
    {
        run.Given(Answer(1, Restored, knownNodes: 1));

        run.WaitUntil(5_000);

        Assert.Equal(Restored, Used);
    }

    private static LinkChanged Answer(long link, ClusterIdentity cluster, ulong leader = 1, uint knownNodes = 3)
    {
        var members = Seq<MemberAddress>(new(S1, "a"), new(S2, "b"), new(S3, "c"));
        var status = new ServerStatus(new((ulong)link), Term: cluster.Value, leader, IsReady: true, members);
        var restoreTerm = new Term(cluster == Restored ? 9ul : 0);
        return new(link, new LinkCondition.Open(status with { Cluster = cluster, RestoreTerm = restoreTerm, KnownNodes = knownNodes }));
    }

    private void GivenOutage() => run.Given(Answer(1, Production), Answer(2, Production), Lost(1), Lost(2));

    private void AssertUnused(string problem)
    {
        run.WaitUntil(5_000);
        Assert.Empty(run.State.OpenLinks);
        Assert.Contains(problem, run.State.Problems, StringComparison.Ordinal);
    }
}
