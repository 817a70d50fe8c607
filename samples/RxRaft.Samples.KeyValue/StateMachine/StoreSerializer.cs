using System.Buffers;

namespace RxRaft.Samples.KeyValue;

/// <summary>Serializes the store for snapshots. Equal stores have the same bytes on every node.</summary>
internal sealed class StoreSerializer : ISerializer<Store>
{
    private const byte Version = 1;

    public void Serialize(Store value, IBufferWriter<byte> writer)
    {
        writer.WriteByte(Version);
        writer.WriteSigned(value.Now);
        writer.WriteUnsigned((ulong)value.Count);
        foreach (var (key, stored) in value.Entries)
        {
            writer.WriteKey(key);
            writer.WriteBytes(stored.Value);
            writer.WriteByte((byte)(stored.Deadline.IsSome ? 1 : 0));
            if (stored.Deadline.Case is long deadline) writer.WriteSigned(deadline);
        }
    }

    public Store Deserialize(ReadOnlyMemory<byte> bytes)
    {
        var decoder = new BinaryDecoder(bytes);
        decoder.RequireVersion(Version);
        var now     = decoder.ReadSigned();
        var entries = new (Key, StoredValue)[decoder.ReadCount()];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = (decoder.ReadKey().Copy(), new StoredValue(decoder.ReadBytes().Copy(), ReadDeadline(ref decoder)));
        decoder.RequireEnd();
        return Store.Create(entries, now);
    }

    private static Option<long> ReadDeadline(ref BinaryDecoder decoder) => decoder.ReadByte() switch
    {
        0 => None,
        1 => decoder.ReadSigned(),
        var kind => throw decoder.CreateException($"unknown deadline kind {kind}"),
    };
}
