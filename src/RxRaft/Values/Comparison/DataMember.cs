using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>A field that holds data of an object.</summary>
/// <param name="Name">Its name in the source code; that of its property if it has one.</param>
/// <param name="Field">The field.</param>
/// <param name="Property">The property that exposes the field, found by its name; null if there is none, or in a library.</param>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.GeneratedList)]
internal sealed record DataMember(string Name, FieldInfo Field, PropertyInfo? Property)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary><c>[NonSerialized]</c> is compiled to this flag, whose name in .NET is obsolete.</summary>
    private const FieldAttributes NotSerialized = (FieldAttributes)0x80;

    /// <summary>Whether the compiler has generated the field for a property.</summary>
    public bool IsAutoProperty => Field.Name.EndsWith("k__BackingField", StringComparison.Ordinal);

    /// <summary>Whether the field can change after construction although it has no setter. In an immutable type, that is a cache.</summary>
    public bool MayBeCache => Field is { IsInitOnly: false, IsPrivate: true } && Property?.SetMethod is null;

    /// <summary>Whether the property has a hand-written getter that reflection can call.</summary>
    public bool HasCustomGetter =>
        Property is { PropertyType.IsByRefLike: false, GetMethod: { } getter } && !getter.IsDefined(typeof(CompilerGeneratedAttribute));

    /// <summary>Whether <c>[JsonIgnore]</c> keeps System.Text.Json from reading it.</summary>
    public bool IsIgnoredByJson => IsMarked(HasJsonIgnore);

    /// <summary>Returns the data of a type and its base types, ordered by name, without caches.</summary>
    /// <exception cref="TypeNotKeptException">A native program may not see all fields.</exception>
    public static DataMember[] FindAll(Type type) =>
        [.. GetDataFields(type).Select(Create).Where(member => member.HoldsData).OrderBy(member => member.Name, StringComparer.Ordinal)];

    /// <summary>Returns the instance fields of a type and its base types. A native program sees only those that are kept.</summary>
    public static FieldInfo[] GetFields(Type? type) => type is null ? [] : [.. type.GetFields(Declared), .. GetFields(type.BaseType)];

    /// <inheritdoc cref="IsIgnoredByJson"/>
    public static bool HasJsonIgnore(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading;

    /// <summary>Returns whether a name of a property or parameter refers to this member.</summary>
    public bool HasName(string? name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    private bool HoldsData =>
        !Field.FieldType.IsAssignableTo(typeof(Delegate)) && !Field.FieldType.IsPointer
        && !(Field.FieldType.IsGenericType && Field.FieldType.GetGenericTypeDefinition() == typeof(Lazy<>))
        && !IsMarked(member => member.IsDefined(typeof(RaftCacheAttribute))) && !IsHashCodeOfLibrary
        && ((CanBeFilled && !IsOfCore) || !(IsMarked(IsNotSerialized) || CreatesItsOwnType));

    /// <summary>Whether the value can come from outside: through a constructor, an accessor, or a public field.</summary>
    private bool CanBeFilled => Property?.SetMethod is not null || Field is { IsPublic: true, IsInitOnly: false }
        || Field.DeclaringType!.GetConstructors(Declared).SelectMany(constructor => constructor.GetParameters())
            .Any(parameter => HasName(parameter.Name));

    /// <summary>What these types ignore must stay out of a state, such as the library level in an <see cref="ApplyContext"/>.</summary>
    private bool IsOfCore => Field.DeclaringType!.Assembly == typeof(ApplyContext).Assembly;

    /// <summary>Whether it is a cache like <c>Inverse</c>, whose property would create objects without end.</summary>
    private bool CreatesItsOwnType => MayBeCache && Property is not null && Field.FieldType == Field.DeclaringType;

    /// <summary>Whether .NET or LanguageExt keeps a hash code here, which differs between processes.</summary>
    private bool IsHashCodeOfLibrary => Field.IsPrivate && ValueShape.IsLibraryType(Field.DeclaringType!)
        && (HasName("hash") || Name.EndsWith("HashCode", StringComparison.OrdinalIgnoreCase));

    /// <remarks>The data of a library's collection is its items, and that of an enum is its number.</remarks>
    private static FieldInfo[] GetDataFields(Type? type)
    {
        if (type is null || type.IsEnum || (type.IsAssignableTo(typeof(IEnumerable)) && CollectionKind.IsOfLibrary(type))) return [];

        return type.IsInterface || KeptTypes.Contains(type)
            ? [.. type.GetFields(Declared), .. GetDataFields(type.BaseType)]
            : throw new TypeNotKeptException(type);
    }

    private static DataMember Create(FieldInfo field)
    {
        // F# appends an @ to the name of a property.
        var name = field.Name.StartsWith('<') ? field.Name[1..field.Name.LastIndexOf('>')] : field.Name.Trim('_', '@');

        // A native program keeps only the fields of these types, and must arrive at the same names.
        if (ValueShape.IsLibraryType(field.DeclaringType!) && name is [var first, .. var rest])
            return new(char.ToUpperInvariant(first) + rest, field, Property: null);

        var property = field.DeclaringType!.GetProperties(Declared).FirstOrDefault(candidate =>
            candidate.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && candidate.GetIndexParameters().Length == 0);
        return new(property?.Name ?? name, field, property);
    }

    private static bool IsNotSerialized(MemberInfo member) => HasJsonIgnore(member)
        || member.IsDefined(typeof(IgnoreDataMemberAttribute)) || (member is FieldInfo field && field.Attributes.HasFlag(NotSerialized));

    private bool IsMarked(Func<MemberInfo, bool> hasMark) => hasMark(Field) || (Property is not null && hasMark(Property));
}
