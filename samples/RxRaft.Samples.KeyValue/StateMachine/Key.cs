using System.Security.Cryptography;

namespace RxRaft.Samples.KeyValue;

/// <summary>A key. Keys are ordered by their hash, which gives the cursor of SCAN, and then by their bytes.</summary>
internal readonly struct Key : IEquatable<Key>, IComparable<Key>
{
    /// <summary>
    /// Random factor of the hash codes of this process. It prevents clients from choosing many keys with the same hash
    /// code, which is easy with the lower half of FNV alone.
    /// </summary>
    private static readonly ulong HashCodeFactor = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)) | 1;

    public Key(Bytes name) : this(name, Math.Max(1, Fnv.Hash(name.Span))) { }

    private Key(Bytes name, ulong hash) => (Name, Hash) = (name, hash);

    public Bytes Name { get; }

    public ulong Hash { get; }

    /// <summary>The place in a SCAN. It has only 63 bits, because StackExchange.Redis reads a cursor as a signed number.</summary>
    public ulong Cursor => Hash / 2;

    public static Key FromText(string text) => new(Bytes.FromText(text));

    /// <summary>The lower bound of all keys with this cursor.</summary>
    public static Key FirstWithCursor(ulong cursor) => new(Bytes.Empty, 2 * Math.Min(cursor, long.MaxValue));

    /// <inheritdoc cref="Bytes.Copy"/>
    public Key Copy() => new(Name.Copy(), Hash);

    public int CompareTo(Key other) =>
        Hash != other.Hash ? Hash.CompareTo(other.Hash) : Name.Span.SequenceCompareTo(other.Name.Span);

    public bool Equals(Key other) => Hash == other.Hash && Name == other.Name;

    public override bool Equals(object? other) => other is Key key && Equals(key);

    /// <summary>Different in each process. Replicated state must not depend on it.</summary>
    public override int GetHashCode() => (int)((Hash * HashCodeFactor) >> 32);

    public override string ToString() => $"{Name}";

    public static bool operator ==(Key left, Key right) => left.Equals(right);

    public static bool operator !=(Key left, Key right) => !left.Equals(right);

    public static bool operator <(Key left, Key right) => left.CompareTo(right) < 0;

    public static bool operator >(Key left, Key right) => left.CompareTo(right) > 0;

    public static bool operator <=(Key left, Key right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Key left, Key right) => left.CompareTo(right) >= 0;
}
