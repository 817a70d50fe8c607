namespace RxRaft.Tests;

/// <summary>Which commands a leader refuses when its states have reached their limit, here 1,000 bytes.</summary>
public sealed class StateQuotaTests
{
    private const string Main = PartLevel.Main, Locks = "locks";

    [Theory]
    [InlineData(989, false)]
    [InlineData(990, true)]
    public void Large_part_is_refused_when_all_parts_together_have_reached_the_limit(long mainBytes, bool isRefused) =>
        Assert.Equal(isRefused, StateQuota.FindRefusal(CreateLeader(mainBytes), Main) is RequestOutcome.Rejected);

    [Fact]
    public void Small_part_of_a_full_state_is_served() => Assert.Null(StateQuota.FindRefusal(CreateLeader(990), Locks));

    [Fact]
    public void Part_that_was_not_measured_waits_while_the_state_is_full() =>
        Assert.IsType<RequestOutcome.Busy>(StateQuota.FindRefusal(CreateLeader(990), "settings"));

    private static NodeState CreateLeader(long mainBytes)
    {
        var sizes = new StateSizes(Seq(new PartSize(Main, mainBytes), new PartSize(Locks, 10)), Limit: 1_000);
        return StateQuota.OnMeasured(Given.EstablishedLeader(), sizes).State;
    }
}
