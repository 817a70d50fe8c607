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
    public void Key_expires_with_the_first_batch_after_its_deadline_which_the_clock_asks_for()
    {
        var store = Store.Empty.Apply(time: 980, Set(new Lifetime.For(10)));

        Assert.False(StoreClock.NeedsUpdate(store, now: 985));
        Assert.True(store.Apply(time: 985).Find(K).IsSome);
        Assert.True(StoreClock.NeedsUpdate(store, now: 1000));
        Assert.True(store.Apply(time: 1000).Find(K).IsNone);
    }

    private static Change Set(Lifetime lifetime) =>
        new Change.Set(K, Bytes.FromText("v"), SetCondition.Always, lifetime, ReturnsOldValue: false);
}
