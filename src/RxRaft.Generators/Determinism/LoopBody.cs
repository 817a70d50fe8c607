using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Code that runs once for each item of a hash collection: the body of a loop, a lambda, or a method that these call.</summary>
/// <param name="items">The variables or parameters that differ for each item.</param>
internal sealed class LoopBody(SourceCode code, CallGraph graph, IOperation body, IEnumerable<ISymbol> items)
{
    private static readonly string[] Appenders =
        ["Add", "AddRange", "AddLast", "Insert", "Enqueue", "Push", "Append", "AppendLine", "Prepend"];

    /// <summary>Whether it compares an item with a value that is not constant. That is taken for a search with a single match.</summary>
    public bool IsLookup => Parts.Any(part => part switch
    {
        IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals } or IInvocationOperation { TargetMethod.Name: nameof(Equals) } =>
            ComparesWithKey(part),

        // As in `if (item.Id != id) continue;`.
        IBinaryOperation { OperatorKind: BinaryOperatorKind.NotEquals } => body.Parent is IForEachLoopOperation && ComparesWithKey(part),
        IInvocationOperation { TargetMethod.Name: "Contains" or "ContainsKey" } =>
            part.GetReceiver() is { } parts && HashOrderAnalysis.IsSequence(parts.Type) && IsPerItem(parts) && ComparesWithKey(part),
        _ => false,
    });

    private List<IOperation> Parts => field ??= [.. body.DescendantsAndSelf().Where(part => !part.Ancestors().Any(Logging.IsLogging))];

    /// <summary>Whether the first or the last item wins, or an item sees what those before it have done.</summary>
    /// <param name="appending">Remembers which called methods append to a list, because many loops call the same ones.</param>
    public bool DependsOnOrder(Dictionary<(IOperation, string), bool> appending) => AppendsToSharedList(appending) || Parts.Any(part =>
        part switch
        {
            IReturnOperation { Kind: OperationKind.Return } => IsInLoopItself(part) && IsPerItem(part) && !IsLookup,
            IBranchOperation { Parent: IBlockOperation block } exit when exit.Target.IsSame((body.Parent as ILoopOperation)?.ExitLabel) =>
                block.Operations.Any(ChangesStateWithItem) && !IsLookup,
            ILocalReferenceOperation { Local: var local } when !IsDeclaredInside(local) =>
                part.FindWrite() is { } write && CarriesOrder(local, write),
            IPropertyReferenceOperation { Property: var property } when IsNumber(property.Type) =>
                part.FindWrite() is not null && IsCounterOfState(property),
            _ => false,
        });

    /// <summary>Returns the variables outside the loop to which it appends.</summary>
    public IEnumerable<ISymbol> FindFilledVariables() =>
        Parts.Select(FindFilledList).OfType<ILocalReferenceOperation>().Select(list => list.Local);

    public IEnumerable<IReturnOperation> FindYields() =>
        Parts.OfType<IReturnOperation>().Where(result => result.Kind == OperationKind.YieldReturn);

    private static bool IsNumber(ITypeSymbol type) => type.SpecialType is >= SpecialType.System_SByte and <= SpecialType.System_Double;

    /// <remarks>An outbox cannot be sorted later, so it counts also in a variable, as in the accumulator of a fold.</remarks>
    private static bool IsShared(IOperation? list) => list is IMemberReferenceOperation || list?.Type.IsIn("RxRaft.Outbox") == true;

    private static bool Mentions(IOperation operation, ISymbol variable) =>
        operation.DescendantsAndSelf().Any(part => variable.IsSame(part.GetMember()));

    private bool IsDeclaredInside(ISymbol variable) =>
        variable.Locations.Any(place => place.SourceTree == body.Syntax.SyntaxTree && body.Syntax.Span.Contains(place.SourceSpan));

    private bool IsInLoopItself(IOperation part) => body.Parent is IForEachLoopOperation
        && !part.Ancestors().TakeWhile(parent => parent != body.Parent).Any(parent => parent is IAnonymousFunctionOperation);

    private bool IsPerItem(IOperation value) => value.DescendantsAndSelf().Any(part =>
        part is IInstanceReferenceOperation ? items.Any(item => item is ITypeSymbol)
        : part.GetMember() is { Kind: SymbolKind.Local or SymbolKind.Parameter } variable
            && (items.Any(variable.IsSame) || (variable is ILocalSymbol && IsDeclaredInside(variable))));

    private bool ComparesWithKey(IOperation comparison)
    {
        var sides = comparison.ChildOperations.Select(side => ((side as IArgumentOperation)?.Value ?? side).WithoutConversions()).ToList();
        return sides.Exists(IsPerItem)
            && sides.Exists(side => !IsPerItem(side) && !side.ConstantValue.HasValue && side.GetMember() is not { IsStatic: true });
    }

    /// <summary>Whether an assignment to a variable outside the loop makes a later item, or the result, depend on the order.</summary>
    private bool CarriesOrder(ILocalSymbol variable, IOperation write)
    {
        var conditions = write.Ancestors().TakeWhile(parent => parent != body.Parent).OfType<IConditionalOperation>();
        if (write is ISimpleAssignmentOperation { Value: var value } && !Mentions(value, variable))
        {
            // `if (item.Price > best) (best, winner) = ...` looks for an extreme.
            var looksForExtreme = conditions.SelectMany(branch => branch.Condition.DescendantsAndSelf()).Any(part =>
                part is IBinaryOperation { OperatorKind: >= BinaryOperatorKind.LessThan and <= BinaryOperatorKind.GreaterThan } comparison
                && comparison.Descendants().OfType<ILocalReferenceOperation>().Any(other => !IsPerItem(other) && IsWritten(other.Local)));
            return IsPerItem(value) && !looksForExtreme && !IsLookup;
        }

        var isSum = write is ICompoundAssignmentOperation or IIncrementOrDecrementOperation
            or ISimpleAssignmentOperation { Value: IBinaryOperation };
        if (isSum && (HashOrderAnalysis.IsFloatingPoint(variable.Type) || variable.Type.SpecialType == SpecialType.System_String))
            return IsPerItem(write);

        // A counter that numbers the items, or an amount that they use up.
        return isSum && IsNumber(variable.Type) && Parts.Any(use => variable.IsSame(use.GetMember()) && IsSeenByItem(use, variable));
    }

    private bool ChangesStateWithItem(IOperation statement) =>
        statement is IExpressionStatementOperation { Operation: IAssignmentOperation { Target: IParameterReferenceOperation } change }
        && IsPerItem(change.Value);

    /// <summary>Whether each item changes a number as in <c>state with { Next = state.Next + 1 }</c>, and also depends on it.</summary>
    private bool IsCounterOfState(IPropertySymbol number)
    {
        var reads = Parts.Where(use => number.IsSame(use.GetMember()) && use.FindWrite() is null && !IsPerItem(use)).ToList();
        return reads.Exists(IsForNextValue) && reads.Exists(use => !IsForNextValue(use) && IsSeenByItem(use, number));

        bool IsForNextValue(IOperation use) =>
            use.Ancestors().OfType<IAssignmentOperation>().Any(assignment => number.IsSame(assignment.Target.GetMember()));
    }

    private bool IsWritten(ILocalSymbol variable) => Parts.Any(part => variable.IsSame(part.GetMember()) && part.FindWrite() is not null);

    /// <summary>Whether a running total is read for more than its next value, or the refusal of the whole command.</summary>
    private static bool IsSeenByItem(IOperation use, ISymbol total)
    {
        var statement = use.Ancestors().First(parent => parent is { Type: null } and not IArgumentOperation);
        return statement switch
        {
            IExpressionStatementOperation { Operation: var change } =>
                !change.ChildOperations.Take(1).Any(target => total.IsSame(target.GetMember())),
            IConditionalOperation { WhenTrue: var branch } =>
                ((branch as IBlockOperation)?.Operations.LastOrDefault() ?? branch) is not (IReturnOperation or IThrowOperation),
            _ => true,
        };
    }

    /// <summary>Whether the items are appended to a list that belongs to the state, here or in a called method.</summary>
    private bool AppendsToSharedList(Dictionary<(IOperation, string), bool> appending)
    {
        var key = (body, string.Join(",", items.Select(item => item.Name)));
        if (appending.TryGetValue(key, out var appends)) return appends;

        appending[key] = false;     // for a recursive call
        return appending[key] = Parts.Any(part => IsShared(FindFilledList(part))
            || (part is IInvocationOperation call && FindCalledBodies(call).Any(callee => callee.AppendsToSharedList(appending))));
    }

    private IEnumerable<LoopBody> FindCalledBodies(IInvocationOperation call) =>
        from method in graph.FindCallees(call)
        let parameters = call.Arguments.Where(argument => IsPerItem(argument.Value))
            .Select(argument => method.OriginalDefinition.Parameters[argument.Parameter!.Ordinal])
        let self = call.Instance is { } instance && IsPerItem(instance) ? method.ContainingType : null
        from called in code.GetBodies(method.OriginalDefinition)
        select new LoopBody(code, graph, called, [.. parameters, .. self is null ? [] : new[] { self }]);

    /// <summary>Returns the list to which an operation appends an item, unless each item has a list of its own.</summary>
    private IOperation? FindFilledList(IOperation part)
    {
        var list = part switch
        {
            IInvocationOperation { TargetMethod.Name: var name } when Appenders.Contains(name) => part.GetReceiver(),
            ISpreadOperation spread => spread.Operand.WithoutConversions(),
            _ => null,
        };
        var operands = (part is ISpreadOperation ? part.Parent! : part).ChildOperations;
        return list is { Type: { } type } && !code.Declares(type) && list.GetMember() is { IsStatic: false }
            && (type.Name is "StringBuilder" or "Outbox" || HashOrderAnalysis.IsOrdered(type))
            && !IsPerItem(list) && operands.Any(IsPerItem)
            ? list
            : null;
    }
}
