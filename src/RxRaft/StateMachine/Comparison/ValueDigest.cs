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

    private const ulong NullDigest = 0x6E756C6C_9E3779B9;

    private readonly Purpose purpose;
    private readonly bool isCyclic;
    private readonly LargeDictionaries? dictionaries;
    private readonly Dictionary<CacheKey, ulong> cache = [];
    private readonly System.Collections.Generic.HashSet<object> deepAncestors = new(ReferenceEqualityComparer.Instance);
    private Frame[] frames = new Frame[4];
    private int depth;
    private long partCount;
    private long lastMutablePart;
    private string? machineDependence;

    private ValueDigest(Purpose purpose, bool isCyclic, LargeDictionaries? dictionaries = null) =>
        (this.purpose, this.isCyclic, this.dictionaries) = (purpose, isCyclic, dictionaries);

    private enum Purpose { Digest, Inspection, Content }

    /// <summary>Computes the digest of all that a state machine can observe, except the order of hash collections.</summary>
    public static ulong Compute(object? value) => Run(value, Purpose.Digest).Digest;

    /// <summary>Computes the same digest, and looks for a part that depends on the culture or the time zone of the machine.</summary>
    /// <param name="value">The value.</param>
    /// <param name="path">The name of the value in the returned sentence.</param>
    /// <param name="dictionaries">Receives the large dictionaries that are found in the value.</param>
    /// <returns>The digest, and a sentence with the path of the first such part and the remedy; null if there is none.</returns>
    public static (ulong Digest, string? MachineDependence) Inspect(object? value, string path, LargeDictionaries? dictionaries = null)
    {
        var (digest, dependence) = Run(value, Purpose.Inspection, dictionaries);
        return (digest, dependence is null ? null : path + dependence);
    }

    /// <summary>Computes a digest that ignores the classes, the comparers and the order of all collections.</summary>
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

    private static (ulong Digest, string? MachineDependence) Run(object? value, Purpose purpose, LargeDictionaries? dictionaries = null)
    {
        var traversal = new ValueDigest(purpose, isCyclic: false, dictionaries);
        if (traversal.Traverse(value) is { } digest) return (digest, traversal.machineDependence);

        traversal = new(purpose, isCyclic: true);
        return (traversal.Traverse(value)!.Value, traversal.machineDependence);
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

            digest = frame.TryGetNextPart(out var part) ? Enter(part) : Leave();
        }

        return digest;
    }

    /// <summary>Returns the digest of a value if it is known at once. Otherwise pushes a frame for its parts.</summary>
    private ulong? Enter(object? value)
    {
        partCount++;
        if (value is null or JsonElement { ValueKind: JsonValueKind.Null }) return NullDigest;      // most serializers write both as null

        (value, var shape) = ValueShape.Of(value);
        if (purpose == Purpose.Inspection && machineDependence is null && shape.FindMachineDependence(value) is { } dependence)
            machineDependence = $"{string.Concat(frames.Take(depth).Select(frame => frame.CurrentPartName))} {dependence}";

        if (!shape.IsImmutable) lastMutablePart = partCount;
        if (shape.GetScalarDigest is { } getDigest) return getDigest(value);
        if (isCyclic && depth == CyclicDepth) return shape.TypeDigest;
        if (shape.Kind is not null && dictionaries?.FindDigest(value) is { } shared) return shared;
        if (cache.Count > 0 && value is not ValueType && cache.TryGetValue(GetKey(value), out var cached))
        {
            lastMutablePart = partCount;        // the cache does not record mutability, so assume a mutable part
            return cached;
        }

        if (depth == frames.Length) System.Array.Resize(ref frames, 2 * depth);
        frames[depth++] = new(value, shape, partCount, isContentOnly: purpose == Purpose.Content);
        return null;
    }

    private ulong Leave()
    {
        ref var frame = ref frames[--depth];
        var digest = frame.Complete();
        if (depth >= CyclicDepth) deepAncestors.Remove(frame.Value);
        if (partCount - frame.FirstPart <= MinCachedParts || frame.Value is ValueType) return digest;

        cache[GetKey(frame.Value)] = digest;
        if (purpose == Purpose.Inspection)
            dictionaries?.AddIfLarge(frame.Value, frame.PartsDigest, digest, hasMutableParts: lastMutablePart > frame.FirstPart);
        return digest;
    }

    private CacheKey GetKey(object value) => new(value, isCyclic ? depth : 0);

    private readonly record struct CacheKey(object Value, int Depth)
    {
        public bool Equals(CacheKey other) => ReferenceEquals(Value, other.Value) && Depth == other.Depth;

        public override int GetHashCode() => RuntimeHelpers.GetHashCode(Value) + Depth;
    }

    /// <summary>A value whose parts are being visited.</summary>
    private struct Frame(object value, ValueShape shape, long firstPart, bool isContentOnly)
    {
        private IEnumerator? items;
        private int nextMember;
        private ulong digest;

        public readonly object Value => value;

        public readonly long FirstPart => firstPart;

        public readonly ulong PartsDigest => digest;

        public readonly string CurrentPartName => items is null ? $".{shape.Members[nextMember - 1].Name}" : "[]";

        public bool TryGetNextPart(out object? part)
        {
            if (nextMember < shape.Members.Length)
            {
                part = shape.Members[nextMember++].Read(value);
                return true;
            }

            items ??= shape.GetItems?.Invoke(value).GetEnumerator();
            var hasItem = items is not null && items.MoveNext();
            part = hasItem ? items!.Current : null;
            return hasItem;
        }

        public void Add(ulong part) => digest = AddItem(digest, part, isOrdered: items is null || (shape.IsOrdered && !isContentOnly));

        public readonly ulong Complete()
        {
            (items as IDisposable)?.Dispose();
            if (isContentOnly && shape.GetItems is not null) return StableHash.Add(digest, 0);

            var comparer = shape.Kind?.DescribeComparer(value);
            return StableHash.Add(comparer is null ? digest : StableHash.Add(digest, StableHash.Compute(comparer)), shape.TypeDigest);
        }
    }
}
