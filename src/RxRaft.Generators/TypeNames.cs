namespace RxRaft.Generators;

/// <summary>Writes the names that <c>Type.GetType</c> reads. Unlike <c>typeof</c>, they can name private types.</summary>
internal static class TypeNames
{
    /// <summary>Returns the name with the type arguments and the assembly.</summary>
    public static string Qualify(ITypeSymbol type) => $"{Format(type)}, {GetAssembly(type).Name}";

    /// <summary>Returns the name of a generic class of the assembly RxRaft.</summary>
    public static string QualifyHelper(string name, params ITypeSymbol[] arguments) =>
        $"RxRaft.{name}`{arguments.Length}{FormatArguments(arguments)}, RxRaft";

    /// <summary>Returns a name such as <c>LanguageExt.Map`2</c>.</summary>
    public static string FormatDefinition(INamedTypeSymbol type) =>
        type.ContainingType is { } outer ? $"{FormatDefinition(outer)}+{type.MetadataName}"
        : string.Concat(GetNamespaces(type).Select(name => name + ".")) + type.MetadataName;

    /// <summary>Returns the parts of a type's namespace, the outermost first.</summary>
    public static IEnumerable<string> GetNamespaces(ISymbol symbol) =>
        symbol.ContainingNamespace is { IsGlobalNamespace: false } outer ? GetNamespaces(outer).Append(outer.Name) : [];

    /// <summary>Returns the type arguments, first those of the enclosing types.</summary>
    public static ITypeSymbol[] GetArguments(INamedTypeSymbol? type) =>
        type is null ? [] : [.. GetArguments(type.ContainingType), .. type.TypeArguments];

    private static string Format(ITypeSymbol type) => type is IArrayTypeSymbol array
        ? $"{Format(array.ElementType)}[{new string(',', array.Rank - 1)}]"
        : FormatDefinition((INamedTypeSymbol)type) + FormatArguments(GetArguments((INamedTypeSymbol)type));

    private static string FormatArguments(ITypeSymbol[] arguments) =>
        arguments.Length == 0 ? "" : $"[{string.Join(",", arguments.Select(argument => $"[{Qualify(argument)}]"))}]";

    private static IAssemblySymbol GetAssembly(ITypeSymbol type) =>
        type is IArrayTypeSymbol array ? GetAssembly(array.ElementType) : type.ContainingAssembly;
}
