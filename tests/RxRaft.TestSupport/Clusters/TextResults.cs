using System.Buffers;

namespace RxRaft.TestSupport;

/// <summary>Results whose values are texts, in the form in which a node keeps them.</summary>
internal static class TextResults
{
    public static RaftResult Create(string? text) => RaftResult.Create<string, string?>(text);

    public static RequestOutcome<RaftResult>.Applied Applied(string? text) => new(Create(text));

    /// <summary>Returns a serializer that writes only the text of a result.</summary>
    public static ISerializer<RaftResult> CreateSerializer(ISerializer<string?> texts) => new Serializer(texts);

    private sealed class Serializer(ISerializer<string?> texts) : ISerializer<RaftResult>
    {
        public void Serialize(RaftResult value, IBufferWriter<byte> writer) => texts.Serialize(value.Unwrap<string?>(), writer);

        public RaftResult Deserialize(ReadOnlyMemory<byte> bytes) => Create(texts.Deserialize(bytes));
    }
}
