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

    /// <summary>Returns a value and all its parts, the outer ones first. The parts of a type are listed only at its first place.</summary>
    public static List<DeclaredPart> FindAll(Type type, string path)
    {
        var visited = new System.Collections.Generic.HashSet<Type>();
        List<DeclaredPart> parts = [new(path, type, Member: null, IsFixed: true)];
        for (int level = 0, next = 0; level < MaxLevels; level++)
            for (var end = parts.Count; next < end; next++)
                if (visited.Add(parts[next].Type)) parts.AddRange(parts[next].GetParts());
        return parts;
    }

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
    public static Type[] FindDerivedTypes(Type type) =>
        FindDerivedTypes(type, (ValueShape.IsOneOf(type, typeof(ICommand<>)) ? type.GenericTypeArguments[0] : type).Assembly);

    /// <summary>Returns whether the fields of a type say nothing about its data, so that only its type arguments count.</summary>
    public static bool IsOpaque(Type type) =>
        ValueShape.IsLibraryType(type) || ScalarDigests.IsKnownById(type) || type == typeof(RaftResult);

    private IEnumerable<DeclaredPart> GetParts()
    {
        if (IsOpaque(Type))
        {
            var items = Type.IsArray ? [Type.GetElementType()!] : Type.GenericTypeArguments;
            return items.Select(item => new DeclaredPart($"{Path}[]", item, Member: null, IsFixed: false));
        }

        if (LanguageTypes.IsCSharpUnion(Type)) return LanguageTypes.GetUnionCases(Type).Select(CreateCase);

        var members = DataMember.FindAll(Type)
            .Where(member => !ValueShape.IsLibraryType(member.Field.DeclaringType!))
            .Select(member => new DeclaredPart($"{Path}.{member.Name}", member.Field.FieldType, member, IsFixed));
        var listed = Type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).Select(listing => listing.DerivedType).ToArray();
        var cases = listed.Length == 0 && (Type.IsAbstract || LanguageTypes.IsFSharpUnion(Type)) ? FindDerivedTypes(Type) : listed;
        return members.Concat(cases.Select(CreateCase));
    }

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
