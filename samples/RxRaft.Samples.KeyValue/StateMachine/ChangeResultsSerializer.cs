using System.Buffers;

namespace RxRaft.Samples.KeyValue;

/// <summary>Serializes the results of a batch. Snapshots keep them for clients that repeat a command.</summary>
internal sealed class ChangeResultsSerializer : ISerializer<Seq<ChangeResult>>
{
    private const byte Version = 1;

    public void Serialize(Seq<ChangeResult> value, IBufferWriter<byte> writer)
    {
        writer.WriteByte(Version);
        writer.WriteUnsigned((ulong)value.Count);
        foreach (var result in value) Write(result, writer);
    }

    public Seq<ChangeResult> Deserialize(ReadOnlyMemory<byte> bytes)
    {
        var decoder = new BinaryDecoder(bytes);
        decoder.RequireVersion(Version);
        var results = new ChangeResult[decoder.ReadCount()];
        for (var i = 0; i < results.Length; i++) results[i] = ReadResult(ref decoder);
        decoder.RequireEnd();
        return toSeq(results);
    }

    private static void Write(ChangeResult result, IBufferWriter<byte> writer)
    {
        writer.WriteByte(result switch
        {
            ChangeResult.Ok => 1,
            ChangeResult.NoValue => 2,
            ChangeResult.Integer => 3,
            ChangeResult.OldValue => 4,
            ChangeResult.Rejected => 5,
        });
        if (result is ChangeResult.Integer(var number)) writer.WriteSigned(number);
        if (result is ChangeResult.OldValue(var value)) writer.WriteBytes(value);
        if (result is ChangeResult.Rejected(var reason)) writer.WriteByte((byte)reason);
    }

    private static ChangeResult ReadResult(ref BinaryDecoder decoder) => decoder.ReadByte() switch
    {
        1 => StoreStateMachine.Ok,
        2 => StoreStateMachine.NoValue,
        3 => new ChangeResult.Integer(decoder.ReadSigned()),
        4 => new ChangeResult.OldValue(decoder.ReadBytes().Copy()),
        5 => new ChangeResult.Rejected(decoder.ReadByte() is >= 1 and <= 3 and var reason
            ? (RejectionReason)reason
            : throw decoder.CreateException("unknown rejection reason")),
        var kind => throw decoder.CreateException($"unknown result kind {kind}"),
    };
}
