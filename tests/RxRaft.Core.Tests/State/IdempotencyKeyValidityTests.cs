namespace RxRaft.Tests;

public sealed class IdempotencyKeyValidityTests
{
    private const long Day = TimeSpan.TicksPerDay;

    [Theory]
    [InlineData(1, 1, 0, 0, true)]
    [InlineData(Day, 5, 7, 7, true)]
    [InlineData(0, 1, 0, 0, false)]
    [InlineData(Day + 1, 1, 0, 0, false)]
    [InlineData(1, 0, 0, 0, false)]
    [InlineData(1, 1, -1, 0, false)]
    [InlineData(1, 1, 0, -1, false)]
    public void Key_needs_a_lifetime_up_to_a_day_room_for_itself_and_no_negative_time(
        long lifetime, int maxKeys, long knownTime, long callAge, bool isValid)
    {
        var key = new IdempotencyKey(Hash: 1, new(lifetime), maxKeys) { KnownTime = new(knownTime), CallAge = new(callAge) };

        Assert.Equal(isValid, key.IsValid);
    }
}
