using System.Linq;
using CsCheck;

namespace RxRaft.Samples.KeyValue;

/// <summary>Generators of random test data. There are only six keys, so that changes often concern the same one.</summary>
internal static class Generators
{
    public static readonly Gen<Key> Keys = Gen.Int[0, 5].Select(i => Key.FromText($"k{i}"));

    public static readonly Gen<Bytes> Values = Gen.OneOf(
        Gen.Byte.Array[0, 6].Select(bytes => new Bytes(bytes)),
        Gen.Long[-3, 3].Select(number => Bytes.FromText($"{number}")),
        Gen.OneOf(Bytes.FromText($"{long.MaxValue}"), Bytes.FromText($"{long.MinValue}")));

    public static readonly Gen<Lifetime> Lifetimes = Gen.OneOf<Lifetime>(
        Gen.Const<Lifetime>(new Lifetime.Forever()),
        Gen.Const<Lifetime>(new Lifetime.Unchanged()),
        Gen.OneOf(Gen.Long[-2, 6], Gen.Const(long.MaxValue)).Select(milliseconds => (Lifetime)new Lifetime.For(milliseconds)),
        Gen.Long[-2, 30].Select(time => (Lifetime)new Lifetime.Until(time)));

    public static readonly Gen<Change> Changes = Gen.OneOf<Change>(
        Gen.Select(Keys, Values, Gen.Int[0, 2], Lifetimes, Gen.Bool).Select((key, value, condition, lifetime, returnsOldValue) =>
            (Change)new Change.Set(key, value, (SetCondition)condition, lifetime, returnsOldValue)),
        Gen.Select(Keys, Values).Array[0, 3].Select(pairs => (Change)new Change.SetMany(toSeq(pairs).Strict())),
        Keys.Array[0, 3].Select(keys => (Change)new Change.Delete(toSeq(keys).Strict())),
        Keys.Select(key => (Change)new Change.GetAndDelete(key)),
        Gen.Select(Keys, Gen.OneOf(Gen.Long[-3, 3], Gen.Long)).Select((key, delta) => (Change)new Change.Increment(key, delta)),
        Gen.Select(Keys, Values).Select((key, value) => (Change)new Change.Append(key, value)),
        Gen.Select(Keys, Values, Values).Select((key, expected, value) => (Change)new Change.CompareAndSwap(key, expected, value)),
        Gen.Select(Keys, Lifetimes).Select((key, lifetime) => (Change)new Change.SetLifetime(key, lifetime)));

    /// <summary>Successive batches come from nodes with different clocks, so that the time sometimes goes back.</summary>
    public static readonly Gen<ChangeBatch> Batches = Gen.Select(Gen.Long[0, 25], Changes.Array[0, 4])
        .Select((time, changes) => new ChangeBatch(time, toSeq(changes).Strict()));

    public static readonly Gen<ChangeResult> Results = Gen.OneOf<ChangeResult>(
        Gen.Const(StoreStateMachine.Ok), Gen.Const(StoreStateMachine.NoValue),
        Gen.Long.Select(number => (ChangeResult)new ChangeResult.Integer(number)),
        Values.Select(value => (ChangeResult)new ChangeResult.OldValue(value)),
        Gen.Int[1, 3].Select(reason => (ChangeResult)new ChangeResult.Rejected((RejectionReason)reason)));

    public static readonly Gen<Store> Stores = Batches.Array[0, 30].Select(batches =>
        batches.Aggregate(Store.Empty, (store, batch) => new StoreStateMachine().Apply(store, batch).State));
}
