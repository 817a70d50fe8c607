using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Finds the code that assigns a field or a property, or changes the object in it.</summary>
internal sealed class MemberChanges(SourceCode code)
{
    private const int MaxAliases = 4;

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

    public static bool HasStorage(ISymbol member) => member switch
    {
        IFieldSymbol field => field is { IsConst: false, AssociatedSymbol: null },
        IPropertySymbol { IsStatic: true, SetMethod: not null } or IEventSymbol => true,
        IPropertySymbol => member.ContainingType.GetMembers().OfType<IFieldSymbol>().Any(field => member.IsSame(field.AssociatedSymbol)),
        IParameterSymbol { ContainingSymbol: IMethodSymbol method } => method.IsPrimaryConstructor(),
        _ => false,
    };

    /// <summary>Returns the code that gives a field or an automatic property its first value.</summary>
    public IEnumerable<IOperation> FindInitialValues(ISymbol member) => !HasStorage(member) ? [] :
    [
        .. code.GetBodies(member.OriginalDefinition),
        .. code.FindReferences(member).Where(IsInitialization).Select(use => FindChange(use)).OfType<IOperation>(),
    ];

    /// <summary>Whether any code changes a member after it has got its first value.</summary>
    public bool IsChanged(ISymbol member) => code.FindReferences(member).Any(use => FindChange(use) is not null && !IsInitialization(use));

    /// <summary>Whether a statement only counts or sets something, as for statistics.</summary>
    public bool IsOnlyWritten(IOperation reference) => FindChange(reference, aliases: 0) is { Parent: IExpressionStatementOperation } change
        && !change.ChildOperations.Any(part => part is IArgumentOperation { Parameter.RefKind: RefKind.Out, Value: var value }
            && value != reference);

    /// <summary>Whether a reference is part of the code that gives its member the first value.</summary>
    public bool IsInitialization(IOperation reference)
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
            _ => owner.IsInitOnly || IsHelperOfStaticConstructor(owner),
        };

        static bool IsThis(IOperation part) =>
            part is IInstanceReferenceOperation { IsImplicit: false, Parent: not IMemberReferenceOperation };
    }

    private static bool IsMutator(IInvocationOperation call, ITypeSymbol? type) =>
        type.IsIn(MutableTypes) && !type.IsIn("System.Collections.Immutable") && !call.TargetMethod.ContainingType.IsIn("System.Linq")
        && call.TargetMethod.Name is not "SetEquals" and var name && Mutators.Any(verb => name.StartsWith(verb, StringComparison.Ordinal));

    private bool IsHelperOfStaticConstructor(IMethodSymbol method) =>
        method is { IsStatic: true, MethodKind: MethodKind.Ordinary, DeclaredAccessibility: Accessibility.Private }
        && code.FindReferences(method) is { Count: > 0 } uses && uses.All(use => use is IInvocationOperation
            && use.GetOwner() is IFieldSymbol { IsStatic: true } or IMethodSymbol { MethodKind: MethodKind.StaticConstructor });

    /// <summary>Returns the operation that assigns a member, or changes the object in it; null if the reference only reads.</summary>
    /// <param name="aliases">Through how many variables, parameters and getters the object is still followed.</param>
    private IOperation? FindChange(IOperation reference, int aliases = MaxAliases) =>
        reference.FindWrite() ?? FindMutation(reference, aliases);

    private IOperation? FindMutation(IOperation reference, int aliases)
    {
        var value = reference.SkipNullCheck();
        if (aliases > 0 && value.Type is { IsReferenceType: true } && FindAlias(value) is { } alias)
            return code.FindReferences(alias).Select(use => FindMutation(use, aliases - 1)).FirstOrDefault(change => change is not null);

        var user = value.Ancestors().FirstOrDefault(parent => parent is not (IConversionOperation or IArgumentOperation));
        if (user?.GetReceiver() != value) return null;

        return user is not IInvocationOperation call ? FindChange(user, aliases) : IsMutator(call, value.Type) ? call : null;
    }

    /// <summary>Returns the variable, parameter or property through which other code gets an object.</summary>
    private ISymbol? FindAlias(IOperation value) => value.Ancestors().FirstOrDefault(parent => parent is not IConversionOperation) switch
    {
        IVariableInitializerOperation { Parent: IVariableDeclaratorOperation variable } => variable.Symbol,
        IArgumentOperation argument => code.FindParameter(argument),
        IReturnOperation result => (result.GetOwner() as IMethodSymbol)?.AssociatedSymbol,
        _ => null,
    };
}
