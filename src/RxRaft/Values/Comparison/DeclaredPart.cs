using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>A place in a value, as the declarations of its types show it.</summary>
/// <param name="Path">For messages, such as <c>state.Orders[].Total</c>.</param>
/// <param name="Type">The declared type.</param>
/// <param name="Member">The member that holds it; null for the value itself, an item of a collection, and a derived type.</param>
/// <param name="IsFixed">Whether only members lead to it, and no collection or derived type.</param>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.GeneratedList)]
internal sealed record DeclaredPart(string Path, Type Type, DataMember? Member, bool IsFixed)
{
    /// <summary>A generic type can contain ever larger instances of itself.</summary>
    public const int MaxLevels = 24;

    private static readonly ConcurrentDictionary<(Type, Assembly), Type[]> DerivedTypes = new();

    /// <summary>Whether the value is declared to have this part. Others are only possible, such as an unlisted derived type.</summary>
    private bool IsCertain { get; init; } = true;

    /// <summary>Returns a value and all its parts, the outer ones first. The parts of a type are listed only at its first place.</summary>
    public static List<DeclaredPart> FindAll(Type type, string path) => Walk(type, path, part => part.IsCertain);

    /// <summary>Returns a type and all types that it can contain, also by derivation or in the fields of a library's base class.</summary>
    public static IEnumerable<Type> FindPossibleTypes(Type type) => Walk(type, path: "", _ => true).Select(part => part.Type).Distinct();

    /// <summary>Returns the types of an assembly that derive from a type or implement it.</summary>
    /// <remarks>A generic one counts only as a case of a generic class, with the type arguments of that class.</remarks>
    public static Type[] FindDerivedTypes(Type type, Assembly assembly) => type.IsSealed ? [] : DerivedTypes.GetOrAdd(
        (type, assembly), _ =>
        [
            .. GetTypes(assembly).Select(other => other.IsGenericType ? FindGenericCase(other, type) : other).OfType<Type>()
                .Where(other => other != type && other.IsAssignableTo(type)),
        ]);

    /// <summary>Gives a case, such as <c>Ok&lt;T&gt;</c>, the type arguments of its union; null if it is no case of that union.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = Trimming.GeneratedList)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = Trimming.GeneratedList)]
    private static Type? FindGenericCase(Type definition, Type union)
    {
        if (!union.IsConstructedGenericType) return null;

        var parent = definition.BaseType;
        while (parent is not null && !parent.HasSameMetadataDefinitionAs(union)) parent = parent.BaseType;
        if (parent is null) return null;

        try
        {
            return definition.MakeGenericType(union.GenericTypeArguments);
        }
        catch (Exception failure) when (failure is ArgumentException or NotSupportedException)
        {
            return null;        // the case has other type parameters or constraints, or a native program has no code for it
        }
    }

    /// <summary>Returns the derived types that are declared beside a type. For commands, that is beside their state.</summary>
    private static Type[] FindDerivedTypes(Type type) =>
        FindDerivedTypes(type, (ValueShape.IsOneOf(type, typeof(ICommand<>)) ? type.GenericTypeArguments[0] : type).Assembly);

    /// <summary>Returns whether the fields of a type say nothing about its data, so that only its type arguments count.</summary>
    private static bool IsOpaque(Type type) =>
        ValueShape.IsLibraryType(type) || ScalarDigests.IsKnownById(type) || type == typeof(RaftResult) || TableTypes.IsTable(type);

    private static List<DeclaredPart> Walk(Type type, string path, Func<DeclaredPart, bool> isIncluded)
    {
        var visited = new System.Collections.Generic.HashSet<Type>();
        List<DeclaredPart> parts = [new(path, type, Member: null, IsFixed: true)];
        for (int level = 0, next = 0; level < MaxLevels; level++)
            for (var end = parts.Count; next < end; next++)
                if (visited.Add(parts[next].Type)) parts.AddRange(parts[next].GetParts().Where(isIncluded));
        return parts;
    }

    /// <summary>Those of the base types include the items of a collection from which the type is derived.</summary>
    private static Type[] GetTypeArguments(Type? type) =>
        type is null ? [] : [.. type.GenericTypeArguments, .. GetTypeArguments(type.BaseType)];

    private IEnumerable<DeclaredPart> GetParts()
    {
        if (Type.IsArray) return [CreateItem(Type.GetElementType()!)];
        if (IsOpaque(Type)) return Type.GenericTypeArguments.Select(CreateItem);

        var items = GetTypeArguments(Type).Select(item => CreateItem(item) with { IsCertain = false });
        return DataMember.FindAll(Type).Select(CreateMember).Concat(GetCases()).Concat(items);
    }

    private IEnumerable<DeclaredPart> GetCases()
    {
        if (LanguageTypes.IsCSharpUnion(Type)) return LanguageTypes.GetUnionCases(Type).Select(CreateCase);

        var listed = Type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).Select(listing => listing.DerivedType).ToArray();
        var areAllCases = listed.Length == 0 && (Type.IsAbstract || LanguageTypes.IsFSharpUnion(Type));
        var derived = FindDerivedTypes(Type).Select(type => CreateCase(type) with { IsCertain = areAllCases });
        return listed.Select(CreateCase).Concat(derived);
    }

    private DeclaredPart CreateMember(DataMember member) => new($"{Path}.{member.Name}", member.Field.FieldType, member, IsFixed)
    {
        IsCertain = !ValueShape.IsLibraryType(member.Field.DeclaringType!) && !LanguageTypes.IsCSharpUnion(Type),
    };

    private DeclaredPart CreateItem(Type type) => new($"{Path}[]", type, Member: null, IsFixed: false);

    private DeclaredPart CreateCase(Type type) => new($"({Path} as {type.Name})", type, Member: null, IsFixed: false);

    /// <summary>Returns the types of an assembly that can be loaded.</summary>
    public static IEnumerable<Type> GetTypes(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException failure)
        {
            return failure.Types.OfType<Type>();                        // a state cannot contain the others
        }
    }
}
