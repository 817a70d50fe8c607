namespace RxRaft.Samples.KeyValue;

/// <summary>
/// The replicated state: all keys with their values. Immutable, and equal on all nodes that have applied the same entries.
/// </summary>
/// <param name="Values">The values by key.</param>
/// <param name="SortedKeys">
/// The same keys in their order, for SCAN and snapshots. Overwriting a value, the most frequent change, does not touch it.
/// </param>
/// <param name="Expirations">The keys that have a deadline.</param>
/// <param name="Now">
/// The store's clock: the cluster's elapsed time at the latest batch, in milliseconds. It alone decides which keys have expired.
/// </param>
internal sealed record Store(HashMap<Key, StoredValue> Values, Set<Key> SortedKeys, Set<Expiration> Expirations, long Now)
{
    public static readonly Store Empty = new(HashMap<Key, StoredValue>(), Set<Key>(), Set<Expiration>(), 0);

    /// <summary>Includes keys that have expired but are not removed yet, as in Redis.</summary>
    public int Count => Values.Count;

    /// <summary>All keys with their values, in the order of the keys. Includes expired keys.</summary>
    public Seq<(Key Key, StoredValue Value)> Entries => toSeq(SortedKeys).Map(key => (key, Values[key]));

    /// <summary>Creates a store from entries with distinct keys. Unlike <see cref="Put"/>, it copies no paths of trees.</summary>
    public static Store Create((Key Key, StoredValue Value)[] entries, long now) => new(
        toHashMap(entries),
        toSet(entries.Map(entry => entry.Key)),
        toSet(entries.Choose(entry => entry.Value.Deadline.Map(deadline => new Expiration(deadline, entry.Key)))),
        now);

    /// <summary>Returns the value of a key with its deadline; none if the key is missing or has expired.</summary>
    public Option<StoredValue> Find(Key key) =>
        Values.Find(key).Case is StoredValue stored && !stored.HasExpired(Now) ? stored : None;

    /// <inheritdoc cref="Find"/>
    public Option<Bytes> GetValue(Key key) => Find(key).Map(stored => stored.Value);

    /// <summary>The earliest deadline of all keys.</summary>
    public Option<long> NextDeadline => Expirations.Min.Map(expiration => expiration.Deadline);

    /// <summary>Adds or replaces the value of a key.</summary>
    public Store Put(Key key, StoredValue stored)
    {
        var otherExpirations = GetExpirationsWithout(key);
        var values           = Values.AddOrUpdate(key, stored);
        return this with
        {
            Values      = values,
            SortedKeys  = values.Count == Values.Count ? SortedKeys : SortedKeys.Add(key),
            Expirations = stored.Deadline.Case is long deadline
                ? otherExpirations.Add(new Expiration(deadline, key))
                : otherExpirations,
        };
    }

    // The check is needed: in LanguageExt.Core 4.4.9, removing an absent key can remove another one with the same hash code.
    public Store Remove(Key key) =>
        Values.ContainsKey(key)
            ? this with
            {
                Values      = Values.Remove(key),
                SortedKeys  = SortedKeys.Remove(key),
                Expirations = GetExpirationsWithout(key),
            }
            : this;

    /// <summary>Advances the store's clock and removes expired keys. The clock never goes back.</summary>
    /// <param name="maxRemovals">The remaining expired keys are removed by later calls.</param>
    public Store AdvanceClock(long time, int maxRemovals)
    {
        var store = time > Now ? this with { Now = time } : this;
        for (var i = 0; i < maxRemovals && store.Expirations.Min.Case is Expiration next && next.Deadline <= store.Now; i++)
            store = store.Remove(next.Key);
        return store;
    }

    private Set<Expiration> GetExpirationsWithout(Key key) =>
        !Expirations.IsEmpty && Values.Find(key).Case is StoredValue { Deadline.Case: long deadline }
            ? Expirations.Remove(new Expiration(deadline, key))
            : Expirations;
}
