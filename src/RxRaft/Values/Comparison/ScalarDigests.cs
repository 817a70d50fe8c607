using System.Collections;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>The digests of values without parts.</summary>
/// <remarks>What a state machine can observe counts, even where <c>==</c> ignores it: 1.0m and 1.00m give different texts.</remarks>
internal static class ScalarDigests
{
    private static readonly Dictionary<Type, Func<object, ulong>> ByType = new()
    {
        [typeof(string)] = value => StableHash.Compute((string)value),
        [typeof(byte[])] = value => StableHash.Compute((byte[])value),
        [typeof(Memory<byte>)] = value => StableHash.Compute(((Memory<byte>)value).Span),
        [typeof(ReadOnlyMemory<byte>)] = value => StableHash.Compute(((ReadOnlyMemory<byte>)value).Span),
        [typeof(float)] = value => GetBits((float)value),
        [typeof(double)] = value => GetBits((double)value),
        [typeof(decimal)] = value => StableHash.Compute(((decimal)value).ToString(CultureInfo.InvariantCulture)),
        [typeof(nint)] = value => (ulong)(nint)value,
        [typeof(nuint)] = value => (nuint)value,
        [typeof(Guid)] = value => StableHash.Compute(((Guid)value).ToByteArray()),
        [typeof(DateTimeOffset)] = value => GetDigest((DateTimeOffset)value),
        [typeof(TimeZoneInfo)] = value => StableHash.Compute(((TimeZoneInfo)value).Id),
        [typeof(DateTime)] = value => GetDigest((DateTime)value),
    };

    /// <summary>Returns the digest function of a type; null if its values have parts.</summary>
    public static Func<object, ulong>? Find(Type type)
    {
        if (ByType.TryGetValue(type, out var digest)) return digest;
        if (Type.GetTypeCode(type) == TypeCode.UInt64) return value => ((IConvertible)value).ToUInt64(null);
        if (type.IsPrimitive || type.IsEnum) return value => (ulong)((IConvertible)value).ToInt64(null);
        if (IsKnownById(type)) return value => StableHash.Compute(value.ToString()!);

        // Classes of .NET, such as Uri and IPAddress, fill private caches when they are used.
        Type[] composites = [typeof(IEnumerable), typeof(ITuple), typeof(System.Text.Json.Nodes.JsonNode)];
        return type.IsClass && ValueShape.IsInNamespace(type, nameof(System)) && !composites.Any(type.IsAssignableTo)
            ? value => StableHash.Compute(Convert.ToString(value, CultureInfo.InvariantCulture) ?? "")
            : null;
    }

    /// <summary>Removes what <c>==</c> ignores and converters often change: the zeros of 1.50m, and the kind of a time.</summary>
    public static object Normalize(object value) => value switch
    {
        decimal number => number / 1.0000000000000000000000000000m,     // a division drops trailing zeros
        DateTime time => DateTime.SpecifyKind(time, DateTimeKind.Utc),
        _ => value,
    };

    /// <summary>Returns whether a type is a time zone or a calendar of NodaTime. Its text is its id, and its fields are caches.</summary>
    public static bool IsKnownById(Type? type) =>
        type is not null && (type is { Namespace: "NodaTime", Name: "DateTimeZone" or "CalendarSystem" } || IsKnownById(type.BaseType));

    private static ulong GetDigest(DateTimeOffset time) => StableHash.Add((ulong)time.UtcTicks, (ulong)time.Offset.Ticks);

    /// <summary>A local time counts as the one in UTC with the same digits, because a message in that zone is read back so.</summary>
    private static ulong GetDigest(DateTime time) =>
        (ulong)(time.Kind == DateTimeKind.Local ? DateTime.SpecifyKind(time, DateTimeKind.Utc) : time).ToBinary();

    private static ulong GetBits(double number) => double.IsNaN(number) ? ulong.MaxValue : BitConverter.DoubleToUInt64Bits(number);
}
