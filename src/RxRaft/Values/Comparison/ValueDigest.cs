using System.Collections;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace RxRaft;

/// <summary>Computes a digest of any object by value. It does not depend on the process, or on a serializer.</summary>
/// <remarks>Uses a stack of its own, because a linked list can be deeper than the stack of a thread.</remarks>
internal sealed class ValueDigest
{
    /// <summary>A cyclic value is an infinite tree. Its digest covers this many levels.</summary>
    private const int CyclicDepth = 32;

    /// <summary>A deeper value counts as cyclic: lazy properties can create new objects without end.</summary>
    private const int MaxDepth = 1 << 22;

    /// <summary>The digests of objects with more parts are cached, so that shared objects do not take exponential time.</summary>
    private const int MinCachedParts = 256;

    /// <summary>Bounds the pause for a digest on the thread that applies commands.</summary>
    private const int MaxSampledParts = 100_000;

    /// <summary>After that, each collection still gets this many items, up to twice as many parts, so none hides the others.</summary>
    private const int MinSampledItems = 1_000;

    /// <summary>A value in JSON is visited as four parts, and the name of a property as two.</summary>
    private const int PartsPerJsonToken = 3;

    private const ulong NullDigest = 0x6E756C6C_9E3779B9;

    private readonly Purpose purpose;
    private readonly bool isCyclic;
    private readonly LargeDictionaries? dictionaries;
    private readonly Dictionary<CacheKey, (ulong Digest, CopySize Size)> cache = [];
    private readonly System.Collections.Generic.HashSet<object> deepAncestors = new(ReferenceEqualityComparer.Instance);
    private Frame[] frames = new Frame[4];
    private int depth;
    private long partCount;
    private long lastMutablePart;
    private string? machineDependence;
    private CopySize size;

    private ValueDigest(Purpose purpose, bool isCyclic, LargeDictionaries? dictionaries = null) =>
        (this.purpose, this.isCyclic, this.dictionaries) = (purpose, isCyclic, dictionaries);

    private enum Purpose { Digest, Releases, Sample, Inspection, Content }

    /// <summary>Computes the digest of all that a state machine can observe, except the order of hash collections.</summary>
    public static ulong Compute(object? value) => Run(value, Purpose.Digest).Digest;

    /// <summary>Like <see cref="Compute"/>, but all lists and arrays count as one class, because a release may choose another.</summary>
    public static ulong ComputeForReleases(object? value) => Run(value, Purpose.Releases).Digest;

    /// <summary>Computes a digest of the first parts of a value. It can only be compared with a later one of the same object.</summary>
    /// <returns>The digest, and whether it covers the whole value.</returns>
    public static (ulong Digest, bool IsComplete) Sample(object? value)
    {
        var (digest, traversal) = Run(value, Purpose.Sample);
        return (digest, traversal.partCount <= MaxSampledParts);
    }

    /// <summary>Computes the digest, and looks for a part that depends on the culture of the machine.</summary>
    /// <param name="value">The value.</param>
    /// <param name="path">The name of the value in the returned sentence.</param>
    /// <param name="dictionaries">Receives the large dictionaries that are found in the value.</param>
    /// <returns>The digest; a sentence with the path of the first such part and the remedy, or null; and the size of a copy.</returns>
    public static (ulong Digest, string? MachineDependence, CopySize Size) Inspect(
        object? value, string path, LargeDictionaries? dictionaries = null)
    {
        var (digest, traversal) = Run(value, Purpose.Inspection, dictionaries);
        return (digest, traversal.machineDependence is { } dependence ? path + dependence : null, traversal.size);
    }

    /// <summary>Computes a digest that ignores the classes, comparers and order of collections, and the form of scalars.</summary>
    /// <remarks>For results: a serializer may read any collection back as a list, and no state machine sees that.</remarks>
    public static ulong ComputeForContent(object? value) => Run(value, Purpose.Content).Digest;

    /// <summary>Creates an instance for <see cref="ComputeForCopy"/>. It does not visit the items of these dictionaries again.</summary>
    public static ValueDigest CreateForCopies(LargeDictionaries shared) => new(Purpose.Digest, isCyclic: false, shared);

    /// <summary>Adds an item to the digest of a collection's items, which begins with 0. A sum does not depend on the order.</summary>
    public static ulong AddItem(ulong digest, ulong item, bool isOrdered) =>
        isOrdered ? StableHash.Add(digest, item) : digest + StableHash.Add(2, item);

    /// <summary>Computes the same digest as <see cref="Compute"/>; null for a cyclic value, after which this instance is useless.</summary>
    public ulong? ComputeForCopy(object? value)
    {
        cache.Clear();      // it would keep the earlier values alive
        return Traverse(value);
    }

    private bool SkipsItems(int readCount) =>
        purpose == Purpose.Sample && partCount > (readCount < MinSampledItems ? 2 * MaxSampledParts : MaxSampledParts);

    private static (ulong Digest, ValueDigest Traversal) Run(object? value, Purpose purpose, LargeDictionaries? dictionaries = null)
    {
        var traversal = new ValueDigest(purpose, isCyclic: false, dictionaries);
        if (traversal.Traverse(value) is { } digest) return (digest, traversal);

        traversal = new(purpose, isCyclic: true);
        return (traversal.Traverse(value)!.Value, traversal);
    }

    /// <returns>Null if the value turns out to be cyclic.</returns>
    private ulong? Traverse(object? root)
    {
        var digest = Enter(root);
        while (depth > 0)
        {
            ref var frame = ref frames[depth - 1];
            if (digest is { } completedPart) frame.Add(completedPart);
            else if (depth > CyclicDepth && (depth > MaxDepth || !deepAncestors.Add(frame.Value))) return null;

            digest = frame.TryGetNextPart(SkipsItems(frame.ItemCount), out var part) ? Enter(part) : Leave();
        }

        return digest;
    }

    /// <summary>Returns the digest of a value if it is known at once. Otherwise pushes a frame for its parts.</summary>
    private ulong? Enter(object? value)
    {
        partCount++;
        var isNull = value is null or JsonElement { ValueKind: JsonValueKind.Null };        // most serializers write both as null
        if (purpose == Purpose.Inspection && isNull) size += CopySize.OfNull;
        if (isNull) return NullDigest;

        // The digest of a table depends on its JSON options, and the copy of a message may have others.
        if (purpose == Purpose.Content && value is ITable rows) value = rows.Cast<object>();

        (value, var shape) = ValueShape.Of(value!);
        if (purpose == Purpose.Inspection && value is ITable { Rows.Count: > 0 } table) dictionaries?.AddTable(TableScope.Adopt(table));
        if (purpose == Purpose.Inspection && machineDependence is null && shape.FindMachineDependence(value) is { } dependence)
            machineDependence = $"{string.Concat(frames.Take(depth).Select(frame => frame.CurrentPartName))} {dependence}";

        if (purpose == Purpose.Inspection) size += CopySize.Estimate(value, shape);
        if (!shape.IsImmutable) lastMutablePart = partCount;
        if (shape.GetScalarDigest is { } getDigest) return getDigest(purpose == Purpose.Content ? ScalarDigests.Normalize(value) : value);
        if (isCyclic && depth == CyclicDepth) return shape.TypeDigest;
        if (shape.Kind is not null && dictionaries?.FindDigest(value) is { } shared) return shared;
        if (cache.Count > 0 && value is not ValueType && cache.TryGetValue(GetKey(value), out var cached))
        {
            lastMutablePart = partCount;        // the cache does not record mutability, so assume a mutable part
            size += cached.Size;                // a copy does not share it
            return cached.Digest;
        }

        if (depth == frames.Length) System.Array.Resize(ref frames, 2 * depth);
        frames[depth++] = new(value, shape, partCount, purpose) { SizeBefore = size };
        return null;
    }

    private ulong Leave()
    {
        ref var frame = ref frames[--depth];
        var digest = frame.Complete();
        if (purpose == Purpose.Sample && frame.Value is ICollection all and not ValueType)
            digest = StableHash.Add(digest, (ulong)all.Count);
        if (purpose == Purpose.Inspection)
            size = frame.Value is JsonElement json
                ? frame.SizeBefore + CopySize.EstimateJson(json, tokens: 1 + (partCount - frame.FirstPart) / PartsPerJsonToken)
                : size + CopySize.EstimateNodes(frame.Value, frame.Shape, frame.ItemCount);
        if (depth >= CyclicDepth) deepAncestors.Remove(frame.Value);
        if (partCount - frame.FirstPart <= MinCachedParts || frame.Value is ValueType) return digest;

        var hasMutableParts = lastMutablePart > frame.FirstPart;
        if (purpose == Purpose.Inspection && dictionaries?.AddIfLarge(frame.Value, frame.PartsDigest, digest, hasMutableParts) == true)
            size = frame.SizeBefore + (size - frame.SizeBefore).ForSharedDictionary(frame.ItemCount);
        cache[GetKey(frame.Value)] = (digest, size - frame.SizeBefore);
        return digest;
    }

    private CacheKey GetKey(object value) => new(value, isCyclic ? depth : 0);

    private readonly record struct CacheKey(object Value, int Depth)
    {
        public bool Equals(CacheKey other) => ReferenceEquals(Value, other.Value) && Depth == other.Depth;

        public override int GetHashCode() => RuntimeHelpers.GetHashCode(Value) + Depth;
    }

    /// <summary>A value whose parts are being visited.</summary>
    private struct Frame(object value, ValueShape shape, long firstPart, Purpose purpose)
    {
        private IEnumerator? items;
        private int nextMember;
        private ulong digest;

        public readonly object Value => value;

        public readonly ValueShape Shape => shape;

        public CopySize SizeBefore { get; init; }

        public int ItemCount { get; private set; }

        public readonly long FirstPart => firstPart;

        public readonly ulong PartsDigest => digest;

        public readonly string CurrentPartName => items is null ? $".{shape.Members[nextMember - 1].Name}" : "[]";

        public bool TryGetNextPart(bool skipsItems, out object? part)
        {
            if (nextMember < shape.Members.Length)
            {
                part = shape.Members[nextMember++].Read(value);
                return true;
            }

            items ??= shape.GetItems?.Invoke(value).GetEnumerator();
            var hasItem = !skipsItems && items is not null && items.MoveNext();
            part = hasItem ? items!.Current : null;
            if (hasItem) ItemCount++;
            return hasItem;
        }

        public void Add(ulong part) =>
            digest = AddItem(digest, part, isOrdered: items is null || (shape.IsOrdered && purpose != Purpose.Content));

        public readonly ulong Complete()
        {
            (items as IDisposable)?.Dispose();
            var ignoresClass = purpose == Purpose.Content || (purpose == Purpose.Releases && shape.Kind?.IsImmutableList == true);
            if (ignoresClass && shape.GetItems is not null) return StableHash.Add(digest, 0);

            var comparer = shape.Kind?.DescribeComparer(value);
            return StableHash.Add(comparer is null ? digest : StableHash.Add(digest, StableHash.Compute(comparer)), shape.TypeDigest);
        }
    }
}
