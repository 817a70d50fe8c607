namespace RxRaft.Samples.KeyValue;

public sealed class ReadCommandsTests
{
    [Fact]
    public void TTL_is_the_time_until_the_deadline_by_the_clock_of_the_store()
    {
        var store = (Store.Empty with { Now = 1000 })
            .Put(Key.FromText("k"), new StoredValue(Bytes.Empty, Some(3400 + StoreStateMachine.RoundingMargin)))
            .Put(Key.FromText("forever"), new StoredValue(Bytes.Empty, None));

        Assert.Equal(("2", "2400"), (store.Read("TTL k").Format(), store.Read("PTTL k").Format()));
        Assert.Equal(("-1", "-2"), (store.Read("TTL forever").Format(), store.Read("TTL missing").Format()));
    }
}
