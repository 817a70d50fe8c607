using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Follows the items of a hash collection through LINQ, variables and calls, to see whether their order is used.</summary>
/// <remarks>Where that cannot be decided, there is no warning. Simulations reverse the collections in a state, and find more.</remarks>
internal sealed class HashOrderAnalysis(SourceCode code, CallGraph graph)
{
    private readonly HashSet<IOperation> visited = [];

    /// <summary>For each method that a loop calls, and the parameters that get its item: whether it appends to a list.</summary>
    private readonly Dictionary<(IOperation Body, string Items), bool> appendingBodies = [];

    /// <summary>The calls through whose parameters the items have come, so that a result is followed only to its own caller.</summary>
    private readonly Stack<IOperation> callers = new();

    /// <summary>Whether a type finds its items by their keys or values, so that it forgets in which order they were added.</summary>
    public static bool IsKeyed(ITypeSymbol? type) => type is INamedTypeSymbol && TypeGraph.IsLibraryType(type) && type.Name switch
    {
        "Builder" => IsKeyed(type.ContainingType),
        "OrderedDictionary" => false,
        var name => name is "SortedList" or "Hashtable" or "ConcurrentBag" or "ILookup"
            || name.EndsWith("Dictionary", StringComparison.Ordinal) || name.EndsWith("Set", StringComparison.Ordinal)
            || name.EndsWith("Map", StringComparison.Ordinal),
    };

    public static bool IsSequence(ITypeSymbol? type) => type is { SpecialType: not SpecialType.System_String }
        && (type.Name is "IEnumerable" or "Span" or "ReadOnlySpan" || type.AllInterfaces.Any(parent => parent.Name == "IEnumerable"));

    public static bool IsOrdered(ITypeSymbol? type) => IsSequence(type) && !IsKeyed(type);

    public static bool IsFloatingPoint(ITypeSymbol? type) => type?.SpecialType is SpecialType.System_Double or SpecialType.System_Single;

    public static bool HasUnstableOrder(ITypeSymbol? type) => IsHashCollection(type) && !HasStableOrder(type!);

    public static bool IsSort(IOperation call) =>
        call.GetMember()?.Name is "Sort" or "Order" or "OrderDescending" or "OrderBy" or "OrderByDescending";

    /// <summary>Whether an operation is a hash collection that is enumerated, in a way that lets the order reach an outcome.</summary>
    public bool Matters(IOperation collection)
    {
        var enumerates = collection.Parent switch
        {
            IForEachLoopOperation or ISpreadOperation => true,
            IConversionOperation conversion => IsOrdered(conversion.Type),
            var user => (user is IArgumentOperation ? user.Parent : user)?.GetMember() is { } member && !code.Declares(member)
                && (member.Name is "Keys" or "Values" or "Pairs" or "AsEnumerable" or "ToSeq" or "ToArray" or "ToList"
                    || VisitsEachItem(member)),
        };
        if (!enumerates || !HasUnstableOrder(collection.Type)) return false;

        // A static Dictionary or HashSet that is filled once enumerates its items in insertion order.
        if (collection.WithoutConversions().GetMember() is { IsStatic: true, Kind: SymbolKind.Field or SymbolKind.Property }
            && collection.Type.IsIn("System.Collections.Generic")) return false;

        visited.Clear();
        return IsUsed(collection, isCopy: false);
    }

    private static bool IsHashCollection(ITypeSymbol? type) => IsKeyed(type) && (type!.ContainingType ?? type).Name is var name
        && name is not ("Map" or "Set" or "ILookup") && !name.Contains("Sorted");

    /// <summary>An immutable collection is ordered by hash codes, and those of integers and ids are the same everywhere.</summary>
    private static bool HasStableOrder(ITypeSymbol collection) =>
        (collection.ContainingType ?? collection) is INamedTypeSymbol { TypeArguments.Length: > 0 } type
        && type.IsIn("System.Collections.Immutable", "LanguageExt") && type.TypeArguments[0] is var key
        && (key.SpecialType is >= SpecialType.System_Char and <= SpecialType.System_UInt64 || key.TypeKind == TypeKind.Enum
            || key.IsIn("System.Guid"));

    /// <summary>Whether the order of a sequence reaches an outcome from here.</summary>
    /// <param name="isCopy">False for the hash collection itself, perhaps behind an interface. Storing that stores no order.</param>
    private bool IsUsed(IOperation sequence, bool isCopy)
    {
        if (!visited.Add(sequence) || sequence.Ancestors().Any(Logging.IsLogging)) return false;

        return sequence.Parent switch
        {
            IConditionalAccessOperation access when access.Operation == sequence => IsUsed(sequence.SkipNullCheck(), isCopy),
            { } call when call.GetMember() is { ContainingType.ExtensionParameter: { } receiver } member && code.Declares(member) =>
                IsUsedInCall(call, code.FindReferences(receiver).Where(use => IsInside(use, member)), isCopy),
            IConversionOperation or IConditionalOperation or ICoalesceOperation or ITranslatedQueryOperation or IConditionalAccessOperation
                or ISwitchExpressionOperation or ISwitchExpressionArmOperation =>
                !IsKeyed(sequence.Parent.Type) && IsUsed(sequence.Parent, isCopy),
            ISpreadOperation { Parent: { } collection } => !IsKeyed(collection.Type) && IsUsed(collection, isCopy: true),
            IForEachLoopOperation loop => IsUsedInLoop(new(code, graph, loop.Body, loop.Locals)),
            IVariableInitializerOperation { Parent: IVariableDeclaratorOperation variable } => IsUsed(variable.Symbol, isCopy),
            ISimpleAssignmentOperation { Target: var target } when target != sequence => target switch
            {
                ILocalReferenceOperation or IParameterReferenceOperation => IsUsed(target.GetMember()!, isCopy),
                _ => isCopy && target is not IDiscardOperation,
            },
            ITupleOperation or ISymbolInitializerOperation => isCopy,
            IReturnOperation result => IsUsedByCaller(result, isCopy),
            IArrayElementReferenceOperation or IImplicitIndexerReferenceOperation
                or IPropertyReferenceOperation { Property.IsIndexer: true } => isCopy && !ChecksForOneItem(sequence),
            IPropertyReferenceOperation property => IsUsedByLibrary(property),
            IInvocationOperation call => IsUsedByLibrary(call),
            IArgumentOperation argument => IsUsedByCallee(argument, isCopy),
            _ => false,
        };
    }

    private bool IsUsed(ISymbol variable, bool isCopy) => IsUsed(code.FindReferences(variable), isCopy);

    /// <param name="uses">All references to one variable. If one sorts it, in place or by an assignment, its order is right.</param>
    private bool IsUsed(IEnumerable<IOperation> uses, bool isCopy) =>
        !uses.Any(use => GetNextCall(use)?.GetMember()?.Name == "Sort" || use.FindWrite()?.Descendants().Any(IsSort) == true)
        && uses.Any(use => IsUsed(use, isCopy));

    private bool IsUsedInLoop(LoopBody body) => body.DependsOnOrder(appendingBodies)
        || body.FindFilledVariables().Any(variable => IsUsed(variable, isCopy: true))
        || body.FindYields().Any(result => IsUsedByCaller(result, isCopy: true));

    private bool IsUsedByCallee(IArgumentOperation argument, bool isCopy)
    {
        var call = argument.Parent!;
        if (JsonOrderAnalysis.KeepsOrder(call, code)) return isCopy;

        if (code.FindParameter(argument) is not { } parameter)
            return call is IObjectCreationOperation && !TypeGraph.IsLibraryType(call.Type!) ? isCopy : IsUsedByLibrary(call);

        if (parameter.ContainingType.IsRecord && ((IMethodSymbol)parameter.ContainingSymbol).IsPrimaryConstructor())
            return isCopy && !IsKeyed(parameter.Type);

        return IsUsedInCall(call, code.FindReferences(parameter), isCopy);
    }

    private bool IsUsedInCall(IOperation call, IEnumerable<IOperation> usesOfParameter, bool isCopy)
    {
        callers.Push(call);
        var isUsed = IsUsed(usesOfParameter, isCopy);
        callers.Pop();
        return isUsed;
    }

    private bool IsUsedByCaller(IReturnOperation result, bool isCopy)
    {
        if (result.Ancestors().OfType<IAnonymousFunctionOperation>().FirstOrDefault()?.Parent is { } lambda)
            return graph.Entries.Any(entry => entry.Function == lambda)
                ? isCopy
                : lambda.Parent?.Parent is IInvocationOperation call && IsOrdered(call.Type) && IsUsed(call, isCopy);

        if (callers.Count > 0)
        {
            var call = callers.Pop();
            var isUsed = IsUsed(call, isCopy);
            callers.Push(call);
            return isUsed;
        }

        return result.GetOwner() is { } method && (graph.Entries.Any(entry => entry.ReturnsOutcome && method.IsSame(entry.Member))
            ? isCopy
            : graph.FindCalls(method).Any(call => call is IMethodReferenceOperation
                ? isCopy && graph.Entries.Any(entry => entry.Function == call.Parent)
                : IsUsed(call, isCopy)));
    }

    private bool IsUsedByLibrary(IOperation call)
    {
        var lambda = call.ChildOperations.SelectMany(argument => argument.ChildOperations.OfType<IDelegateCreationOperation>())
            .Select(function => function.Target).OfType<IAnonymousFunctionOperation>().FirstOrDefault();
        var body = lambda is null ? null : new LoopBody(code, graph, lambda.Body, lambda.Symbol.Parameters.Reverse().Take(1));
        return call.GetMember()?.Name switch
        {
            _ when IsKeyed(call.Type) || IsSort(call) => false,
            "Single" or "SingleOrDefault" or "Min" or "Max" or "MinBy" or "MaxBy" or "RemoveRange" => false,
            "Except" or "ExceptBy" or "Intersect" or "IntersectBy" or "Join" or "GroupJoin" or "LeftJoin"
                when call.GetReceiver() is { } outer && !visited.Contains(outer) => false,
            "Sum" or "Average" => call.GetMember() is IMethodSymbol method && IsFloatingPoint(GetSummedType(method)),
            "Where" or "Filter" when body?.IsLookup == true && IsFirst(GetNextCall(call)) => false,
            _ when IsFirst(call) => body?.IsLookup != true && !IsOnlyTested(call) && !ChecksForOneItem(call),
            "Take" or "TakeLast" or "Skip" or "SkipLast" or "DistinctBy" or "Chunk" => !IsCount(GetNextCall(call)),
            "TakeWhile" or "SkipWhile" or "ElementAt" or "ElementAtOrDefault" or "Zip" or "Index" or "IndexOf" or "SequenceEqual"
                or "Dequeue" or "Pop" or "Peek" => true,
            "Join" or "Concat" or "AppendJoin" when !IsSequence(call.Type) => true,
            nameof(ToString) when call.GetReceiver()?.Type?.Name == "StringBuilder" => true,
            "Select" when lambda?.Symbol.Parameters.Length == 2 => true,
            _ when VisitsEachItem(call.GetMember()) => FindSteps(call).Any(step => IsUsedInLoop(step) || IsUsedInTotal(call)),
            "AddRange" or "InsertRange" when call.Type?.SpecialType == SpecialType.System_Void => call.GetReceiver() is { } list
                && IsOrdered(list.Type) && (list is not ILocalReferenceOperation local || IsUsed(local.Local, isCopy: true)),
            _ => IsOrdered(call.Type) && IsUsed(call, isCopy: true),
        };
    }

    /// <summary>Returns the code that a fold or a <c>ForEach</c> runs for each item: a lambda, or a method of the project.</summary>
    private IEnumerable<LoopBody> FindSteps(IOperation call)
    {
        // The first parameter of a fold is the accumulator. A key and its value may follow.
        var skipped = IsFold(call.GetMember()) ? 1 : 0;
        var function = call.ChildOperations.SelectMany(argument => argument.ChildOperations.OfType<IDelegateCreationOperation>())
            .FirstOrDefault()?.Target;
        return function switch
        {
            IAnonymousFunctionOperation lambda => [new(code, graph, lambda.Body, lambda.Symbol.Parameters.Skip(skipped))],
            IMethodReferenceOperation =>
                from method in graph.FindCallees(function)
                from body in code.GetBodies(method.OriginalDefinition)
                select new LoopBody(code, graph, body, method.OriginalDefinition.Parameters.Skip(skipped)),
            _ => [],
        };
    }

    private bool IsUsedInTotal(IOperation fold) => IsFloatingPoint(fold.Type) || fold.Type?.SpecialType == SpecialType.System_String
        || ((IsOrdered(fold.Type) || fold.Type?.Name == "StringBuilder") && IsUsed(fold, isCopy: true));

    private static bool IsInside(IOperation use, ISymbol member) => member.DeclaringSyntaxReferences.Any(declaration =>
        declaration.SyntaxTree == use.Syntax.SyntaxTree && declaration.Span.Contains(use.Syntax.Span));

    private static bool IsFold(ISymbol? method) =>
        method?.Name is "Aggregate" or "Fold" or "FoldBack" or "FoldWhile" or "FoldUntil" or "fold" or "foldBack";

    private static bool VisitsEachItem(ISymbol? method) => IsFold(method) || method?.Name is "ForEach" or "Iter" or "iter";

    private static bool IsCount(IOperation? call) =>
        call?.GetMember()?.Name is "Count" or "LongCount" or "Length" or "Any" && call.ChildOperations.Count == 1
        && IsSequence(call.GetReceiver()?.Type);

    /// <summary>Whether the method of an operation has a condition such as <c>Count == 1</c>.</summary>
    private static bool ChecksForOneItem(IOperation operation) => operation.Ancestors().Last().Descendants().Any(part =>
        part is IBinaryOperation { RightOperand.ConstantValue.Value: 1 } comparison && IsCount(comparison.LeftOperand));

    private static bool IsFirst(IOperation? call) =>
        call?.GetMember()?.Name is "First" or "FirstOrDefault" or "Last" or "LastOrDefault" or "Find" or "Head" or "HeadOrNone";

    /// <summary>Returns the next call in a chain, but not one of <c>Select</c>.</summary>
    private static IOperation? GetNextCall(IOperation call) => call.Ancestors().FirstOrDefault(user =>
        user is not (IArgumentOperation or IConversionOperation or ITranslatedQueryOperation) && user.GetMember()?.Name != "Select");

    private static ITypeSymbol? GetSummedType(IMethodSymbol method) =>
        (method.Parameters.LastOrDefault()?.Type as INamedTypeSymbol)?.TypeArguments.LastOrDefault();

    /// <summary>Whether the code only asks if there is a value, as in <c>is null</c>.</summary>
    private bool IsOnlyTested(IOperation value) =>
        (value.Parent is IConversionOperation conversion ? conversion.Parent : value.Parent) switch
        {
            IIsPatternOperation { Pattern: var pattern } => ((pattern as INegatedPatternOperation)?.Pattern ?? pattern) switch
            {
                IConstantPatternOperation constant => IsNull(constant.Value),
                var other => other is IRecursivePatternOperation { DeclaredSymbol: null, ChildOperations.Count: 0 },
            },
            IVariableInitializerOperation { Parent: IVariableDeclaratorOperation variable } =>
                visited.Add(variable) && code.FindReferences(variable.Symbol).All(IsOnlyTested),
            IBinaryOperation comparison => IsNull(comparison.RightOperand),
            _ => false,
        };

    private static bool IsNull(IOperation value) => value.WithoutConversions().ConstantValue is { HasValue: true, Value: null };
}
