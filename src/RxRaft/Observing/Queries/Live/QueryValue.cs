using System.Security.Cryptography;

namespace RxRaft;

/// <summary>The result of a query for one state, on its way to all observers. Thread-safe.</summary>
internal sealed class QueryValue
{
    private const int MaxUnhashedBytes = 1_024;

    private readonly LiveResult source;
    private byte[]? bytes;                      // null in a weak copy
    private WeakReference<byte[]>? weakBytes;

    public QueryValue(LiveResult source, LogIndex index, object? state, byte[] bytes)
    {
        (this.source, Index, State, this.bytes) = (source, index, state, bytes);
        Fingerprint = bytes.Length > MaxUnhashedBytes ? new(SHA256.HashData(bytes), IsHash: true) : new(bytes);
    }

    /// <summary>Creates the value of a table. Only an observer that needs its bytes computes them.</summary>
    public QueryValue(LiveResult source, LogIndex index, object? state, ITable rows, Fingerprint version) =>
        (this.source, Index, State, Rows, Fingerprint, weakBytes) = (source, index, state, rows, version, new(null!));

    public LogIndex Index { get; }

    /// <summary>The result if it is a table, in the format of the state machine.</summary>
    public ITable? Rows { get; }

    public object? State { get; }

    /// <summary>Equal for values with equal bytes, or for the same version of a table.</summary>
    public Fingerprint Fingerprint { get; }

    /// <summary>The number of bytes that it keeps alive beyond its fingerprint.</summary>
    public int HeldBytes => Fingerprint.IsHash ? bytes?.Length ?? 0 : 0;

    /// <summary>The same value without <see cref="HeldBytes"/>. It computes its bytes again if they were collected.</summary>
    public QueryValue WeakCopy => field ??= HeldBytes == 0 ? this : CreateWeakCopy();

    /// <summary>Returns the serialized result. A weak copy may run the query, and throw what that throws.</summary>
    public ReadOnlyMemory<byte> GetBytes()
    {
        if (weakBytes is null) return bytes;

        if (!weakBytes.TryGetTarget(out var alive)) weakBytes.SetTarget(alive = source.ComputeBytes(State));
        return alive;
    }

    private QueryValue CreateWeakCopy()
    {
        var copy = (QueryValue)MemberwiseClone();
        (copy.bytes, copy.weakBytes) = (null, new(bytes!));
        return copy;
    }
}

/// <summary>Bytes or their hash, compared by content.</summary>
internal sealed record Fingerprint(byte[] Bytes, bool IsHash = false)
{
    public bool Equals(Fingerprint? other) => IsHash == other?.IsHash && Bytes.AsSpan().SequenceEqual(other.Bytes);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Bytes);
        return hash.ToHashCode();
    }
}
