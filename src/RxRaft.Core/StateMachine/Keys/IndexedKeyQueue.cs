using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>The mutable form of a <see cref="KeyQueue"/>, with a hash index.</summary>
/// <remarks>
/// Keys are numbered as they arrive. The index uses linear probing, and has a tag of each key beside its number. So the search for a new
/// key, which is the usual one, reads a single place in memory, and no key. A removed key stays in the index until the next rebuild.
/// </remarks>
internal sealed class IndexedKeyQueue(TimeSpan lifetime, int featureLevel, bool hasFingerprints = false)
{
    private const int ChunkLength = KeyQueue.ChunkLength;

    private readonly List<KeyedResult[]> chunks = [];      // the first one has the first key
    private readonly ulong hashMask = hasFingerprints ? ~(ulong)uint.MaxValue : ulong.MaxValue;
    private long first;
    private long firstYoung;
    private Slot[] index = [];                                      // empty until the first search
    private int usedSlots;

    /// <summary>Continues an immutable queue. It shares all chunks but the last one, which another builder may be filling.</summary>
    public IndexedKeyQueue(KeyQueue queue) : this(queue.Lifetime, queue.FeatureLevel, queue.HasFingerprints)
    {
        chunks.AddRange(queue.Chunks);
        chunks[^1] = chunks[^1].AsSpan().ToArray();
        first = queue.Start;
        Count = queue.Count;
    }

    public TimeSpan Lifetime => lifetime;

    public int FeatureLevel => featureLevel;

    /// <inheritdoc cref="KeyQueue.HasFingerprints"/>
    public bool HasFingerprints => hasFingerprints;

    public int Count { get; private set; }

    /// <summary>The elapsed time of the oldest key. The queue must not be empty.</summary>
    public TimeSpan FirstTime => GetKey(first).AppliedAt;

    /// <summary>The elapsed time after which all keys have expired. The queue must not be empty.</summary>
    public TimeSpan LastExpiry => GetKey(first + Count - 1).AppliedAt + lifetime;

    /// <summary>While the index is full, new keys are not indexed. The next search rebuilds it.</summary>
    private bool IsIndexFull => usedSlots >= index.Length / 4 * 3;

    /// <summary>Leaves room for twice the current number of keys.</summary>
    private int NewIndexLength => (int)(Count * 8L / 3) + 8;

    public KeyQueue ToImmutable() =>
        new(lifetime, featureLevel, chunks.ToArray(), (int)(first % ChunkLength), Count) { HasFingerprints = hasFingerprints };

    public bool HasExpiredKey(TimeSpan now) => Count > 0 && GetKey(first).AppliedAt + lifetime < now;

    /// <summary>Counts the keys within their lifetime. The time must never go back.</summary>
    public int CountYoung(TimeSpan now)
    {
        var end = first + Count;
        firstYoung = Math.Max(firstYoung, first);
        while (firstYoung < end && now - GetKey(firstYoung).AppliedAt > lifetime) firstYoung++;
        return (int)(end - firstYoung);
    }

    public KeyedResult? Find(ulong upper, ulong lower)
    {
        if (IsIndexFull || NewIndexLength < index.Length / 8) RebuildIndex();

        var tag = GetTag(lower);
        for (var place = GetFirstPlace(tag); index[place].Tag != 0; place = GetNextPlace(place))
        {
            var offset = GetOffset(index[place]);
            if (index[place].Tag != tag || offset >= Count) continue;

            ref var key = ref GetKey(first + offset);
            if (((key.Lower ^ lower) & hashMask) == 0 && key.Upper == upper) return key;
        }

        return null;
    }

    public void Add(KeyedResult key)
    {
        var number = first + Count;
        if (number % ChunkLength == 0) chunks.Add(new KeyedResult[ChunkLength]);
        GetKey(number) = key;
        Count++;
        if (!IsIndexFull) AddToIndex(GetSlot(number));
    }

    public KeyedResult RemoveFirst()
    {
        var key = GetKey(first);
        first++;
        Count--;
        if (first % ChunkLength == 0) chunks.RemoveAt(0);
        return key;
    }

    /// <remarks>It copies the chunks, because a snapshot may be reading them.</remarks>
    public void EraseResults()
    {
        for (var i = 0; i < chunks.Count; i++) chunks[i] = System.Array.ConvertAll(chunks[i], Erase);

        KeyedResult Erase(KeyedResult key) => key with { Outcome = new(StoredOutcomeFormat.Erase(key.Outcome.Expand(featureLevel))) };
    }

    private ref KeyedResult GetKey(long number) =>
        ref chunks[(int)(number / ChunkLength - first / ChunkLength)][number % ChunkLength];

    /// <summary>
    /// Has a random seed per process, so that a client cannot choose keys that crowd one part of the index. The seed affects only speed.
    /// </summary>
    private uint GetTag(ulong lower) => unchecked((uint)HashCode.Combine((uint)(lower & hashMask), (uint)(lower >> 32))) | 1;

    private Slot GetSlot(long number) => new(GetTag(GetKey(number).Lower), unchecked((uint)number));

    /// <summary>The distance from the first key; at least <see cref="Count"/> if the key was removed.</summary>
    private uint GetOffset(Slot slot) => unchecked(slot.Number - (uint)first);

    /// <summary>Grows with the tag, so that one index is copied into another from front to back.</summary>
    private int GetFirstPlace(uint tag) => (int)((ulong)tag * (uint)index.Length >> 32);

    private int GetNextPlace(int place) => place + 1 == index.Length ? 0 : place + 1;

    private void RebuildIndex()
    {
        var old = index;
        index = new Slot[NewIndexLength];
        usedSlots = 0;
        foreach (var slot in old)
            if (slot.Tag != 0 && GetOffset(slot) < Count) AddToIndex(slot);

        // The keys that were left out are the latest ones.
        for (var number = first + usedSlots; number < first + Count; number++) AddToIndex(GetSlot(number));
    }

    private void AddToIndex(Slot slot)
    {
        var place = GetFirstPlace(slot.Tag);
        while (index[place].Tag != 0) place = GetNextPlace(place);
        index[place] = slot;
        usedSlots++;
    }

    /// <param name="Tag">Computed from the key's hash; 0 in a free slot.</param>
    /// <param name="Number">The lower half of the key's number.</param>
    private readonly record struct Slot(uint Tag, uint Number);
}
