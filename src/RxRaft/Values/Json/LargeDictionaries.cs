using System.Collections;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Text.Json;

namespace RxRaft;

/// <summary>The large immutable dictionaries of a state. A copy that is read back from JSON can share them. Not thread-safe.</summary>
/// <remarks>
/// Most of a large state is in its dictionaries, and a second one would double the memory. So each item is read back, added to a digest,
/// and dropped. If the digest and the label are those of a dictionary in the state, the copy gets that dictionary.
/// The copy's constructors and callbacks get the original dictionary, so nothing is shared if any item is mutable.
/// </remarks>
internal sealed class LargeDictionaries
{
    /// <summary>A dictionary with at most this many items is copied.</summary>
    public const int MaxCopiedItems = 1_000;

    [ThreadStatic]
    private static LargeDictionaries? current;

    private readonly Dictionary<(CollectionLabel Label, ulong ItemsDigest), object> byItems = [];
    private readonly Dictionary<object, ulong> digests = new(ReferenceEqualityComparer.Instance);
    private bool areItemsMutable;

    public bool CanBeShared => byItems.Count > 0 && !areItemsMutable;

    /// <summary>The tables of the state, by their <see cref="SnapshotPages.GetIdentity"/>. A copy can always share them.</summary>
    public Dictionary<ulong, TableContent> Tables { get; } = [];

    /// <summary>The part of the state's <see cref="CopySize"/> that is in tables.</summary>
    public long TableBytes { get; private set; }

    /// <summary>Whether a dictionary with this label cannot be changed in place, so that a copy may share it.</summary>
    public static bool IsImmutable(CollectionLabel label) => label.Name is nameof(ImmutableDictionary) or nameof(ImmutableSortedDictionary);

    /// <summary>Adds a part of the state, if it is such a dictionary.</summary>
    /// <param name="collection">Any collection.</param>
    /// <param name="itemsDigest">Of its items, combined by <see cref="ValueDigest.AddItem"/>.</param>
    /// <param name="digest">Of the whole collection.</param>
    /// <param name="hasMutableParts">Whether a part of any of its items might be changed in place.</param>
    /// <returns>Whether it is one.</returns>
    public bool AddIfLarge(object collection, ulong itemsDigest, ulong digest, bool hasMutableParts)
    {
        if (collection is not IDictionary || CollectionLabel.Find(collection) is not { } label || !IsImmutable(label)) return false;
        if (((IDictionary)collection).Count <= MaxCopiedItems) return false;

        byItems[(label, itemsDigest)] = collection;
        digests[collection] = digest;
        areItemsMutable |= hasMutableParts;
        return true;
    }

    public void AddTable(ITable table)
    {
        Tables[SnapshotPages.GetIdentity(table)] = table.Content;
        TableBytes += table.Bytes;
    }

    /// <summary>Returns the digest of one of these dictionaries; null for any other object.</summary>
    public ulong? FindDigest(object value) => digests.TryGetValue(value, out var digest) ? digest : null;

    /// <summary>Reads a copy on this thread, and shares these dictionaries with it.</summary>
    /// <exception cref="JsonException">The copy has a large dictionary that is not in the state.</exception>
    public T ShareWith<T>(Func<T> read)
    {
        var outer = current;
        current = this;
        try
        {
            return read();
        }
        finally
        {
            current = outer;
        }
    }

    /// <summary>Gets the items from System.Text.Json. In <see cref="ShareWith"/> it keeps the first ones, and then only a digest.</summary>
    public sealed class Collector<TKey, TValue> : Dictionary<TKey, TValue>, IDictionary<TKey, TValue> where TKey : notnull
    {
        private readonly LargeDictionaries? originals = current;
        private ValueDigest? itemDigests;
        private ulong orderedDigest;
        private ulong unorderedDigest;

        TValue IDictionary<TKey, TValue>.this[TKey key]
        {
            get => this[key];
            set => Collect(key, value);
        }

        // Used instead of the indexer if the options forbid duplicate properties.
        void IDictionary<TKey, TValue>.Add(TKey key, TValue value) => Collect(key, value);

        /// <summary>Returns a new small dictionary, or the original of a large one.</summary>
        public object Complete(CollectionLabel label)
        {
            if (itemDigests is null) return DictionaryFactory<TKey, TValue>.Create(label, this);

            var digest = label.Name is nameof(ImmutableSortedDictionary) ? orderedDigest : unorderedDigest;
            return originals!.byItems.GetValueOrDefault((label, digest)) as IDictionary<TKey, TValue>
                ?? throw new JsonException("The state has no dictionary with these items");
        }

        private void Collect(TKey key, TValue value)
        {
            if (originals is null || Count < MaxCopiedItems)
            {
                this[key] = value;
                return;
            }

            if (itemDigests is null)
            {
                itemDigests = ValueDigest.CreateForCopies(originals);
                foreach (var item in this) AddToDigests(item);
            }

            AddToDigests(new(key, value));
        }

        private void AddToDigests(KeyValuePair<TKey, TValue> item)
        {
            var digest = itemDigests!.ComputeForCopy(item) ?? throw new JsonException("An item is cyclic");
            orderedDigest = ValueDigest.AddItem(orderedDigest, digest, isOrdered: true);
            unorderedDigest = ValueDigest.AddItem(unorderedDigest, digest, isOrdered: false);
        }
    }
}
