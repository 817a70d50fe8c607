using System.Collections.Generic;
using System.Numerics;

namespace RxRaft.Protocol;

/// <summary>The mutable form of a <see cref="KeyQueue{TResult}"/>, with a hash index.</summary>
/// <remarks>
/// Keys are numbered as they arrive. A bucket has the number of its latest key, and each key that of the one before it. So removing the
/// oldest key changes nothing in the index: a search ends at a number below the first one. A dictionary would take twice the memory.
/// </remarks>
internal sealed class IndexedKeyQueue<TResult>(TimeSpan lifetime, int featureLevel)
{
    private const int ChunkLength = KeyQueue<TResult>.ChunkLength;

    private readonly List<KeyedResult<TResult>[]> chunks = [];      // the first one has the first key
    private long first = ChunkLength;                               // not 0, which is the number in an empty bucket
    private long[] buckets = [];                                    // as long as the next one: a power of two, or empty before a search
    private long[] previous = [];

    /// <summary>Continues an immutable queue. It shares all chunks but the last one, which another builder may be filling.</summary>
    public IndexedKeyQueue(KeyQueue<TResult> queue) : this(queue.Lifetime, queue.FeatureLevel)
    {
        chunks.AddRange(queue.Chunks);
        chunks[^1] = chunks[^1].AsSpan().ToArray();
        first += queue.Start;
        Count = queue.Count;
    }

    public TimeSpan Lifetime => lifetime;

    public int FeatureLevel => featureLevel;

    public int Count { get; private set; }

    public KeyQueue<TResult> ToImmutable() => new(lifetime, featureLevel, chunks.ToArray(), (int)(first % ChunkLength), Count);

    public bool HasExpiredKey(TimeSpan now) => Count > 0 && GetKey(first).AppliedAt + lifetime < now;

    public CommandOutcome<TResult>? Find(ulong upper, ulong lower)
    {
        if (Count >= buckets.Length || Count < buckets.Length / 8) RebuildIndex();

        for (var number = buckets[GetPlace(unchecked((long)lower))]; number >= first; number = previous[GetPlace(number)])
        {
            ref var key = ref GetKey(number);
            if (key.Lower == lower && key.Upper == upper) return key.Outcome;
        }

        return null;
    }

    public void Add(KeyedResult<TResult> key)
    {
        var number = first + Count;
        if (number % ChunkLength == 0) chunks.Add(new KeyedResult<TResult>[ChunkLength]);
        GetKey(number) = key;
        Count++;

        if (Count <= buckets.Length) AddToIndex(number);
        else buckets = previous = [];       // the next search builds a larger one
    }

    public KeyedResult<TResult> RemoveFirst()
    {
        var key = GetKey(first);
        first++;
        Count--;
        if (first % ChunkLength == 0) chunks.RemoveAt(0);
        return key;
    }

    private ref KeyedResult<TResult> GetKey(long number) =>
        ref chunks[(int)(number / ChunkLength - first / ChunkLength)][number % ChunkLength];

    private long GetPlace(long number) => number & (buckets.Length - 1);

    private void RebuildIndex()
    {
        var length = BitOperations.RoundUpToPowerOf2((uint)Count + 1);
        buckets = new long[length];
        previous = new long[length];
        for (var number = first; number < first + Count; number++) AddToIndex(number);
    }

    private void AddToIndex(long number)
    {
        ref var bucket = ref buckets[GetPlace(unchecked((long)GetKey(number).Lower))];
        previous[GetPlace(number)] = bucket;
        bucket = number;
    }
}
