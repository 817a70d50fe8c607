using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Writes the keys of one type as bytes that have the order of the keys. Thread-safe.</summary>
/// <remarks>
/// No key is the beginning of another, so a tuple is its items one after the other, as in FoundationDB's tuple layer. Keys are never read
/// from these bytes, which lack what the order ignores, such as the offset of a time.
/// </remarks>
internal sealed class KeyEncoding
{
    private const byte Null = 0, NotNull = 1, EndOfText = 1;
    private const int MaxDepth = 8;

    private static readonly ConcurrentDictionary<Type, KeyEncoding> Encodings = new();

    private static readonly Dictionary<Type, Encoder> Scalars = new()
    {
        [typeof(string)] = (value, bytes) => WriteText((string?)value, bytes),
        [typeof(bool)] = (value, bytes) => bytes.Write([(bool)value! ? (byte)1 : (byte)0]),
        [typeof(char)] = (value, bytes) => WriteInteger((ushort)(char)value!, bytes),
        [typeof(byte)] = WriteInteger<byte>,
        [typeof(sbyte)] = WriteInteger<sbyte>,
        [typeof(short)] = WriteInteger<short>,
        [typeof(ushort)] = WriteInteger<ushort>,
        [typeof(int)] = WriteInteger<int>,
        [typeof(uint)] = WriteInteger<uint>,
        [typeof(long)] = WriteInteger<long>,
        [typeof(ulong)] = WriteInteger<ulong>,
        [typeof(Int128)] = WriteInteger<Int128>,
        [typeof(UInt128)] = WriteInteger<UInt128>,
        [typeof(float)] = (value, bytes) => WriteDouble((float)value!, bytes),
        [typeof(double)] = (value, bytes) => WriteDouble((double)value!, bytes),
        [typeof(decimal)] = (value, bytes) => WriteDecimal((decimal)value!, bytes),
        [typeof(Guid)] = (value, bytes) => WriteGuid((Guid)value!, bytes),
        [typeof(DateTime)] = (value, bytes) => WriteInteger(((DateTime)value!).Ticks, bytes),
        [typeof(DateTimeOffset)] = (value, bytes) => WriteInteger(((DateTimeOffset)value!).UtcTicks, bytes),
        [typeof(DateOnly)] = (value, bytes) => WriteInteger(((DateOnly)value!).DayNumber, bytes),
        [typeof(TimeOnly)] = (value, bytes) => WriteInteger(((TimeOnly)value!).Ticks, bytes),
        [typeof(TimeSpan)] = (value, bytes) => WriteInteger(((TimeSpan)value!).Ticks, bytes),
    };

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? scratch;

    private readonly Encoder encode;

    private KeyEncoding(Encoder encode) => this.encode = encode;

    private delegate void Encoder(object? value, ArrayBufferWriter<byte> bytes);

    /// <exception cref="NotSupportedException">The type has no such order; the message names the part.</exception>
    public static KeyEncoding For(Type type) => Encodings.GetOrAdd(type, static type => Create(type, type.GetPlainName(), depth: 0));

    public byte[] Encode(object? key)
    {
        var bytes = scratch ??= new();
        bytes.ResetWrittenCount();
        encode(key, bytes);
        return bytes.WrittenSpan.ToArray();
    }

    private static KeyEncoding Create(Type type, string path, int depth)
    {
        if (Scalars.TryGetValue(type, out var scalar)) return new(scalar);
        if (Nullable.GetUnderlyingType(type) is { } underlying) return AllowNull(Create(underlying, path, depth));
        if (type.IsEnum) return CreateForEnum(type);

        var isComposite = type.IsAssignableTo(typeof(ITuple))
            || !(ValueShape.IsLibraryType(type) || type.IsAbstract || type.IsAssignableTo(typeof(System.Collections.IEnumerable)));
        var fields = DataMember.GetFields(type);
        var members = isComposite && depth < MaxDepth ? DataMember.FindAll(type) : [];
        if (members is [])
            throw LoggableMessages.Mark(new NotSupportedException($"{path} cannot be a key, because a {type.GetPlainName()} has no "
                + "fixed order: use a string, a number, an enum, a Guid, a time, or a record or tuple of these"));

        var composite = CreateForMembers(type, [.. members.OrderBy(member => System.Array.IndexOf(fields, member.Field))], path, depth);
        return type.IsValueType ? composite : AllowNull(composite);
    }

    private static KeyEncoding CreateForMembers(Type type, DataMember[] members, string path, int depth)
    {
        var parts = System.Array.ConvertAll(members, member => Create(member.Field.FieldType, $"{path}.{member.Name}", depth + 1));
        return new(Write);

        void Write(object? value, ArrayBufferWriter<byte> bytes)
        {
            if (value!.GetType() != type)
                throw LoggableMessages.Mark(new ArgumentException($"{path} cannot be a {value.GetType().Name}: seal the type of a key"));

            for (var i = 0; i < parts.Length; i++) parts[i].encode(members[i].Field.GetValue(value), bytes);
        }
    }

    private static KeyEncoding CreateForEnum(Type type) => Type.GetTypeCode(type) == TypeCode.UInt64
        ? new((value, bytes) => WriteInteger(((IConvertible)value!).ToUInt64(null), bytes))
        : new((value, bytes) => WriteInteger(((IConvertible)value!).ToInt64(null), bytes));

    private static KeyEncoding AllowNull(KeyEncoding inner)
    {
        return new(Write);

        void Write(object? value, ArrayBufferWriter<byte> bytes)
        {
            bytes.Write([value is null ? Null : NotNull]);
            if (value is not null) inner.encode(value, bytes);
        }
    }

    private static void WriteInteger<T>(object? value, ArrayBufferWriter<byte> bytes) where T : IBinaryInteger<T>, IMinMaxValue<T> =>
        WriteInteger((T)value!, bytes);

    /// <remarks>Big-endian, and with the sign bit flipped, so that negative numbers come first.</remarks>
    private static void WriteInteger<T>(T number, ArrayBufferWriter<byte> bytes) where T : IBinaryInteger<T>, IMinMaxValue<T> =>
        bytes.Advance((number ^ T.MinValue).WriteBigEndian(bytes.GetSpan(number.GetByteCount())));

    /// <remarks>As in <see cref="double.CompareTo(double)"/>, NaN is the least number, and the two zeros are equal.</remarks>
    private static void WriteDouble(double number, ArrayBufferWriter<byte> bytes)
    {
        var magnitude = BitConverter.DoubleToInt64Bits(Math.Abs(number));
        WriteInteger(double.IsNaN(number) ? long.MinValue : number < 0 ? -magnitude : magnitude, bytes);
    }

    private static void WriteDecimal(decimal number, ArrayBufferWriter<byte> bytes)
    {
        var whole = decimal.Truncate(number);
        WriteInteger((Int128)whole, bytes);
        WriteInteger((Int128)((number - whole) * 1e28m), bytes);
    }

    private static void WriteGuid(Guid id, ArrayBufferWriter<byte> bytes)
    {
        id.TryWriteBytes(bytes.GetSpan(Unsafe.SizeOf<Guid>()), bigEndian: true, out var length);
        bytes.Advance(length);
    }

    /// <remarks>The order is that of <see cref="StringComparer.Ordinal"/>. UTF-8 has another, and no half surrogate pairs.</remarks>
    private static void WriteText(string? text, ArrayBufferWriter<byte> bytes)
    {
        const int FirstCode = EndOfText + 1, Escape = 0xFF;
        var target = bytes.GetSpan(3 * (text?.Length ?? 0) + 1);
        var length = 0;
        foreach (var character in text ?? "")
        {
            target[length++] = (byte)Math.Min(FirstCode + character, Escape);
            if (FirstCode + character < Escape) continue;

            target[length++] = (byte)(character >> 8);
            target[length++] = (byte)character;
        }

        target[length] = text is null ? Null : EndOfText;
        bytes.Advance(length + 1);
    }
}
