using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Finds data that outlives a command and can change, but is not part of the state.</summary>
/// <remarks>
/// That data is in static members, in the state machine itself, and in the objects that these hold. It counts only if some code changes
/// it, so a static <c>Dictionary</c> that is filled once is a constant.
/// </remarks>
internal sealed class SharedStateAnalysis(SourceCode code, CallGraph graph)
{
    private readonly MemberChanges changes = new(code);
    private readonly Dictionary<ISymbol, bool> verdicts = new(SymbolEqualityComparer.Default);

    /// <summary>The project's types that only exist outside the state. One that a command creates may be its private helper.</summary>
    private HashSet<ISymbol> SharedTypes => field ??= FindSharedTypes();

    /// <summary>Whether an operation reads such data.</summary>
    public bool ReadsMutableData(IOperation operation)
    {
        var member = operation.GetMember()?.OriginalDefinition;
        if (member is null || !MemberChanges.HasStorage(member)) return false;
        if (changes.IsInitialization(operation) || changes.IsOnlyWritten(operation)) return false;

        // The code of another project may set it.
        if (member is IPropertySymbol { IsStatic: true, SetMethod.DeclaredAccessibility: Accessibility.Public } && IsPublic(member))
            return !TypeGraph.IsLibraryType(member.ContainingType);
        if (!code.Declares(member) || !(member.IsStatic || SharedTypes.Contains(member.ContainingType))) return false;

        if (!verdicts.TryGetValue(member, out var isChanged)) verdicts.Add(member, isChanged = changes.IsChanged(member));
        return isChanged;
    }

    private static bool IsPublic(ISymbol? symbol) =>
        symbol is null || (symbol.DeclaredAccessibility == Accessibility.Public && IsPublic(symbol.ContainingType));

    private HashSet<ISymbol> FindSharedTypes()
    {
        var operations = graph.Reached.Select(reached => reached.Operation).ToList();
        var statics = operations.Where(use => use.GetMember() is { IsStatic: true } member && MemberChanges.HasStorage(member));
        var types = code.FindContainedTypes([.. graph.StateMachines, .. statics.Select(reference => reference.Type!)]);
        types.ExceptWith(graph.DataTypes);
        types.ExceptWith(operations.OfType<IObjectCreationOperation>()
            .Where(creation => creation.GetOwner() is IMethodSymbol { MethodKind: MethodKind.Ordinary or MethodKind.LocalFunction })
            .Select(creation => creation.Type!.OriginalDefinition));
        return types;
    }
}
