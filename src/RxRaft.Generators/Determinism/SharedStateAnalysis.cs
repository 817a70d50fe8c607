using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Finds data that outlives a command and can change, but is not part of the state.</summary>
/// <remarks>
/// That data is in static members, in the state machine itself, and in the objects that these hold. It counts only if some code changes
/// it, so a static <c>Dictionary</c> that is filled once is a constant.
/// </remarks>
internal sealed class SharedStateAnalysis(SourceCode code, CallGraph graph)
{
    private static readonly string[] Mutators =
    [
        "Add", "TryAdd", "GetOrAdd", "GetOrCreate", "Insert", "Append", "Enqueue", "Push", "Set", "TryUpdate", "Swap", "Next", "OnNext",
        "Remove", "TryRemove", "Clear", "Dequeue", "TryDequeue", "Pop", "TryPop", "Take", "TryTake", "Sort", "UnionWith", "ExceptWith",
    ];

    private static readonly string[] MutableTypes =
    [
        "System.Collections", "System.Random", "System.Text.StringBuilder", "System.Runtime.CompilerServices.ConditionalWeakTable",
        "System.Reactive.Subjects", "LanguageExt.Atom", "LanguageExt.AtomHashMap",
    ];

    private readonly Dictionary<ISymbol, bool> verdicts = new(SymbolEqualityComparer.Default);

    /// <summary>The project's types that only exist outside the state. One that a command creates may be its private helper.</summary>
    private HashSet<ISymbol> SharedTypes => field ??= FindSharedTypes();

    /// <summary>Returns the code that gives a field or an automatic property its first value.</summary>
    public static IEnumerable<IOperation> FindInitialValues(SourceCode code, ISymbol member) => !HasStorage(member) ? [] :
    [
        .. code.GetBodies(member.OriginalDefinition),
        .. code.FindReferences(member).Where(IsInitialization).Select(FindChange).OfType<IOperation>(),
    ];

    /// <summary>Whether an operation reads such data.</summary>
    public bool ReadsMutableData(IOperation operation)
    {
        var member = operation.GetMember()?.OriginalDefinition;
        if (member is null || !HasStorage(member) || IsInitialization(operation) || IsOnlyWritten(operation)) return false;

        // The code of another project may set it.
        if (member is IPropertySymbol { IsStatic: true, SetMethod.DeclaredAccessibility: Accessibility.Public } && IsPublic(member))
            return !TypeGraph.IsLibraryType(member.ContainingType);
        if (!code.Declares(member) || !(member.IsStatic || SharedTypes.Contains(member.ContainingType))) return false;

        if (!verdicts.TryGetValue(member, out var isChanged))
            verdicts.Add(member, isChanged = code.FindReferences(member).Any(use => FindChange(use) is not null && !IsInitialization(use)));
        return isChanged;
    }

    private static bool HasStorage(ISymbol member) => member switch
    {
        IFieldSymbol field => field is { IsConst: false, AssociatedSymbol: null },
        IPropertySymbol { IsStatic: true, SetMethod: not null } or IEventSymbol => true,
        IPropertySymbol => member.ContainingType.GetMembers().OfType<IFieldSymbol>().Any(field => member.IsSame(field.AssociatedSymbol)),
        IParameterSymbol { ContainingSymbol: IMethodSymbol method } => method.IsPrimaryConstructor(),
        _ => false,
    };

    private static bool IsPublic(ISymbol? symbol) =>
        symbol is null || (symbol.DeclaredAccessibility == Accessibility.Public && IsPublic(symbol.ContainingType));

    /// <summary>Whether a statement only counts or sets something, as for statistics.</summary>
    private static bool IsOnlyWritten(IOperation reference) => reference.FindWrite()?.Parent is IExpressionStatementOperation;

    /// <summary>Returns the operation that assigns a member, or changes the object in it; null if the reference only reads.</summary>
    private static IOperation? FindChange(IOperation reference)
    {
        if (reference.FindWrite() is { } write) return write;

        var user = reference.Ancestors().FirstOrDefault(parent => parent is not (IConversionOperation or IArgumentOperation));
        if (user?.GetReceiver() != reference) return null;
        if (user is not IInvocationOperation call) return FindChange(user);

        var isMutable = reference.Type.IsIn(MutableTypes) && !reference.Type.IsIn("System.Collections.Immutable");
        var isLinq = call.TargetMethod.ContainingType.IsIn("System.Linq");
        var name = call.TargetMethod.Name;
        return isMutable && !isLinq && name != "SetEquals" && Mutators.Any(verb => name.StartsWith(verb, StringComparison.Ordinal))
            ? call
            : null;
    }

    /// <summary>Whether a reference is part of the code that gives its member the first value.</summary>
    private static bool IsInitialization(IOperation reference)
    {
        if (reference.GetReceiver() is IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ImplicitReceiver }) return true;

        // `table ??= CreateTable()` always gives the same value.
        if (reference.FindWrite() is ICoalesceAssignmentOperation lazy)
            return !lazy.Value.DescendantsAndSelf().Any(part => part.GetMember() is { Kind: SymbolKind.Local or SymbolKind.Parameter } input
                && input.ContainingSymbol.IsSame(reference.GetOwner()));

        var member = reference.GetMember()!;
        return reference.GetOwner() is IMethodSymbol owner && owner.ContainingType.IsSame(member.ContainingType) && owner.MethodKind switch
        {
            MethodKind.StaticConstructor => true,

            // An enumeration class lists its instances.
            MethodKind.Constructor => !member.IsStatic || FindChange(reference)?.Descendants().Any(IsThis) == true,
            _ => owner.IsInitOnly,
        };

        static bool IsThis(IOperation part) =>
            part is IInstanceReferenceOperation { IsImplicit: false, Parent: not IMemberReferenceOperation };
    }

    private HashSet<ISymbol> FindSharedTypes()
    {
        var operations = graph.Reached.Select(reached => reached.Operation).ToList();
        var statics = operations.Where(operation => operation.GetMember() is { IsStatic: true } member && HasStorage(member));
        var types = code.FindContainedTypes([.. graph.StateMachines, .. statics.Select(reference => reference.Type!)]);
        types.ExceptWith(graph.DataTypes);
        types.ExceptWith(operations.OfType<IObjectCreationOperation>()
            .Where(creation => creation.GetOwner() is IMethodSymbol { MethodKind: MethodKind.Ordinary or MethodKind.LocalFunction })
            .Select(creation => creation.Type!.OriginalDefinition));
        return types;
    }
}
