using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace RxRaft;

/// <summary>An estimate of the memory that a value needs when it is read back from a snapshot, in bytes.</summary>
/// <param name="Whole">For a copy that shares nothing with the original.</param>
/// <param name="Sharing">For a copy that shares the <see cref="LargeDictionaries"/>.</param>
internal readonly record struct CopySize(long Whole, long Sharing)
{
    private const int FieldBytes = 8, ObjectBytes = 24, ArrayBytes = 32, StringBytes = 36, NodeBytes = 48;

    /// <summary>A JSON element is read with a document of its own, which has one array for its text and one for its tokens.</summary>
    private const int JsonDocumentBytes = 160, JsonTokenBytes = 12;

    public static CopySize OfNull => Of(FieldBytes);

    /// <summary>Estimates a value without its parts.</summary>
    public static CopySize Estimate(object value, ValueShape shape) => Of(value switch
    {
        string text => StringBytes + sizeof(char) * (long)text.Length,
        ReadOnlyMemory<byte> bytes => ArrayBytes + bytes.Length,
        Memory<byte> bytes => ArrayBytes + bytes.Length,
        Google.Protobuf.ByteString bytes => ObjectBytes + ArrayBytes + bytes.Length,
        ITable table => ObjectBytes + table.Bytes,
        ImmutableArray<byte> { IsDefault: true } => FieldBytes,
        bool or byte => sizeof(byte),
        char or short => sizeof(short),
        int or float or Enum => sizeof(int),
        decimal or Guid or DateTimeOffset => sizeof(decimal),
        _ when shape.GetScalarDigest is null =>
            shape.OptionalBytes + (value is not ValueType ? ObjectBytes : shape.GetItems is null ? 0 : FieldBytes),
        IEnumerable<byte> bytes => ArrayBytes + Enumerable.Count(bytes),
        ValueType => FieldBytes,
        _ => ObjectBytes + sizeof(char) * (value.ToString()?.Length ?? 0L),        // such as a Uri
    });

    /// <summary>Estimates what a collection needs beside its items.</summary>
    public static CopySize EstimateNodes(object collection, ValueShape shape, int itemCount) =>
        itemCount == 0 || collection is IOptional ? default
        : Of(ObjectBytes + (long)itemCount * (shape.OptionalItemBytes + (IsArray(collection.GetType()) ? 0 : NodeBytes)));

    /// <summary>Estimates a JSON element with all its parts.</summary>
    public static CopySize EstimateJson(JsonElement element, long tokens) => element.ValueKind == JsonValueKind.Undefined
        ? OfNull
        : Of(JsonDocumentBytes + JsonMarshal.GetRawUtf8Value(element).Length + tokens * JsonTokenBytes);

    /// <summary>Returns the size of these items in a dictionary that can be shared. Only its first items are copied.</summary>
    public CopySize ForSharedDictionary(int itemCount) => this with { Sharing = Sharing / itemCount * LargeDictionaries.MaxCopiedItems };

    public static CopySize operator +(CopySize left, CopySize right) => new(left.Whole + right.Whole, left.Sharing + right.Sharing);

    public static CopySize operator -(CopySize left, CopySize right) => new(left.Whole - right.Whole, left.Sharing - right.Sharing);

    /// <summary>Returns the size of a value that shares nothing.</summary>
    public static CopySize Of(long bytes) => new(bytes, bytes);

    /// <summary>Whether a collection stores its items side by side, without nodes.</summary>
    public static bool IsArray(Type type) => type.IsArray
        || ValueShape.IsOneOf(type, typeof(ImmutableArray<>), typeof(ReadOnlyMemory<>), typeof(List<>), typeof(Arr<>), typeof(Seq<>));
}
