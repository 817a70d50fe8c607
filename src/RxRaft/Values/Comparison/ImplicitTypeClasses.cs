using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;

namespace RxRaft;

/// <summary>Finds sets and maps of LanguageExt that would compare their keys differently in a native program.</summary>
/// <remarks>
/// With a JIT compiler, LanguageExt.Core 4.4.9 searches all assemblies for an <c>Ord</c> or <c>Eq</c> of the key, and uses it unasked.
/// A native program uses the key's own comparison.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
internal static class ImplicitTypeClasses
{
    /// <summary>Returns one text for each such collection, with the remedy.</summary>
    /// <param name="types">Any types.</param>
    /// <param name="application">It is searched besides the assembly of the key.</param>
    public static IEnumerable<string> FindProblems(IEnumerable<Type> types, Assembly application) => types
        .Where(AreUsedBy)
        .Select(collection => collection.GenericTypeArguments[0])
        .Where(key => !ValueShape.IsLibraryType(key))
        .SelectMany(key => DeclaredPart.GetTypes(key.Assembly).Union(DeclaredPart.GetTypes(application))
            .Where(type => IsTypeClassOf(type, key))
            .Select(type => $"LanguageExt compares keys of the type {key.Name} with {type.Name}, but not in a native program: "
                + $"name it, as in Set<{type.Name}, {key.Name}>, or remove it"));

    /// <summary>Makes LanguageExt search the assemblies now if a state needs that. In a command, it would look like a stall.</summary>
    /// <remarks>It takes about a second, once: see tests/findings/languageext-scans-all-types-at-first-comparison.sh.</remarks>
    public static void Prepare(Type state)
    {
        if (DeclaredPart.FindAll(state, "state").Exists(part => AreUsedBy(part.Type))) _ = Some(1) == Some(2);
    }

    private static bool AreUsedBy(Type type) => type.Namespace == nameof(LanguageExt)
        && ValueShape.IsOneOf(type, typeof(Set<>), typeof(Map<,>), typeof(LanguageExt.HashSet<>), typeof(HashMap<,>));

    private static bool IsTypeClassOf(Type type, Type key) =>
        type is { IsValueType: true, IsGenericType: false } && KeptTypes.Contains(type)
        && type.GetInterfaces().Any(parent => ValueShape.IsOneOf(parent, typeof(Hashable<>)) && parent.GenericTypeArguments[0] == key);
}
