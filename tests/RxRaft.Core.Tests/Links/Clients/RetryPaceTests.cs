using RxRaft.Links;

namespace RxRaft.Tests;

public sealed class RetryPaceTests
{
    [Theory]
    [InlineData(7, 900, 7)]
    [InlineData(900, 8, 8)]
    [InlineData(0, -5, 1)]
    public void Backoff_is_limited_by_the_age_of_the_route_and_the_deadline_but_never_zero(int routeAge, int timeLeft, int expected)
    {
        Assert.Equal(Ms(expected), RetryPace.GetBackoff(failures: 10, Ms(routeAge), Ms(timeLeft), new(1)));
    }
}
