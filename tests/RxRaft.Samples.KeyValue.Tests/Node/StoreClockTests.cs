namespace RxRaft.Samples.KeyValue;

public sealed class StoreClockTests
{
    private static readonly Key K = Key.FromText("k");

    [Theory]
    [InlineData(0, 0, false)]           // no key has a deadline
    [InlineData(5000, 999, false)]
    [InlineData(5000, 1000, true)]      // the last update was a second ago
    [InlineData(300, 299, false)]
    [InlineData(300, 300, true)]        // a deadline is reached
    public void Clock_is_updated_every_second_and_at_deadlines_while_there_are_any(long deadline, long now, bool needsUpdate)
    {
        var store = deadline == 0 ? Store.Empty : Store.Empty.Put(K, new StoredValue(Bytes.Empty, Some(deadline)));

        Assert.Equal(needsUpdate, StoreClock.NeedsUpdate(store, now));
    }

    [Fact]
    public void Key_expires_earlier_or_later_by_the_difference_between_node_clocks()
    {
        var set = Set(new Lifetime.For(10));
        var expiresEarly = Store.Empty.Apply(time: 900).Apply(time: 980, set);      // proposed at 1000 by the leader's clock
        var expiresLate  = Store.Empty.Apply(time: 5000).Apply(time: 1000, set);    // another node was 4 seconds ahead

        Assert.True(StoreClock.NeedsUpdate(expiresEarly, now: 1000));
        Assert.True(expiresEarly.Apply(time: 1000).Find(K).IsNone);
        Assert.False(StoreClock.NeedsUpdate(expiresLate, now: 5000));
        Assert.True(expiresLate.Apply(time: 5000).Find(K).IsSome);
    }

    private static Change Set(Lifetime lifetime) =>
        new Change.Set(K, Bytes.FromText("v"), SetCondition.Always, lifetime, ReturnsOldValue: false);
}
