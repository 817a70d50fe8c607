using System.Buffers;
using Google.Protobuf;
using RxRaft.Coordination;
using CommandKind = RxRaft.DistributedLock.Wire.Command.KindOneofCase;
using ResultKind = RxRaft.DistributedLock.Wire.Result.KindOneofCase;

namespace RxRaft.DistributedLock;

/// <summary>Converts commands and results to the messages of locks.proto. Polymorphic JSON took a seventh of the processor time.</summary>
internal sealed class LockSerializer : ISerializer<LockCommand>, ISerializer<LockResult>
{
    public static readonly LockSerializer Instance = new();

    private static readonly SystemTextJsonSerializer<LeaseCommand> LeaseCommands = LockJson.CreateSerializer<LeaseCommand>();
    private static readonly SystemTextJsonSerializer<LeaseResult> LeaseResults = LockJson.CreateSerializer<LeaseResult>();

    public void Serialize(LockCommand value, IBufferWriter<byte> writer)
    {
        var message = ToMessage(value);
        message.SeenToken = value.SeenToken;
        message.WriteTo(writer);
    }

    public void Serialize(LockResult value, IBufferWriter<byte> writer) => ToMessage(value).WriteTo(writer);

    LockCommand ISerializer<LockCommand>.Deserialize(ReadOnlyMemory<byte> bytes)
    {
        var message = Wire.Command.Parser.ParseFrom(bytes.Span);
        return FromMessage(message) with { SeenToken = message.SeenToken };
    }

    LockResult ISerializer<LockResult>.Deserialize(ReadOnlyMemory<byte> bytes) => FromMessage(Wire.Result.Parser.ParseFrom(bytes.Span));

    private static Wire.Command ToMessage(LockCommand command) => command switch
    {
        LockCommand.Acquire(var key, var target, var lease, var waits) => new()
        {
            Client = ToBytes(key.Holder),
            Acquire = new()
            {
                Number = key.Number,
                Name = target.Name,
                Mode = (int)target.Mode,
                MaxCount = target.MaxCount,
                Lease = lease,
                Waits = waits,
            },
        },
        LockCommand.Release(var key) => new() { Client = ToBytes(key.Holder), Release = new() { Number = key.Number } },
        LockCommand.ForLeases(var inner) => new() { Leases = ToBytes(LeaseCommands, inner) },
        _ => throw new ArgumentOutOfRangeException(nameof(command)),
    };

    private static LockCommand FromMessage(Wire.Command message) => message.KindCase switch
    {
        CommandKind.Acquire when message.Acquire is var acquire => new LockCommand.Acquire(
            new(GetClient(message), acquire.Number), new(acquire.Name, (LockMode)acquire.Mode, acquire.MaxCount), acquire.Lease,
            acquire.Waits),
        CommandKind.Release => new LockCommand.Release(new(GetClient(message), message.Release.Number)),
        CommandKind.Leases => new LockCommand.ForLeases(LeaseCommands.Deserialize(message.Leases.Memory)),
        _ => throw new FormatException("This version of RxRaft.DistributedLock does not know the kind of the command"),
    };

    private static Wire.Result ToMessage(LockResult result) => result switch
    {
        LockResult.Granted(var token) => new() { Granted = token },
        LockResult.Queued => new() { Queued = true },
        LockResult.Refused => new() { Refused = true },
        LockResult.NoLease => new() { NoLease = true },
        LockResult.Rejected(var reason) => new() { Rejected = reason },
        LockResult.OfLeases(var inner) => new() { Leases = ToBytes(LeaseResults, inner) },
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
        ResultKind.Leases => new LockResult.OfLeases(LeaseResults.Deserialize(message.Leases.Memory)),
        ResultKind.Released when message.Released.Grants is [] => LockResult.Released.WithoutGrants,
        ResultKind.Released => new LockResult.Released { Grants = [.. message.Released.Grants.Select(FromMessage)] },
        _ => throw new FormatException("This version of RxRaft.DistributedLock does not know the kind of the result"),
    };

    private static Wire.Grant ToMessage(Grant grant) => new() { Number = grant.Number, Token = grant.Token };

    private static Grant FromMessage(Wire.Grant message) => new(message.Number, message.Token);

    private static ByteString ToBytes(Guid client) => UnsafeByteOperations.UnsafeWrap(client.ToByteArray(bigEndian: true));

    private static ByteString ToBytes<T>(SystemTextJsonSerializer<T> json, T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        json.Serialize(value, buffer);
        return UnsafeByteOperations.UnsafeWrap(buffer.WrittenMemory);
    }

    private static Guid GetClient(Wire.Command message) => new(message.Client.Span, bigEndian: true);
}
