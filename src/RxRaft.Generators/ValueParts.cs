namespace RxRaft.Generators;

/// <summary>Finds the types that a value can contain, or can be. They include all that <c>SchemaDigest</c> finds at run time.</summary>
internal sealed class ValueParts(Compilation compilation)
{
    private readonly IAssemblySymbol project = compilation.Assembly;
    private readonly INamedTypeSymbol? hashable = compilation.GetTypeByMetadataName("LanguageExt.Hashable`1");
    private readonly Dictionary<IAssemblySymbol, ILookup<ISymbol?, INamedTypeSymbol>> derivedTypes = new(SymbolEqualityComparer.Default);

    /// <summary>Returns each <c>T</c> for which a type is an <c>IEnumerable&lt;T&gt;</c>.</summary>
    public static IEnumerable<ITypeSymbol> GetItemTypes(INamedTypeSymbol type) => type.AllInterfaces.Add(type)
        .Where(parent => parent.OriginalDefinition.SpecialType == SpecialType.System_Collections_Generic_IEnumerable_T)
        .Select(sequence => sequence.TypeArguments[0]);

    /// <summary>Returns each <c>ICommand&lt;TState, TResult&gt;</c> of a type that can have instances.</summary>
    public static IEnumerable<INamedTypeSymbol> GetCommandContracts(INamedTypeSymbol type) => type.AllInterfaces
        .Where(parent => !type.IsAbstract && TypeGraph.IsCommandInterface(parent));

    public IEnumerable<ITypeSymbol> Find(INamedTypeSymbol type)
    {
        var items = TypeNames.GetArguments(type).Concat(GetItemTypes(type));
        if (TypeGraph.IsLibraryType(type)) return items.Concat(GetInheritedByErrors(type));
        if (type is { MetadataName: "Table`2", ContainingNamespace.Name: "RxRaft" })
            return items.Concat(GetIndexValues(type.TypeArguments[1]));

        var members = type.GetMembers().Where(member => !member.IsStatic).Select(FindType).Append(type.BaseType).OfType<ITypeSymbol>();
        var cases = type.IsSealed ? [] : FindDerivedTypes(type, type.ContainingAssembly).Concat(FindDerivedTypes(type, project));
        return items.Concat(members).Concat(cases).Concat(TypeGraph.GetUnionCases(type)).Concat(FindTypeClasses(type))
            .Concat(GetCommandContracts(type).SelectMany(contract => contract.TypeArguments))
            .Concat(TypeGraph.GetListedTypes(type, "JsonDerivedTypeAttribute"));
    }

    /// <summary>A table reads the fields of the values by which the indexes of its rows are ordered.</summary>
    private static IEnumerable<ITypeSymbol> GetIndexValues(ITypeSymbol row) =>
        from member in row.GetMembers()
        let type = (member as IFieldSymbol)?.Type as INamedTypeSymbol
        where type is not null && TypeGraph.IsTableIndex(type)
        select type.TypeArguments[1];

    /// <summary>An application's error inherits the members of one of LanguageExt, and is inspected with them.</summary>
    private static IEnumerable<ITypeSymbol> GetInheritedByErrors(INamedTypeSymbol type) =>
        TypeNames.FormatDefinition(type) is "LanguageExt.Common.Expected" or "LanguageExt.Common.Exceptional"
            ? type.GetMembers("Inner").Select(FindType).Append(type.BaseType).OfType<ITypeSymbol>()
            : [];

    /// <remarks>Properties count too: JSON has the computed ones, and the reference assembly of a project lacks private fields.</remarks>
    private static ITypeSymbol? FindType(ISymbol member) => member switch
    {
        IFieldSymbol field => field.Type,
        IPropertySymbol { DeclaredAccessibility: Accessibility.Public or Accessibility.Internal } property => property.Type,
        _ => null,
    };

    /// <summary>Returns each <c>Ord</c>, <c>Eq</c> and <c>Hashable</c> of LanguageExt that the application has for a type.</summary>
    private IEnumerable<INamedTypeSymbol> FindTypeClasses(INamedTypeSymbol key) => hashable?.Construct(key) is { } typeClass
        ? FindDerivedTypes(typeClass, key.ContainingAssembly).Concat(FindDerivedTypes(typeClass, project))
            .Where(type => !type.IsGenericType)
        : [];

    private IEnumerable<INamedTypeSymbol> FindDerivedTypes(INamedTypeSymbol type, IAssemblySymbol assembly)
    {
        if (!derivedTypes.TryGetValue(assembly, out var byParent))
            derivedTypes[assembly] = byParent = TypeGraph.GetDeclaredTypes(assembly.GlobalNamespace)
                .SelectMany(TypeGraph.GetParents, (derived, parent) => (Derived: derived, Parent: parent))
                .ToLookup(pair => pair.Parent.OriginalDefinition, pair => pair.Derived, SymbolEqualityComparer.Default);
        return byParent[type.OriginalDefinition].Select(derived => TypeGraph.Instantiate(derived, TypeNames.GetArguments(type)))
            .Where(derived => TypeGraph.GetParents(derived).Contains(type, SymbolEqualityComparer.Default));
    }
}
