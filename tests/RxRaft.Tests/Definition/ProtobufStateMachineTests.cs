using System.Buffers;
using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Google.Protobuf;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests.Stocks;

/// <summary>A state machine that stores its state, commands and results as generated protobuf messages.</summary>
public sealed class ProtobufStateMachineTests : IAsyncLifetime
{
    private static readonly Restock Bolts = new(new Delivery { Article = "bolt", Count = 5 });

    private readonly ServingNode server = new(new Warehouse());

    private IRaftClient<Stock> Remote => server.Remote.GetClient<Stock>();

    public async ValueTask InitializeAsync() => await server.StartAsync();

    public ValueTask DisposeAsync() => server.DisposeAsync();

    [Fact]
    public void Command_is_stored_as_its_name_and_its_message() =>
        Assert.Equal(
            [.. "{\"restock\":"u8, .. Bolts.Delivery.ToByteArray(), .. "}"u8],
            new Warehouse().CommandSerializer.ToBytes(Bolts).ToArray());

    [Fact]
    public void State_is_stored_as_its_message()
    {
        var stock = new Stock { Counts = { ["bolt"] = 5 } };

        Assert.Equal(stock.ToByteArray(), new Warehouse().StateSerializer.ToBytes(stock).ToArray());
    }

    [Fact]
    public async Task State_and_results_survive_a_snapshot_and_a_restart()
    {
        await Remote.ProposeAsync(Bolts, "first");
        await server.Node.TakeSnapshotAsync();
        await Remote.ProposeAsync(Bolts);

        await server.StartAsync();

        Assert.Equal(new Stock { Counts = { ["bolt"] = 10 } }, await Remote.ReadStateAsync());
        Assert.Equal(new Level { Count = 5 }, await Remote.ProposeAsync(Bolts, "first"));
        Assert.Empty(server.Node.Status.Alarms);
    }

    [Fact]
    public async Task Message_without_any_bytes_is_a_command_and_a_result() =>
        Assert.Equal(new Level(), await Remote.ProposeAsync(new Restock(new Delivery())));

    [Fact]
    public async Task Query_has_messages_as_its_argument_and_result()
    {
        await server.Node.GetClient<Stock>().ProposeAsync(Bolts);

        Assert.Equal(new Level { Count = 5 }, await Remote.ReadAsync(Warehouse.LevelOf.For(new() { Name = "bolt" })));
        Assert.Equal(
            new Level { Count = 5 }, await Remote.Observe(Warehouse.LevelOf.For(new() { Name = "bolt" })).FirstAsync().Timeout(MaxWait));
    }

    [Fact]
    public async Task Feed_has_the_messages()
    {
        var start = await Remote.ObserveFeed().FirstAsync().Timeout(MaxWait);
        await Remote.ProposeAsync(Bolts);

        var applied = await Remote.ObserveFeed(start.Position).OfType<FeedItem<Stock>.Applied>().FirstAsync().Timeout(MaxWait);

        Assert.Equal(new Stock(), Assert.IsType<FeedItem<Stock>.Reset>(start).State);
        Assert.Equal((Bolts, new Level { Count = 5 }), (applied.Command, applied.Result));
    }

    private sealed class Warehouse : RaftStateMachine<Stock>
    {
        public static readonly RaftQuery<Stock, Article, Level> LevelOf =
            new("level", (stock, article) => new() { Count = stock.Counts.GetValueOrDefault(article.Name) });

        public override Stock InitialState => new();

        public override bool AllowsMutableTypes => true;

        protected override ISerializer<T> CreateSerializer<T>() => new RestockSerializer() as ISerializer<T> ?? new MessageSerializer<T>();
    }

    private sealed class RestockSerializer : ISerializer<Restock>
    {
        public void Serialize(Restock value, IBufferWriter<byte> writer) => value.Delivery.WriteTo(writer);

        public Restock Deserialize(ReadOnlyMemory<byte> bytes) => new(Delivery.Parser.ParseFrom(bytes.Span));
    }

    private sealed class MessageSerializer<T> : ISerializer<T>
    {
        private readonly MessageParser parser = ((IMessage)Activator.CreateInstance<T>()!).Descriptor.Parser;

        public void Serialize(T value, IBufferWriter<byte> writer) => ((IMessage)value!).WriteTo(writer);

        public T Deserialize(ReadOnlyMemory<byte> bytes) => (T)parser.ParseFrom(bytes.Span);
    }
}

[RaftCommand("restock")]
internal sealed record Restock(Delivery Delivery) : ICommand<Stock, Level>
{
    public (Stock, Level) Apply(Stock stock, ApplyContext context)
    {
        var next = stock.Clone();
        next.Counts[Delivery.Article] = stock.Counts.GetValueOrDefault(Delivery.Article) + Delivery.Count;
        return (next, new() { Count = next.Counts[Delivery.Article] });
    }
}
