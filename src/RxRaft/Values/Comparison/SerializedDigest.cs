using System.Buffers;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace RxRaft;

/// <summary>Computes a digest of what a serializer writes. It ignores all order, because that of hash collections varies.</summary>
/// <remarks>
/// JSON counts with its structure, and without members that are null. Of any other format, only the frequency of each byte counts.
/// So equal data has equal digests, while a few differences stay hidden, such as two items of a list that have changed places.
/// </remarks>
internal sealed class SerializedDigest : IBufferWriter<byte>
{
    private readonly long[] frequencies = new long[256];

    /// <summary>The sum and the name at each object or array that is open.</summary>
    private readonly Stack<(ulong Sum, ulong? Name)> outer = [];

    private byte[] buffer = new byte[32 << 10];
    private int unreadCount;
    private JsonReaderState readerState = new(new() { MaxDepth = int.MaxValue });
    private ulong sum;

    /// <summary>Null until the first byte shows that. So other formats cause no exception, which would stop a debugger each time.</summary>
    private bool? isJson;

    /// <summary>The digest of the name of the member that is being read; null in an array.</summary>
    private ulong? name;

    public static ulong Compute<T>(ISerializer<T> serializer, T value)
    {
        var digest = new SerializedDigest { isJson = serializer is SystemTextJsonSerializer<T> ? true : null };
        serializer.Serialize(value, digest);
        digest.Read(isLast: true);
        return digest.isJson == true ? digest.sum : StableHash.Compute(MemoryMarshal.AsBytes(digest.frequencies.AsSpan()));
    }

    public void Advance(int count)
    {
        if (count > 0) isJson ??= buffer[0] is (byte)'{' or (byte)'[';
        foreach (var value in buffer.AsSpan(unreadCount, count)) frequencies[value]++;
        unreadCount += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        var size = Math.Max(1, sizeHint);
        if (buffer.Length - unreadCount >= size) return buffer.AsMemory(unreadCount);

        // A long token stays unread. Without room for as much again, it would be searched once for each write.
        Read(isLast: false);
        var needed = 2L * unreadCount + size;
        if (buffer.Length < needed) System.Array.Resize(ref buffer, (int)Math.Min(System.Array.MaxLength, needed));
        return buffer.AsMemory(unreadCount);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    private void Read(bool isLast)
    {
        var reader = new Utf8JsonReader(buffer.AsSpan(0, unreadCount), isLast, readerState);
        try
        {
            while (isJson == true && reader.Read()) Add(reader.TokenType, reader.ValueSpan);
        }
        catch (JsonException)
        {
            isJson = false;
        }

        var rest = isJson == true ? buffer.AsSpan((int)reader.BytesConsumed..unreadCount) : [];
        rest.CopyTo(buffer);
        (readerState, unreadCount) = (reader.CurrentState, rest.Length);
    }

    private void Add(JsonTokenType token, ReadOnlySpan<byte> text)
    {
        switch (token)
        {
            case JsonTokenType.PropertyName:
                name = StableHash.Compute(text);
                break;
            case JsonTokenType.StartObject or JsonTokenType.StartArray:
                outer.Push((sum, name));
                (sum, name) = (0, null);
                break;
            case JsonTokenType.EndObject or JsonTokenType.EndArray:
                var content = sum;
                (sum, name) = outer.Pop();
                AddValue(token, content);
                break;
            case JsonTokenType.Null when name is not null:
                break;
            default:
                AddValue(token, StableHash.Compute(text));
                break;
        }
    }

    private void AddValue(JsonTokenType token, ulong content) => sum += StableHash.Add(name ?? 0, StableHash.Add((ulong)token, content));
}
