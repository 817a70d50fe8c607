using RxRaft.Links;

namespace RxRaft.Tests;

public sealed class ObservationPaceTests
{
    private static readonly ObservationPace Idle = new(Time(0));

    [Theory]
    [InlineData(10, 40)]
    [InlineData(1_000, 500)]
    public void Pause_is_four_times_the_cost_up_to_a_limit(int cost, int pause)
    {
        Assert.Equal(Ms(pause), Idle.AfterValue(Ms(cost), Time(100)).GetPause(Time(100)));
    }

    [Fact]
    public void Short_pauses_are_added_up()
    {
        var once = Idle.AfterValue(Ms(1), Time(0));

        Assert.Equal((Ms(0), Ms(8)), (once.GetPause(Time(0)), once.AfterValue(Ms(1), Time(0)).GetPause(Time(0))));
    }
}
