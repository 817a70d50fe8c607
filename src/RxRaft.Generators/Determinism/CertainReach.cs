using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Follows only the code that a replicated outcome depends on, and leaves out what a sound program may also contain.</summary>
/// <param name="possible">All code that may run.</param>
/// <remarks>An error breaks the user's build, so it needs this much evidence. The rest gets a warning.</remarks>
internal sealed class CertainReach(SourceCode code, CallGraph possible) : Reach
{
    private readonly Logging logging = new(code);

    public override bool AssumesDeclaredClass => false;

    /// <summary>The fields and properties that reachable code assigns.</summary>
    private HashSet<ISymbol?> AssignedMembers => field ??= new(
        possible.Reached.Select(reached => reached.Operation).OfType<IMemberReferenceOperation>()
            .Where(reference => reference.FindWrite() is ISimpleAssignmentOperation)
            .Select(reference => reference.Member.OriginalDefinition),
        SymbolEqualityComparer.Default);

    /// <remarks>Only one node runs a query, and the state stays the same.</remarks>
    public override bool Enters(EntryPoint entry) => entry.Function is null;

    public override bool Follows(IOperation operation) => operation switch
    {
        IFieldInitializerOperation initializer => !initializer.InitializedFields.Any(AssignedMembers.Contains),
        IPropertyInitializerOperation initializer => !initializer.InitializedProperties.Any(AssignedMembers.Contains),

        // A function that is stored may be meant for other code.
        IDelegateCreationOperation =>
            operation.Parent is IArgumentOperation { Parent: IInvocationOperation } or IVariableInitializerOperation,
        _ when operation.GetMember() is null or ILocalSymbol or IParameterSymbol => true,
        _ => !IsChosenByCaller(operation) && !IsOnlyObserved(operation),
    };

    /// <remarks>If there are several classes, the program chooses one where it creates the state machine.</remarks>
    public override bool Holds(ISymbol type) => possible.StateMachines.Any(type.IsSame)
        || !TypeGraph.GetParents((INamedTypeSymbol)type).Where(code.Declares).Any(HasSeveralClasses);

    /// <summary>Whether a clock or generator is one of the machine. An object from elsewhere may wrap the data of the command.</summary>
    public bool HasRealSource(IOperation hazard) => hazard.GetReceiver() is not { } source || source.GetMember() switch
    {
        { IsStatic: true } shared => LibraryHazards.Find(source, code, possible) is not null
            || shared.ContainingType.IsIn("System.Reactive.Concurrency"),
        IFieldSymbol or IPropertySymbol or IParameterSymbol { ContainingSymbol: IMethodSymbol { MethodKind: MethodKind.Constructor } } =>
            possible.StateMachines.Any(source.GetMember()!.ContainingType.IsSame),
        _ => false,
    };

    /// <summary>Returns the values that decide whether an operation runs: those of enclosing branches and earlier returns.</summary>
    private static IEnumerable<IOperation> FindConditions(IOperation operation) =>
        from inner in operation.Ancestors().Prepend(operation)
        from condition in inner.Parent switch
        {
            IConditionalOperation branch => [branch.Condition],
            ICoalesceOperation fallback => [fallback.Value],
            ICoalesceAssignmentOperation fallback => [fallback.Target],
            IBinaryOperation { OperatorKind: BinaryOperatorKind.ConditionalAnd or BinaryOperatorKind.ConditionalOr } both =>
                [both.LeftOperand],
            ISwitchOperation choice => [choice.Value],
            ISwitchExpressionOperation choice => [choice.Value],
            IBlockOperation block => block.Operations.TakeWhile(statement => statement != inner).OfType<IConditionalOperation>()
                .Where(branch => branch.Descendants().OfType<IReturnOperation>().Any()).Select(branch => branch.Condition),
            _ => [],
        }
        where condition != inner
        select condition;

    /// <summary>Whether a condition asks if a parameter is given, or uses it to select a mode.</summary>
    private static bool IsSwitch(IParameterReferenceOperation use)
    {
        var user = use.Ancestors().First(parent => parent is not IConversionOperation);
        var canBeLeftOut = use.Parameter.IsOptional || use.Parameter.NullableAnnotation == NullableAnnotation.Annotated;
        var isMode = use.Type is { SpecialType: SpecialType.System_Boolean } or { TypeKind: TypeKind.Enum };
        return canBeLeftOut || isMode || user switch
        {
            ICoalesceOperation or ICoalesceAssignmentOperation => true,
            IIsPatternOperation test => test.Pattern is IConstantPatternOperation or INegatedPatternOperation,
            IArgumentOperation => user.Parent?.GetMember()?.Name is "IsNullOrEmpty" or "IsNullOrWhiteSpace",
            IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals or BinaryOperatorKind.NotEquals } =>
                user.ChildOperations.Select(side => side.WithoutConversions()).Any(IsFixedValue),
            _ => false,
        };
    }

    private static bool IsFixedValue(IOperation value) =>
        value.ConstantValue.HasValue || value is IDefaultValueOperation or IFieldReferenceOperation { Field.IsStatic: true };

    private bool HasSeveralClasses(INamedTypeSymbol parent) => code.FindSubtypes(parent).Count(type => !type.IsAbstract) > 1;

    /// <summary>Whether an operation is like the right side of <c>id ?? Guid.NewGuid()</c>, which a command may never need.</summary>
    private bool IsChosenByCaller(IOperation operation) => FindConditions(operation)
        .SelectMany(condition => condition.DescendantsAndSelf()).OfType<IParameterReferenceOperation>()
        .Any(use => IsPassedByApplication(use.Parameter) && IsSwitch(use));

    /// <remarks>The parameters of lambdas and of entry points get the replicated data, which can have any value.</remarks>
    private bool IsPassedByApplication(IParameterSymbol parameter) =>
        parameter.ContainingSymbol is not IMethodSymbol { MethodKind: MethodKind.AnonymousFunction }
        && !possible.Entries.Any(entry => entry.ReturnsOutcome && parameter.ContainingSymbol.IsSame(entry.Member));

    private bool IsOnlyObserved(IOperation value) =>
        value.Type is { SpecialType: not SpecialType.System_Void } && logging.ReachesOnlyLogsOr(value, MayBeTelemetry);

    /// <summary>Whether an operation takes a value to a place that monitoring reads, and a command need not.</summary>
    private bool MayBeTelemetry(IOperation user) => user switch
    {
        IAssignmentOperation { Target: IMemberReferenceOperation { Member: var member } } =>
            member.IsStatic || possible.StateMachines.Any(member.ContainingType.IsSame) || IsInScope(member),
        IFieldInitializerOperation initializer => initializer.InitializedFields.Any(IsInScope),
        IPropertyInitializerOperation initializer => initializer.InitializedProperties.Any(IsInScope),
        IObjectCreationOperation { Constructor: { } constructor } => IsInScope(constructor),
        IInvocationOperation { TargetMethod: { ReturnsVoid: true } method } => method.ContainingType.IsIn("System.Threading.Volatile")
            || (!TypeGraph.IsLibraryType(method.ContainingType) && (method.IsAbstract || !code.Declares(method))),
        IInvocationOperation { Parent: IExpressionStatementOperation } call =>
            call.TargetMethod.ContainingType.IsIn("System.Threading.Interlocked"),
        _ => false,
    };

    /// <summary>Whether a member belongs to an object that a <c>using</c> ends, as one that measures a duration.</summary>
    private bool IsInScope(ISymbol member) => code.Declares(member)
        && !possible.DataTypes.Contains(member.ContainingType.OriginalDefinition)
        && !member.ContainingType.GetMembers(nameof(IDisposable.Dispose)).IsEmpty;
}
