namespace RxRaft.Generators;

/// <summary>Walks through the declarations of types.</summary>
internal static class TypeGraph
{
    /// <summary>A generic type can contain ever larger instances of itself. So the search ends at this many types in one name.</summary>
    private const int MaxTypesInName = 32;

    /// <summary>Such a type may also have several larger instances at each level.</summary>
    private const int MaxTypes = 10_000;

    /// <summary>Returns the roots and all types that they lead to, nearest first, without arrays and types that have no name.</summary>
    public static IEnumerable<INamedTypeSymbol> FindAll(
        IEnumerable<ITypeSymbol> roots, Func<INamedTypeSymbol, IEnumerable<ITypeSymbol>> getParts)
    {
        var visited = new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default);
        var waiting = new Queue<ITypeSymbol>(roots);
        while (waiting.Count > 0 && visited.Count < MaxTypes)
        {
            var next = waiting.Dequeue();
            if (!HasName(next) || !visited.Add(next)) continue;

            if (next is IArrayTypeSymbol array) waiting.Enqueue(array.ElementType);
            if (next is not INamedTypeSymbol type) continue;

            yield return type;
            foreach (var part in getParts(type)) waiting.Enqueue(part);
        }
    }

    /// <summary>Returns the types in a namespace or a type, at any depth.</summary>
    public static IEnumerable<INamedTypeSymbol> GetDeclaredTypes(INamespaceOrTypeSymbol container)
    {
        var types = container.GetTypeMembers();
        var namespaces = (container as INamespaceSymbol)?.GetNamespaceMembers() ?? [];
        return types.Concat(types.SelectMany(GetDeclaredTypes)).Concat(namespaces.SelectMany(GetDeclaredTypes));
    }

    /// <summary>Returns the base types and the interfaces.</summary>
    public static IEnumerable<INamedTypeSymbol> GetParents(INamedTypeSymbol type)
    {
        for (var parent = type.BaseType; parent is not null; parent = parent.BaseType) yield return parent;
        foreach (var parent in type.AllInterfaces) yield return parent;
    }

    /// <summary>Returns a type, its base types and its interfaces.</summary>
    public static IEnumerable<INamedTypeSymbol> GetSelfAndParents(INamedTypeSymbol type) => GetParents(type).Prepend(type);

    /// <summary>Whether a type is a <c>RaftStateMachine&lt;TState&gt;</c> itself, and not a class that derives from it.</summary>
    public static bool IsStateMachineBase(INamedTypeSymbol type) =>
        type is { MetadataName: "RaftStateMachine`1", ContainingNamespace.Name: "RxRaft" };

    /// <summary>Whether a type is an <c>ICommand&lt;TState, TResult&gt;</c> itself, and not a command that implements it.</summary>
    public static bool IsCommandInterface(INamedTypeSymbol type) =>
        type is { MetadataName: "ICommand`2", ContainingNamespace.Name: "RxRaft" };

    /// <summary>Whether a type is a <c>TableIndex&lt;TRow, TValue&gt;</c>.</summary>
    public static bool IsTableIndex(INamedTypeSymbol type) => type is { MetadataName: "TableIndex`2", ContainingNamespace.Name: "RxRaft" };

    /// <summary>Whether a type belongs to .NET or LanguageExt. <c>ValueShape.IsLibraryType</c> also counts the types of F#.</summary>
    public static bool IsLibraryType(ITypeSymbol type) => TypeNames.GetNamespaces(type).FirstOrDefault() is "System" or "LanguageExt";

    /// <summary>Returns the types that the attributes of one class name in their first argument.</summary>
    public static IEnumerable<ITypeSymbol> GetListedTypes(ISymbol owner, string attribute) => owner.GetAttributes()
        .Where(listing => listing.AttributeClass?.Name == attribute)
        .Select(listing => listing.ConstructorArguments.FirstOrDefault())
        .Where(argument => argument.Kind == TypedConstantKind.Type)
        .Select(argument => argument.Value).OfType<ITypeSymbol>();

    /// <summary>Returns the cases of a <c>union</c>, whose only field is an <c>object</c>. Other types have none.</summary>
    public static IEnumerable<ITypeSymbol> GetUnionCases(INamedTypeSymbol type) =>
        type.AllInterfaces.Any(parent => parent.Name == "IUnion" && IsLibraryType(parent))
        || type.GetAttributes().Any(mark => mark.AttributeClass is { Name: "UnionAttribute" } name && IsLibraryType(name))
            ? type.InstanceConstructors.Where(constructor => constructor.Parameters.Length == 1).Select(only => only.Parameters[0].Type)
            : [];

    /// <summary>Gives a generic case, such as <c>Ok&lt;T&gt;</c> or <c>Result&lt;T&gt;.Ok</c>, the type arguments of its union.</summary>
    public static INamedTypeSymbol Instantiate(INamedTypeSymbol derived, ITypeSymbol[] arguments)
    {
        if (arguments.Length == 0 || TypeNames.GetArguments(derived).Length != arguments.Length) return derived;

        return derived.Arity == arguments.Length ? derived.Construct(arguments)
            : derived.Arity == 0 ? Instantiate(derived.ContainingType, arguments).GetTypeMembers(derived.Name, arity: 0)[0]
            : derived;
    }

    private static bool HasName(ITypeSymbol type)
    {
        var named = Flatten(type).Take(MaxTypesInName + 1).ToList();
        return named.Count <= MaxTypesInName && named.All(part =>
            part is IArrayTypeSymbol or INamedTypeSymbol { IsAnonymousType: false, IsRefLikeType: false, TypeKind: not TypeKind.Error });
    }

    private static IEnumerable<ITypeSymbol> Flatten(ITypeSymbol type)
    {
        var parts = type is IArrayTypeSymbol array ? [array.ElementType] : TypeNames.GetArguments(type as INamedTypeSymbol);
        return parts.SelectMany(Flatten).Prepend(type);
    }
}
