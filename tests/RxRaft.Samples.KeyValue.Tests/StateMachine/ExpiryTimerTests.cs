namespace RxRaft.Samples.KeyValue;

public sealed class ExpiryTimerTests
{
    private static readonly Key K = Key.FromText("k");

    [Theory]
    [InlineData(0, null)]               // no key has a deadline
    [InlineData(5000, 1000)]
    [InlineData(300, 300)]
    [InlineData(long.MaxValue, 1000)]
    public void Clock_is_updated_every_second_and_at_deadlines_while_there_are_any(long deadline, int? due)
    {
        var store = deadline == 0 ? Store.Empty : Store.Empty.Put(K, new StoredValue(Bytes.Empty, Some(deadline)));

        Assert.Equal(due, GetDueTime(store));
    }

    [Fact]
    public void Key_expires_with_the_batch_of_its_timer()
    {
        var store = Store.Empty.Apply(time: 980, Set(new Lifetime.For(10)));

        var due = GetDueTime(store)!.Value;

        Assert.True(store.Apply(time: due - 1).Find(K).IsSome);
        Assert.Equal(0, store.Apply(time: due).Count);
    }

    private static long? GetDueTime(Store store) =>
        (long?)new StoreStateMachine().GetNextTimer(store)?.AtElapsedTime?.ElapsedTime.TotalMilliseconds;

    private static Change Set(Lifetime lifetime) =>
        new Change.Set(K, Bytes.FromText("v"), SetCondition.Always, lifetime, ReturnsOldValue: false);
}
