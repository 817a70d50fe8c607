namespace RxRaft.Samples.KeyValue;

/// <summary>The wall clocks of the nodes do not decide when keys expire.</summary>
public sealed class ElapsedTimeTests
{
    private const long Today = 1_800_000_000_000, Hour = 3_600_000;

    private static readonly StoreStateMachine StateMachine = new();
    private static readonly Key Lock = new(Bytes.FromText("lock"));

    [Fact]
    public void Write_at_a_node_that_is_an_hour_ahead_does_not_end_a_lock() =>
        Assert.True(HasLock(Acquire(Store.Empty, 0, new Lifetime.For(600_000)), elapsed: 1_000, date: Today + Hour));

    [Fact]
    public void Key_expires_after_a_write_at_a_node_that_is_an_hour_ahead() =>
        Assert.False(HasLock(Acquire(Write(Store.Empty, 0, Today + Hour), 0, new Lifetime.For(2_000)), elapsed: 2_001));

    [Fact]
    public void Rounding_does_not_end_a_lock_early() => Assert.True(HasLock(Acquire(Store.Empty, 0.9, new Lifetime.For(10)), 10.8));

    [Fact]
    public void Date_becomes_a_duration()
    {
        var store = Acquire(Store.Empty, 50, new Lifetime.Until(Today + 100));

        Assert.Equal((true, false), (HasLock(store, 150), HasLock(store, 151)));
    }

    [Fact]
    public void Lock_keeps_its_time_through_a_snapshot()
    {
        var snapshot = new StoreSerializer().SerializeToArray(Acquire(Store.Empty, 5_000, new Lifetime.For(100)));

        var store = new StoreSerializer().Deserialize(snapshot);

        Assert.Equal((true, false), (HasLock(store, 5_100), HasLock(store, 5_101)));
    }

    [Fact]
    public void Key_has_its_full_lifetime_if_the_proposing_node_has_a_slow_clock()
    {
        var store = Write(Write(Store.Empty, 9_000, Today), 9_000, Today - Hour, SetLock(new Lifetime.For(10)));

        Assert.Equal(9_011, store.NextDeadline.IfNone(0));
        Assert.True(store.Find(Lock).IsSome);
    }

    private static Seq<Change> SetLock(Lifetime lifetime) =>
        Seq<Change>(new Change.Append(Lock, Bytes.FromText("held")), new Change.SetLifetime(Lock, lifetime));

    private static Store Acquire(Store store, double elapsed, Lifetime lifetime) => Write(store, elapsed, Today, SetLock(lifetime));

    private static bool HasLock(Store store, double elapsed, long date = Today) => Write(store, elapsed, date).Find(Lock).IsSome;

    private static Store Write(Store store, double elapsed, long date, Seq<Change> changes = default) =>
        StateMachine.Apply(store, new ChangeBatch(date, changes), new() { ElapsedTime = TimeSpan.FromMilliseconds(elapsed) }).State;
}
