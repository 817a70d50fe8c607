namespace RxRaft.Tests;

/// <summary>When a leader refuses commands because its states have reached their limit, here 1,000 bytes.</summary>
public sealed class StateQuotaTests
{
    [Theory]
    [InlineData(989, false)]
    [InlineData(990, true)]
    public void Command_is_refused_when_all_state_machines_together_have_reached_the_limit(long mainBytes, bool isRefused) =>
        Assert.Equal(isRefused, SpaceShortage.FindRefusal(CreateLeader(mainBytes), isEssential: false) is not null);

    [Fact]
    public void Essential_command_passes_a_full_state() => Assert.Null(SpaceShortage.FindRefusal(CreateLeader(5_000), isEssential: true));

    private static NodeState CreateLeader(long mainBytes)
    {
        var sizes = new StateSizes(
            Seq(new StateMachineSize(StateMachineLevel.Main, mainBytes), new StateMachineSize("locks", 10)), Limit: 1_000);
        return StateQuota.OnMeasured(Given.EstablishedLeader(), sizes).State;
    }
}
