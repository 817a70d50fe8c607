using System.Buffers;
using System.Collections.Generic;
using System.Text;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>What a command serializer can rely on at the node that proposes.</summary>
public sealed class CommandSerializationTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Bytes_that_were_deserialized_never_change(bool canBeCancelled)
    {
        using var cancellation = new CancellationTokenSource();
        var cluster = ListNodes.Start();
        var node = cluster.Start(new(1), new ListStateMachine { CommandText = new InterningSerializer() });
        var token = canBeCancelled ? cancellation.Token : default;
        cluster.Await(node.ProposeAsync("a", token));

        cluster.Await(Task.WhenAll(node.ProposeAsync("b", token), node.ProposeAsync("c", token)));

        Assert.Equal(["a", "b", "c"], node.AppliedCommands);
    }

    /// <summary>Keeps the first bytes that it gets for each value, so that equal values share their memory.</summary>
    private sealed class InterningSerializer : ISerializer<string>
    {
        private readonly Dictionary<string, ReadOnlyMemory<byte>> known = [];

        public void Serialize(string value, IBufferWriter<byte> writer) => writer.Write(Encoding.UTF8.GetBytes(value));

        public string Deserialize(ReadOnlyMemory<byte> bytes)
        {
            var text = Encoding.UTF8.GetString(bytes.Span);
            known.TryAdd(text, bytes);
            return Encoding.UTF8.GetString(known[text].Span);
        }
    }
}
