using System.Linq;
using CsCheck;

namespace RxRaft.Samples.KeyValue;

public sealed class StoreStateMachineTests
{
    private static readonly StoreStateMachine StateMachine = new();
    private static readonly Key K = Key.FromText("k");

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void State_machine_behaves_like_a_mutable_dictionary() => Generators.Batches.Array[0, 40].Sample(batches =>
    {
        var (store, reference) = (Store.Empty, new ReferenceStore());
        foreach (var batch in batches)
        {
            (store, var results) = StateMachine.Apply(store, batch);

            Assert.Equal(reference.Apply(batch), results.Select(ReferenceStore.ConvertResult));
            Assert.Equal(
                reference.Entries.Where(entry => !(entry.Value.Deadline <= store.Now)).OrderBy(entry => entry.Key, StringComparer.Ordinal),
                ReferenceStore.GetVisibleEntries(store).OrderBy(entry => entry.Key, StringComparer.Ordinal));
        }
    }, iter: 1000);

    [Fact]
    public void Apply_does_not_modify_the_previous_store() => Gen.Select(Generators.Stores, Generators.Batches).Sample((store, batch) =>
    {
        var before = new StoreSerializer().SerializeToArray(store);
        StateMachine.Apply(store, batch);
        Assert.Equal(before, new StoreSerializer().SerializeToArray(store));
    }, iter: 200);

    [Fact]
    public void Expirations_contain_each_key_with_a_deadline_once_and_no_other() => Generators.Stores.Sample(store => Assert.Equal(
        store.Entries.Where(entry => entry.Value.Deadline.IsSome)
            .Select(entry => new Expiration(entry.Value.Deadline.IfNone(0), entry.Key)).OrderBy(expiration => expiration),
        store.Expirations), iter: 300);

    [Fact]
    public void Store_keeps_no_reference_to_the_buffer_of_the_log_entry()
    {
        var entry = new ChangeBatchSerializer().SerializeToArray(new ChangeBatch(1, Seq1(Set("v", new Lifetime.Forever()))));
        var (store, _) = StateMachine.Apply(Store.Empty, new ChangeBatchSerializer().Deserialize(entry));

        entry.AsSpan().Clear();

        Assert.Equal("v", $"{store.GetValue(K).IfNone(Bytes.Empty)}");
    }

    [Fact]
    public void Key_expires_right_after_its_lifetime_and_does_not_return()
    {
        var store = Store.Empty.Apply(time: 1000, Set("v", new Lifetime.For(10)));

        Assert.True(store.Apply(time: 1010).Find(K).IsSome);
        Assert.True(store.Apply(time: 1011).Find(K).IsNone);
        Assert.True(store.Apply(time: 1011).Apply(time: 1000).Find(K).IsNone);
    }

    [Fact]
    public void Many_keys_expire_at_the_same_time_but_are_removed_by_several_batches()
    {
        var changes = toSeq(Enumerable.Range(0, 2500)).Map(i => (Change)new Change.Set(
            Key.FromText($"{i}"), Bytes.Empty, SetCondition.Always, new Lifetime.For(5), ReturnsOldValue: false)).Strict();
        var (store, _) = StateMachine.Apply(Store.Empty, new ChangeBatch(0, changes));

        var expired = store.Apply(time: 100);

        Assert.Equal(1500, expired.Count);
        Assert.True(expired.SortedKeys.All(key => expired.Find(key).IsNone));
        Assert.Equal(0, expired.Apply(time: 100).Apply(time: 100).Count);
    }

    [Theory]
    [InlineData("0", true)]
    [InlineData("-9223372036854775808", true)]
    [InlineData("9223372036854775807", true)]
    [InlineData("9223372036854775808", false)]
    [InlineData("", false)]
    [InlineData("-", false)]
    [InlineData("-0", false)]
    [InlineData("007", false)]
    [InlineData("+1", false)]
    [InlineData("1 ", false)]
    [InlineData("1.0", false)]
    public void Integer_is_accepted_only_in_its_canonical_form(string text, bool isAccepted) =>
        Assert.Equal(isAccepted, StoreStateMachine.ParseInteger(Bytes.FromText(text)).IsSome);

    [Fact]
    public void Append_is_rejected_if_the_value_would_exceed_the_limit()
    {
        var store = Store.Empty.Apply(time: 0, new Change.Append(K, new Bytes(new byte[StoreStateMachine.MaxValueBytes])));

        var (newStore, results) = StateMachine.Apply(
            store, new ChangeBatch(0, Seq1<Change>(new Change.Append(K, Bytes.FromText("x")))));

        Assert.Equal(RejectionReason.ValueTooLong, Assert.IsType<ChangeResult.Rejected>(results.Single()).Reason);
        Assert.Equal(StoreStateMachine.MaxValueBytes, newStore.GetValue(K).IfNone(Bytes.Empty).Length);
    }

    private static Change Set(string value, Lifetime lifetime) =>
        new Change.Set(K, Bytes.FromText(value), SetCondition.Always, lifetime, ReturnsOldValue: false);
}
