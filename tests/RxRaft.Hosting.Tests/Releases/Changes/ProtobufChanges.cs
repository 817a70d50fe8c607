using System.Buffers;
using System.Linq;
using System.Text.Json;
using Google.Protobuf;
using static RxRaft.Hosting.Releases.Release;
using static RxRaft.Hosting.Releases.Verdict;

namespace RxRaft.Hosting.Releases;

/// <summary>Changes in a program with serializers of its own. The contract does not show their fields.</summary>
internal static class ProtobufChanges
{
    private static readonly Release Parcels = InProtobuf(new Parcel { Weight = 5 });

    private static readonly Release<FragileParcel, FragileParcel, FragileParcel, int> FragileParcels =
        InProtobuf(new FragileParcel { Weight = 5 }) with { Added = [new() { Weight = 5, IsFragile = true }] };

    private static readonly Release<Crate, Crate, Crate, int> Crates = InProtobuf(new Crate { Width = 5, Height = 7 });

    public static readonly Change[] All =
    [
        new("protobuf: command gets a field", new StoppedByComparison())
        {
            Before = [Parcels],
            WithLevel = FragileParcels with { MaxLevel = 2, GetLevel = parcel => parcel.IsFragile ? 2 : 1 },
            WithoutLevel = FragileParcels,
            PassesUpgradeTest = true,       // the recorded commands give the same data, and no contract has the field
        },
        new("protobuf: state gets a field", new StoppedByReplay())
        {
            Before = [Parcels],
            WithLevel = FragileParcels with { Added = [], Rule = (parcel, level) => Pack(parcel, isFragile: level >= 2), MaxLevel = 2 },
            WithoutLevel = FragileParcels with { Added = [], Rule = (parcel, _) => Pack(parcel, isFragile: true) },
        },
        new("protobuf: rule lets two values change places right after a snapshot", new ReportedByComparison())
        {
            Before = [Crates],
            WithLevel = Crates with { Rule = (crate, level) => (level < 2 ? crate : Turn(crate), crate, 0), MaxLevel = 2 },
            WithoutLevel = Crates with { Rule = (crate, _) => (Turn(crate), crate, 0) },
            History = History.OnlySnapshot,
        },
        new("protobuf: message and field are renamed", new Harmless())
        {
            Before = [Parcels],
            WithoutLevel = InProtobuf(new Packet { Grams = 5 }) with { Synonym = ("Grams", "Weight") },
        },
    ];

    private static Release<T, T, T, int> InProtobuf<T>(T message) where T : IMessage<T>, new() =>
        Stores(message) with { Format = new Format<T>() };

    private static (FragileParcel, FragileParcel, int) Pack(FragileParcel parcel, bool isFragile) =>
        (new(parcel) { IsFragile = isFragile }, parcel, 0);

    private static Crate Turn(Crate crate) => new() { Width = crate.Height, Height = crate.Width };

    private sealed class Format<TMessage> : IFormat where TMessage : IMessage<TMessage>, new()
    {
        private static readonly MessageParser<TMessage> Parser = new MessageParser<TMessage>(() => new()).WithDiscardUnknownFields(true);

        private static readonly object[] Serializers =
        [
            new Serializer<TMessage>(message => message, bytes => Parser.ParseFrom(bytes)),
            new Serializer<Put<TMessage, TMessage, TMessage, int>>(put => put.Value, bytes => new(Parser.ParseFrom(bytes))),
            new Serializer<Book<TMessage, int>>(ToStored, bytes => FromStored(StoredBook.Parser.ParseFrom(bytes))),
        ];

        public ISerializer<T>? CreateSerializer<T>() => Serializers.OfType<ISerializer<T>>().SingleOrDefault();

        private static StoredBook ToStored(Book<TMessage, int> book) =>
            new() { Items = { book.Items.Select(item => item.ToByteString()) }, Mails = JsonSerializer.Serialize(book.Mails) };

        private static Book<TMessage, int> FromStored(StoredBook stored) =>
            new([.. stored.Items.Select(Parser.ParseFrom)], JsonSerializer.Deserialize<Outbox<int>>(stored.Mails)!);
    }

    private sealed class Serializer<T>(Func<T, IMessage> toMessage, Func<byte[], T> parse) : ISerializer<T>
    {
        public void Serialize(T value, IBufferWriter<byte> writer) => toMessage(value).WriteTo(writer);

        public T Deserialize(ReadOnlyMemory<byte> bytes) => parse(bytes.ToArray());
    }
}
