using CsCheck;

namespace RxRaft.Samples.KeyValue;

/// <summary>Formats of commands, results and snapshots. They are stored, so that later versions must still read them.</summary>
public sealed class SerializerTests
{
    private static readonly Key K = Key.FromText("k");
    private static readonly Bytes V = Bytes.FromText("v");
    private static readonly StoreSerializer Stores = new();
    private static readonly ChangeBatchSerializer Batches = new();
    private static readonly ChangeResultsSerializer Results = new();

    [Fact]
    public void Commands_survive_a_round_trip() => Generators.Batches.Sample(batch => AssertRoundTrip(Batches, batch), iter: 1000);

    [Fact]
    public void Results_survive_a_round_trip() => Generators.Results.Array[0, 4].Sample(
        results => AssertRoundTrip(Results, toSeq(results).Strict()), iter: 1000);

    [Fact]
    public void Stores_survive_a_round_trip() => Generators.Stores.Sample(store =>
    {
        var bytes = Stores.SerializeToArray(store);
        var copy  = Stores.Deserialize(bytes);

        Assert.Equal(
            (store.Values, store.SortedKeys, store.Expirations, store.Now), (copy.Values, copy.SortedKeys, copy.Expirations, copy.Now));
        Assert.Equal(bytes, Stores.SerializeToArray(copy));
    }, iter: 200);

    [Fact]
    public void Snapshots_of_stores_pass_the_comparison_by_value() => Generators.Stores.Sample(store =>
    {
        var copy = Stores.Deserialize(Stores.SerializeToArray(store));

        Assert.Null(ValueDifference.Find(store, copy, "store"));
        Assert.NotNull(ValueDifference.Find(
            new StoreStateMachine().GetComparedValue(store.Put(K, new(V, None))),
            new StoreStateMachine().GetComparedValue(copy.Put(K, new(Bytes.Empty, None))), "store"));
    }, iter: 100);

    [Fact]
    public void Equal_stores_have_equal_bytes_whatever_the_order_of_changes()
    {
        var (ascending, descending) = (Store.Empty, Store.Empty);
        for (var i = 0; i < 100; i++)
        {
            ascending  = ascending.Put(Key.FromText($"{i}"), new StoredValue(V, Some(5L + i)));
            descending = descending.Put(Key.FromText($"{99 - i}"), new StoredValue(V, Some(104L - i)));
        }

        Assert.Equal(
            Stores.SerializeToArray(ascending), Stores.SerializeToArray(descending));
    }

    [Fact]
    public void Format_of_commands_does_not_change()
    {
        var batch = new ChangeBatch(5, Seq<Change>(
            new Change.Set(K, V, SetCondition.IfMissing, new Lifetime.For(1000), ReturnsOldValue: true),
            new Change.SetMany(Seq1((Key.FromText("a"), Bytes.FromText("b")))),
            new Change.Delete(Seq1(K)),
            new Change.GetAndDelete(K),
            new Change.Increment(K, -1),
            new Change.Append(K, V),
            new Change.CompareAndSwap(K, V, Bytes.FromText("w")),
            new Change.SetLifetime(K, new Lifetime.Until(3))));

        Assert.Equal(
            "01-0A-08-01-01-6B-01-76-05-02-D0-0F-02-01-01-61-01-62-03-01-01-6B-04-01-6B-05-01-6B-01-06-01-6B-01-76-"
            + "07-01-6B-01-76-01-77-08-01-6B-03-06", BitConverter.ToString(Batches.SerializeToArray(batch)));
    }

    [Fact]
    public void Format_of_results_does_not_change()
    {
        var results = Seq(
            StoreStateMachine.Ok, StoreStateMachine.NoValue, new ChangeResult.Integer(-2),
            new ChangeResult.OldValue(Bytes.FromText("t")), new ChangeResult.Rejected(RejectionReason.Overflow));

        Assert.Equal(
            "01-05-01-02-03-03-04-01-74-05-02", BitConverter.ToString(Results.SerializeToArray(results)));
    }

    [Fact]
    public void Format_of_stores_does_not_change()
    {
        var store = (Store.Empty with { Now = 7 })
            .Put(K, new StoredValue(V, Some(9L)))
            .Put(Key.FromText("j"), new StoredValue(Bytes.Empty, None));

        Assert.Equal(
            "01-0E-02-01-6B-01-76-01-12-01-6A-00-00", BitConverter.ToString(Stores.SerializeToArray(store)));
    }

    [Fact]
    public void Damaged_bytes_are_either_read_or_rejected_with_a_format_exception() =>
        Gen.Select(Generators.Batches, Gen.Int[0, 60], Gen.Byte, Gen.Int[0, 60]).Sample((batch, position, value, removedBytes) =>
        {
            var bytes = Batches.SerializeToArray(batch);
            bytes[position % bytes.Length] = value;

            DeserializeOrReject(Batches, bytes.AsMemory(0, Math.Max(0, bytes.Length - removedBytes)));
            DeserializeOrReject(Results, bytes);
            DeserializeOrReject(Stores, bytes);
        }, iter: 5000);

    [Fact]
    public void Missing_and_additional_bytes_are_rejected() => Generators.Batches.Sample(batch =>
    {
        var bytes = Batches.SerializeToArray(batch);
        for (var length = 0; length < bytes.Length; length++)
            Assert.Throws<FormatException>(() => Batches.Deserialize(bytes.AsMemory(0, length)));
        Assert.Throws<FormatException>(() => Batches.Deserialize((byte[])[.. bytes, 0]));
    }, iter: 100);

    private static void AssertRoundTrip<T>(ISerializer<T> serializer, T value) =>
        Assert.Equal(value, serializer.Deserialize(serializer.SerializeToArray(value)));

    /// <summary>Fails if the serializer throws any other exception than <see cref="FormatException"/>.</summary>
    private static void DeserializeOrReject<T>(ISerializer<T> serializer, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            serializer.Deserialize(bytes);
        }
        catch (FormatException)
        {
            // Invalid bytes are rejected this way.
        }
    }
}
