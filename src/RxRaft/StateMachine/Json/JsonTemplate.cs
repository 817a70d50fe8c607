using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Writes a scalar, or a record of scalars, exactly as System.Text.Json does, and reads such JSON. Thread-safe.</summary>
/// <remarks>
/// Every node reads every command, and System.Text.Json spends most of its time on handling arbitrary JSON. Here the text between the
/// values is known in advance, and only copied or compared. A template never rejects anything: what it cannot do is left to the serializer.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.OwnResolver)]
internal sealed class JsonTemplate
{
    private const int MaxWrittenBytes = 256;

    private readonly byte[] start;
    private readonly Member[] members;
    private readonly byte[] end;
    private readonly Func<Span<object?>, object?> create;

    private JsonTemplate(string start, Member[] members, string end, Func<Span<object?>, object?> create) =>
        (this.start, this.members, this.end, this.create) = (Encoding.UTF8.GetBytes(start), members, Encoding.UTF8.GetBytes(end), create);

    /// <summary>The exact type of the values that the template writes; null if it only reads.</summary>
    private Type? WrittenType { get; init; }

    /// <summary>Returns the template of a type, or one for each of its derived types. Types that are not simple enough have none.</summary>
    public static JsonTemplate[] CreateAll(JsonTypeInfo contract)
    {
        if (contract.Options.ReferenceHandler is not null) return [];
        if (JsonScalar.Find(contract, numbers: null) is { } scalar) return [ForScalar(contract.Type, scalar)];
        if (contract.PolymorphismOptions is not { } union) return ForRecord(contract, "{") is { } template ? [template] : [];

        var start = $"{{{Quote(union.TypeDiscriminatorPropertyName)}:";
        return [.. union.DerivedTypes.Where(derived => derived.TypeDiscriminator is not null)
            .Select(derived => ForRecord(contract.Options.GetTypeInfo(derived.DerivedType), start + Quote(derived.TypeDiscriminator!)))
            .OfType<JsonTemplate>()];
    }

    /// <returns>False if the value is of another type, or is not simple or short enough. Then nothing was written.</returns>
    public bool TryWrite(object? value, IBufferWriter<byte> writer)
    {
        if (value is null || value.GetType() != WrittenType) return false;

        Span<byte> json = stackalloc byte[MaxWrittenBytes];
        var free = json;
        if (!TryFill(ref free, value)) return false;

        writer.Write(json[..^free.Length]);
        return true;
    }

    /// <returns>False if the JSON does not match, or is invalid.</returns>
    public bool TryRead(ReadOnlySpan<byte> json, out object? result)
    {
        result = null;
        if (!TrySkip(ref json, start)) return false;

        try
        {
            var onStack = new InlineArray8<object?>();
            Span<object?> values = onStack;
            if (members.Length > values.Length) values = new object?[members.Length];
            foreach (var member in members)
                if (!TrySkip(ref json, member.Prefix) || !member.Scalar.TryRead(ref json, out values[member.ValueIndex])) return false;
            if (!json.SequenceEqual(end)) return false;

            result = create(values);
            return true;
        }
        catch (Exception)       // the serializer fails too, and names the place
        {
            return false;
        }
    }

    /// <remarks>.NET fully optimizes a method with both a loop and <c>stackalloc</c> at its first call, which delays the start.</remarks>
    private bool TryFill(ref Span<byte> free, object value)
    {
        if (!JsonScalar.TryAppend(ref free, start)) return false;
        foreach (var member in members)
            if (!JsonScalar.TryAppend(ref free, member.Prefix) || !JsonScalar.TryWrite(ref free, member.GetValue!(value))) return false;
        return JsonScalar.TryAppend(ref free, end);
    }

    private static bool TrySkip(ref ReadOnlySpan<byte> json, ReadOnlySpan<byte> text)
    {
        if (!json.StartsWith(text)) return false;

        json = json[text.Length..];
        return true;
    }

    private static JsonTemplate ForScalar(Type type, JsonScalar scalar) =>
        new(start: "", [new(Prefix: [], scalar, ValueIndex: 0, value => value)], end: "", values => values[0])
        {
            WrittenType = scalar.CanWrite ? type : null,
        };

    private static JsonTemplate? ForRecord(JsonTypeInfo contract, string start)
    {
        if (contract is not { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, OnDeserializing: null, OnDeserialized: null })
            return null;

        // The values are kept in the order in which they are used: the constructor's arguments, then those of the setters.
        var constructor = contract.CreateObject is null ? contract.ConstructorAttributeProvider as ConstructorInfo : null;
        var properties = contract.Properties.Where(property => property.Get is not null || property.IsRequired).ToArray();
        var arguments = properties.Where(property => constructor is not null && property.AssociatedParameter is not null)
            .OrderBy(property => property.AssociatedParameter!.Position).ToArray();
        var settable = properties.Except(arguments).ToArray();
        if (contract.CreateObject is null && constructor?.GetParameters().Length != arguments.Length) return null;
        if (contract.Properties.Any(property => property.AssociatedParameter?.IsMemberInitializer == true)) return null;
        if (settable.Any(property => property.Set is null)) return null;

        JsonPropertyInfo[] inOrderOfUse = [.. arguments, .. settable];
        var members = new Member[properties.Length];
        for (var i = 0; i < members.Length; i++)
        {
            if (FindScalar(contract, properties[i]) is not { } scalar) return null;

            var comma = i == 0 && start == "{" ? "" : ",";
            var prefix = Encoding.UTF8.GetBytes($"{comma}{Quote(properties[i].Name)}:");
            members[i] = new(prefix, scalar, inOrderOfUse.IndexOf(properties[i]), properties[i].Get);
        }

        var invoker = constructor is null ? null : ConstructorInvoker.Create(constructor);
        var canWrite = IsWrittenPlainly(contract, properties) && members.All(member => member.Scalar.CanWrite);
        return new(start, members, "}", Create) { WrittenType = canWrite ? contract.Type : null };

        object Create(Span<object?> values)
        {
            var record = invoker?.Invoke(values[..arguments.Length]) ?? contract.CreateObject!();
            for (var i = 0; i < settable.Length; i++) settable[i].Set!(record, values[arguments.Length + i]);
            return record;
        }
    }

    /// <summary>Whether the serializer writes each property that is not null, and runs no application code except getters.</summary>
    /// <remarks>
    /// A contract may hide its properties: System.Text.Json 10 lists none for <see cref="JsonSourceGenerationMode.Serialization"/>.
    /// </remarks>
    private static bool IsWrittenPlainly(JsonTypeInfo contract, JsonPropertyInfo[] properties) =>
        properties.Length > 0
        && contract.Options is { IgnoreReadOnlyProperties: false, IgnoreReadOnlyFields: false, Encoder: null, MaxDepth: not 1 }
        && contract.Options.DefaultIgnoreCondition != JsonIgnoreCondition.WhenWritingDefault
        && !JsonOptions.HasWriteCallback(contract)
        && properties.All(property => property is { Get: not null, ShouldSerialize: null });

    private static JsonScalar? FindScalar(JsonTypeInfo owner, JsonPropertyInfo property) =>
        property.CustomConverter is null && !property.Name.StartsWith('$')
            ? JsonScalar.Find(owner.Options.GetTypeInfo(property.PropertyType), property.NumberHandling ?? owner.NumberHandling)
            : null;

    private static string Quote(object name) =>
        name is string text ? $"\"{JsonEncodedText.Encode(text)}\"" : TextFormat.Invariant($"{name}");

    /// <param name="Prefix">The text before the value.</param>
    /// <param name="ValueIndex">The index of the value among those from which the record is created.</param>
    /// <param name="GetValue">Gets the value from a record. Null only if the template does not write.</param>
    private sealed record Member(byte[] Prefix, JsonScalar Scalar, int ValueIndex, Func<object, object?>? GetValue);
}
