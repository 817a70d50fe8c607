using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Linq;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>Converts one enum by the names of its values, so that their numbers and their order can change. Thread-safe.</summary>
/// <remarks>
/// <see cref="JsonStringEnumConverter"/> ignores <see cref="StoredNameAttribute"/>. It also writes a name such as <c>All</c>, whose meaning
/// changes with a new flag. A value without a name is written as its number.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "The fields of an enum are never trimmed")]
internal sealed class EnumNames
{
    private const string Separator = ", ";

    private static readonly ConcurrentDictionary<Type, EnumNames> ByType = new();

    private readonly Type type;
    private readonly bool isFlags;
    private readonly Dictionary<ulong, EnumValue> byBits;
    private readonly Dictionary<string, EnumValue> byName;

    private EnumNames(Type type)
    {
        (this.type, isFlags) = (type, type.IsDefined(typeof(FlagsAttribute)));

        // Of several names for one number, the oldest is written.
        List<EnumValue> all = [.. type.GetFields(BindingFlags.Public | BindingFlags.Static).Select(CreateValue)
            .OrderBy(value => value.Levels.Added).ThenBy(value => value.Name, StringComparer.Ordinal)];
        byName = all.DistinctBy(value => value.Name).ToDictionary(value => value.Name);
        StoredValues = [.. all.DistinctBy(value => value.Bits).Where(value => !isFlags || !IsCombination(value.Bits))];
        byBits = StoredValues.ToDictionary(value => value.Bits);
        if (all.Exists(value => byName[value.Name].Bits != value.Bits))
            throw new InvalidOperationException($"Two values of {type.Name} have the same stored name");

        bool IsCombination(ulong bits) => Combine(all.Where(flag => flag.Bits != bits && (flag.Bits & ~bits) == 0)) == bits;
    }

    /// <summary>The values whose names are written. Aliases and combinations of flags are left out.</summary>
    public IReadOnlyList<EnumValue> StoredValues { get; }

    public static EnumNames For(Type type) => ByType.GetOrAdd(type, static type => new(type));

    /// <summary>Returns whether a converter is one of System.Text.Json for enums, as for an HTTP API. This class takes its place.</summary>
    public static bool Replaces(Type? converter) => converter is not null && (converter == typeof(JsonStringEnumConverter)
        || ValueShape.IsOneOf(converter, typeof(JsonStringEnumConverter<>), typeof(JsonNumberEnumConverter<>))
        || Replaces(converter.BaseType));

    public static string FormatNumber(ulong bits) => TextFormat.Invariant($"{(long)bits}");

    private static EnumValue CreateValue(FieldInfo field)
    {
        var name = field.GetCustomAttribute<StoredNameAttribute>()?.Name
            ?? field.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? field.Name;
        var value = (Enum)field.GetValue(null)!;
        return new(name, value, GetBits(value), field, ContractReader.GetLevels(field));
    }

    private static ulong GetBits(IConvertible value) =>
        value.GetTypeCode() == TypeCode.UInt64 ? value.ToUInt64(null) : (ulong)value.ToInt64(null);

    private static ulong Combine(IEnumerable<EnumValue> flags) => flags.Aggregate(0UL, (bits, flag) => bits | flag.Bits);

    private string Format(Enum value)
    {
        var bits = GetBits(value);
        if (byBits.TryGetValue(bits, out var named)) return named.Name;

        var flags = FindFlags(bits);
        var rest = bits & ~Combine(flags);
        var names = flags.Select(flag => flag.Name);
        return string.Join(Separator, rest == 0 && bits != 0 ? names : names.Append(FormatNumber(rest)));
    }

    private List<EnumValue> FindFlags(ulong bits) => [.. StoredValues.Where(flag => isFlags && flag.Bits != 0 && (flag.Bits & ~bits) == 0)];

    private Enum Parse(string text)
    {
        if (byName.TryGetValue(text, out var named)) return named.Value;
        if (isFlags && text.Contains(','))
            return ToEnum(text.Split(',', StringSplitOptions.TrimEntries).Aggregate(0UL, (bits, name) => bits | GetBits(Parse(name))));

        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? FromNumber((ulong)number)
            : throw new JsonException($"{type.Name} has no value '{text}'. If the value is new, upgrade this program");
    }

    /// <remarks>A number that has a name here is refused, because it may mean a different value in the program that wrote it.</remarks>
    private Enum FromNumber(ulong bits) => byBits.ContainsKey(bits) || FindFlags(bits) is [_, ..]
        ? throw new JsonException(
            $"{type.Name} is stored by name, but the JSON has the number {FormatNumber(bits)}. {GetRemedy(FormatNumber(bits))}")
        : ToEnum(bits);

    private string GetRemedy(string number) => isFlags
        ? "An earlier release has stored bits without a name. Give the new flag a bit that is not stored, "
            + "or first deploy a release whose UpgradeState clears those bits"
        : $"If this release only names a value that an earlier one has stored, give it [StoredName(\"{number}\")] instead of a feature "
            + "level. If it adds a new value, give that another number";

    private Enum ToEnum(ulong bits) => (Enum)Enum.ToObject(type, bits);

    /// <summary>Creates the converters for all enums for which the application has no converter.</summary>
    /// <param name="others">The converters of the application.</param>
    public sealed class Factory(JsonConverter[] others) : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum
            && (typeToConvert.GetCustomAttribute<JsonConverterAttribute>() is not { } own || Replaces(own.ConverterType))
            && !others.Any(other => other.CanConvert(typeToConvert));

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            (JsonConverter)KeptTypes.CreateHelper(typeof(Converter<>), typeToConvert, [typeToConvert], For(typeToConvert));
    }

    /// <remarks>System.Text.Json 11.0.0 converts the keys of a dictionary only with a converter for exactly their type.</remarks>
    private sealed class Converter<T>(EnumNames names) : JsonConverter<T> where T : struct, Enum
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType != JsonTokenType.Number ? (T)names.Parse(reader.GetString() ?? throw new JsonException())
            : (T)names.FromNumber(reader.TryGetInt64(out var signed) ? (ulong)signed : reader.GetUInt64());

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(names.Format(value));

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            (T)names.Parse(reader.GetString()!);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WritePropertyName(names.Format(value));
    }
}

/// <summary>One named value of an enum.</summary>
/// <param name="Name">Its stored name.</param>
internal sealed record EnumValue(string Name, Enum Value, ulong Bits, FieldInfo Field, FeatureLevelAttribute Levels);
