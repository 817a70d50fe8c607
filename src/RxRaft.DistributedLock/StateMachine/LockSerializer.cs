using System.Buffers;
using Google.Protobuf;
using RxRaft.Coordination;
using ResultKind = RxRaft.DistributedLock.Wire.Result.KindOneofCase;

namespace RxRaft.DistributedLock;

/// <summary>Converts commands and results to the messages of locks.proto. Polymorphic JSON took a seventh of the CPU time.</summary>
internal sealed class LockSerializer
    : ISerializer<LockCommand.Acquire>, ISerializer<LockCommand.Release>, ISerializer<LockCommand.ForLeases>, ISerializer<LockResult>
{
    public static readonly LockSerializer Instance = new();

    private static readonly SystemTextJsonSerializer<LeaseCommand> LeaseCommands = new(LockJson.WithLeases);

    public void Serialize(LockCommand.Acquire value, IBufferWriter<byte> writer) => new Wire.Acquire
    {
        Client = ToBytes(value.Key.Holder),
        Number = value.Key.Number,
        Name = value.Target.Name,
        Mode = (int)value.Target.Mode,
        MaxCount = value.Target.MaxCount,
        Lease = value.Lease,
        Waits = value.Waits,
        SeenToken = value.SeenToken,
    }.WriteTo(writer);

    public void Serialize(LockCommand.Release value, IBufferWriter<byte> writer) =>
        new Wire.Release { Client = ToBytes(value.Key.Holder), Number = value.Key.Number, SeenToken = value.SeenToken }.WriteTo(writer);

    public void Serialize(LockCommand.ForLeases value, IBufferWriter<byte> writer) => LeaseCommands.Serialize(value.Command, writer);

    public void Serialize(LockResult value, IBufferWriter<byte> writer) => ToMessage(value).WriteTo(writer);

    LockCommand.Acquire ISerializer<LockCommand.Acquire>.Deserialize(ReadOnlyMemory<byte> bytes)
    {
        var message = Wire.Acquire.Parser.ParseFrom(bytes.Span);
        var target = new LockTarget(message.Name, (LockMode)message.Mode, message.MaxCount);
        return new(ToKey(message.Client, message.Number), target, message.Lease, message.Waits) { SeenToken = message.SeenToken };
    }

    LockCommand.Release ISerializer<LockCommand.Release>.Deserialize(ReadOnlyMemory<byte> bytes)
    {
        var message = Wire.Release.Parser.ParseFrom(bytes.Span);
        return new(ToKey(message.Client, message.Number)) { SeenToken = message.SeenToken };
    }

    LockCommand.ForLeases ISerializer<LockCommand.ForLeases>.Deserialize(ReadOnlyMemory<byte> bytes) =>
        new(LeaseCommands.Deserialize(bytes));

    LockResult ISerializer<LockResult>.Deserialize(ReadOnlyMemory<byte> bytes) => FromMessage(Wire.Result.Parser.ParseFrom(bytes.Span));

    private static Wire.Result ToMessage(LockResult result) => result switch
    {
        LockResult.Granted(var token) => new() { Granted = token },
        LockResult.Queued => new() { Queued = true },
        LockResult.Refused => new() { Refused = true },
        LockResult.NoLease => new() { NoLease = true },
        LockResult.Rejected(var reason) => new() { Rejected = reason },
        LockResult.Released { Grants: [] } => new() { Released = new() },
        LockResult.Released released => new() { Released = new() { Grants = { released.Grants.Select(ToMessage) } } },
        _ => throw new ArgumentOutOfRangeException(nameof(result)),
    };

    private static LockResult FromMessage(Wire.Result message) => message.KindCase switch
    {
        ResultKind.Granted => new LockResult.Granted(message.Granted),
        ResultKind.Queued => new LockResult.Queued(),
        ResultKind.Refused => new LockResult.Refused(),
        ResultKind.NoLease => new LockResult.NoLease(),
        ResultKind.Rejected => new LockResult.Rejected(message.Rejected),
        ResultKind.Released when message.Released.Grants is [] => LockResult.Released.WithoutGrants,
        ResultKind.Released => new LockResult.Released { Grants = [.. message.Released.Grants.Select(FromMessage)] },
        _ => throw new FormatException("This version of RxRaft.DistributedLock does not know the kind of the result"),
    };

    private static Wire.Grant ToMessage(Grant grant) => new() { Number = grant.Number, Token = grant.Token };

    private static Grant FromMessage(Wire.Grant message) => new(message.Number, message.Token);

    private static ByteString ToBytes(Guid client) => UnsafeByteOperations.UnsafeWrap(client.ToByteArray(bigEndian: true));

    private static LeaseId ToKey(ByteString client, long number) => new(new(client.Span, bigEndian: true), number);
}
