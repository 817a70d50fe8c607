using System.Collections;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Finds the parts of a type that code can change in place.</summary>
/// <remarks>Read-only interfaces and views pass, because a change needs a cast. So do the members that are marked as caches.</remarks>
internal static class MutableTypes
{
    /// <summary>Returns one text for each such part, with its path and what to write instead.</summary>
    /// <param name="type">The type to check, with all types that it contains.</param>
    /// <param name="path">The beginning of all paths, such as <c>state</c>.</param>
    public static List<string> FindProblems(Type type, string path)
    {
        var problems = new List<string>();
        var isFSharp = type.GenericTypeArguments.Prepend(type).Any(LanguageTypes.IsFSharp);
        foreach (var part in DeclaredPart.FindAll(type, path))
        {
            if (FindReplacement(part.Type) is { } replacement)
                problems.Add($"{part.Path} has the type {GetName(part.Type)}: use {(isFSharp ? ToFSharp(replacement) : replacement)}");

            // A struct is copied whenever it is read from a read-only field or an immutable collection.
            if (part.Member is { Field: { IsInitOnly: false, DeclaringType.IsValueType: false } } member
                && DescribeAssignable(member) is { } problem)
                problems.Add($"{part.Path} {problem}");
        }

        return problems;
    }

    private static string ToFSharp(string replacement) => replacement switch
    {
        "ImmutableArray" or "ImmutableList" => "a list",
        "ImmutableDictionary" or "ImmutableSortedDictionary" => "a Map",
        "ImmutableHashSet" or "ImmutableSortedSet" => "a Set",
        _ => replacement,
    };

    private static string? DescribeAssignable(DataMember member) => member switch
    {
        // F# marks no field as read-only. Only in a record does the missing setter show that the field is not mutable.
        _ when LanguageTypes.IsFSharpRecord(member.Field.DeclaringType!) =>
            member.Property?.SetMethod is null ? null : "can be assigned: remove 'mutable' from it, or [<CLIMutable>] from its record",
        _ when LanguageTypes.IsFSharp(member.Field.DeclaringType!) => "belongs to a class, whose fields may be mutable: use a record",
        { IsAutoProperty: true, Property.SetMethod: not null } => "has a setter: use init instead of set",
        { IsAutoProperty: false, Field.Name: ['<', ..] } => "is a captured parameter: use it to initialize a property, or use a record",
        _ => "can be assigned: make its field readonly, or mark it with [RaftCache] if it is a cache",
    };

    /// <returns>Null unless the type is a mutable type of .NET or LanguageExt, or derives from one.</returns>
    private static string? FindReplacement(Type? type)
    {
        if (type is null) return null;
        if (type.IsArray) return type == typeof(byte[]) ? "ReadOnlyMemory<byte>" : "ImmutableArray";
        if (!ValueShape.IsLibraryType(type)) return FindReplacement(type.BaseType);

        // By name, so that a start need not load the assemblies of all these types.
        var name = GetName(type);
        if (ValueShape.IsInNamespace(type, nameof(LanguageExt)))
            return name is "Atom" or "AtomHashMap" or "AtomSeq" or "AtomQue" or "Ref" ? "the value that it holds" : null;

        return name switch
        {
            "List" or "IList" or "ICollection" or "LinkedList" => "ImmutableList",
            "Dictionary" or "IDictionary" or "ConcurrentDictionary" or "OrderedDictionary" or "Hashtable" => "ImmutableDictionary",
            "SortedDictionary" or "SortedList" => "ImmutableSortedDictionary",
            "HashSet" or "ISet" => "ImmutableHashSet",
            "SortedSet" or "PriorityQueue" => "ImmutableSortedSet",
            "Queue" or "ConcurrentQueue" => "ImmutableQueue",
            "Memory" or "ArraySegment" or "Stream" or "MemoryStream" => "ReadOnlyMemory",
            "StringBuilder" or "XDocument" or "XElement" => "string",
            "JsonNode" or "JsonObject" or "JsonArray" or "ExpandoObject" => "JsonElement",
            "Random" => "a seed, or put random values into the command",
            "StrongBox" or "FSharpRef" => "the value that it holds",
            "Builder" when type.IsNested => GetName(type.DeclaringType!),
            _ => IsMutableCollection(type, name) ? "ImmutableList" : null,
        };
    }

    private static bool IsMutableCollection(Type type, string name) =>
        type is { IsClass: true, Namespace: not ("System.Collections.Immutable" or "System.Collections.Frozen") }
        && type.IsAssignableTo(typeof(ICollection)) && !name.StartsWith("ReadOnly", StringComparison.Ordinal);

    private static string GetName(Type type) => type.IsArray ? $"{GetName(type.GetElementType()!)}[]" : type.GetPlainName();
}
