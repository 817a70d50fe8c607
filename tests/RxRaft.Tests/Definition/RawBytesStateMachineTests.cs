using System.Buffers;
using System.Linq;
using System.Reactive.Linq;
using System.Text;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;
using Bytes = System.Collections.Immutable.ImmutableArray<byte>;

namespace RxRaft.Tests;

/// <summary>A state machine whose values are bytes that are stored as they are.</summary>
public sealed class RawBytesStateMachineTests : IAsyncLifetime
{
    /// <summary>Neither UTF-8 nor JSON, and with the characters that surround a stored command.</summary>
    private static readonly Bytes Noise = [0xFF, 0, .. "\"}{ \n"u8];

    private readonly ServingNode server = new(new Tape());

    private IRaftClient<Bytes> Remote => server.Remote.GetClient<Bytes>();

    public async ValueTask InitializeAsync() => await server.StartAsync();

    public ValueTask DisposeAsync() => server.DisposeAsync();

    [Fact]
    public void Command_is_stored_as_its_name_and_its_bytes() =>
        Assert.Equal([.. "{\"append\":"u8, .. Noise, .. "}"u8], new Tape().CommandSerializer.ToBytes(new Append(Noise)).ToArray());

    [Fact]
    public async Task State_and_results_survive_a_snapshot_and_a_restart()
    {
        await Remote.ProposeAsync(new Append(Noise));
        await Remote.ProposeAsync(new Append([1]), "second");
        await server.Node.TakeSnapshotAsync();
        await Remote.ProposeAsync(new Append([]));
        await Remote.ProposeAsync(new Append(Noise));

        await server.StartAsync();

        Assert.Equal([.. Noise, 1, .. Noise], (await Remote.ReadStateAsync()).ToArray());
        Assert.Equal(Noise.ToArray(), (await Remote.ProposeAsync(new Append([1]), "second")).ToArray());
        Assert.Empty(server.Node.Status.Alarms);
    }

    [Fact]
    public async Task Query_has_bytes_as_its_argument_and_result()
    {
        await server.Node.GetClient<Bytes>().ProposeAsync(new Append(Noise));

        Assert.Equal(Noise[2..].ToArray(), (await Remote.ReadAsync(Tape.Without.For([0, 0xFF]))).ToArray());
    }

    [Fact]
    public async Task Feed_has_the_bytes()
    {
        await Remote.ProposeAsync(new Append([1]));
        var start = await Remote.ObserveFeed().FirstAsync().Timeout(MaxWait);
        await Remote.ProposeAsync(new Append(Noise));

        var applied = await Remote.ObserveFeed(start.Position).OfType<FeedItem<Bytes>.Applied>().FirstAsync().Timeout(MaxWait);

        Assert.True(start is FeedItem<Bytes>.Reset { State: [1] });
        Assert.True(applied is { Command: Append(var data), Result: Bytes and [1] } && data.SequenceEqual(Noise));
    }

    [Fact]
    public async Task JSON_command_has_the_same_bytes_beside_a_binary_one()
    {
        var (mixed, onlyJson, cut) = (new Tape(), new JsonTape(), new Cut(Length: 2));

        Assert.Equal("""{"cut":{"Length":2}}""", Encoding.UTF8.GetString(mixed.CommandSerializer.ToBytes(cut).Span));
        Assert.Equal(onlyJson.CommandSerializer.ToBytes(cut).ToArray(), mixed.CommandSerializer.ToBytes(cut).ToArray());

        await Remote.ProposeAsync(new Append(Noise));
        Assert.Equal(Noise.Length - 2, await Remote.ProposeAsync(cut));
    }

    /// <summary>Returns the bytes before it.</summary>
    [RaftCommand("append")]
    private sealed record Append(Bytes Data) : ICommand<Bytes, Bytes>
    {
        public (Bytes, Bytes) Apply(Bytes tape, ApplyContext context) => ([.. tape, .. Data], tape);
    }

    /// <summary>Returns the number of removed bytes. It and its result are JSON.</summary>
    [RaftCommand("cut")]
    private sealed record Cut(int Length) : ICommand<Bytes, int>
    {
        public (Bytes, int) Apply(Bytes tape, ApplyContext context) => (tape[..Length], tape.Length - Length);
    }

    private sealed class Tape : RaftStateMachine<Bytes>
    {
        public static readonly RaftQuery<Bytes, Bytes, Bytes> Without =
            new("without", (tape, unwanted) => tape.RemoveAll(value => unwanted.Contains(value)));

        public override Bytes InitialState => [];

        protected override ISerializer<T>? CreateSerializer<T>() => new RawSerializer() as ISerializer<T>;
    }

    private sealed class JsonTape() : RaftStateMachine<Bytes>(commandTypes: [typeof(Cut)])
    {
        public override Bytes InitialState => [];
    }

    private sealed class RawSerializer : ISerializer<Bytes>, ISerializer<Append>
    {
        public void Serialize(Bytes value, IBufferWriter<byte> writer) => writer.Write(value.AsSpan());

        public void Serialize(Append value, IBufferWriter<byte> writer) => Serialize(value.Data, writer);

        Bytes ISerializer<Bytes>.Deserialize(ReadOnlyMemory<byte> bytes) => [.. bytes.Span];

        Append ISerializer<Append>.Deserialize(ReadOnlyMemory<byte> bytes) => new([.. bytes.Span]);
    }
}
