using RxRaft.Links;

namespace RxRaft.Tests;

public sealed class ObservationPaceTests
{
    private static readonly ObservationPace Idle = new(Time(0));

    [Theory]
    [InlineData(10, 20)]
    [InlineData(1_000, 500)]
    public void Pause_is_twice_the_cost_up_to_a_limit(int cost, int pause)
    {
        Assert.Equal(Ms(pause), Idle.AfterWork(Time(100), Time(100 + cost)).GetPause(Time(100 + cost)));
    }

    [Fact]
    public void Short_pauses_are_added_up()
    {
        var once = Idle.AfterWork(Time(0), Time(2));

        Assert.Equal((Ms(0), Ms(8)), (once.GetPause(Time(2)), once.AfterWork(Time(2), Time(4)).GetPause(Time(4))));
    }
}
