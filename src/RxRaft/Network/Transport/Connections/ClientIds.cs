using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>The ids under which one remote client holds leases. Thread-safe.</summary>
/// <remarks>
/// Each begins with the hash of a secret that only the client and the nodes see. So any node can tell whose id it is, without a look at the
/// state, and although all clients can read the ids.
/// </remarks>
internal sealed class ClientIds(ReadOnlyMemory<byte> secret)
{
    private const int HashBytes = 12, IdBytes = 16;

    private readonly byte[] hash = SHA256.HashData(secret.Span)[..HashBytes];
    private int count;

    public Guid Create()
    {
        Span<byte> bytes = stackalloc byte[IdBytes];
        hash.CopyTo(bytes);
        BinaryPrimitives.WriteInt32BigEndian(bytes[HashBytes..], Interlocked.Increment(ref count));
        return new(bytes, bigEndian: true);
    }

    public bool Contains(Guid id) => id.ToByteArray(bigEndian: true).AsSpan().StartsWith(hash);
}
