using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>The code of a project that its entry points can reach, each part with a shortest path of calls.</summary>
/// <remarks>
/// A virtual call reaches only the types whose objects can exist there: those that reachable code creates, and those that a state, a
/// command or a state machine can contain (rapid type analysis: Bacon and Sweeney, 1996). So a clock that only endpoints create is ignored.
/// </remarks>
internal sealed class CallGraph
{
    private readonly SourceCode code;
    private readonly Queue<(IOperation Code, CallPath Path)> waiting = new();
    private readonly HashSet<IOperation> visited = [];
    private readonly List<(IOperation, CallPath)> reached = [];
    private readonly List<(IMethodSymbol Method, IOperation Site)> calls = [];
    private readonly List<(IMethodSymbol Method, ITypeSymbol Receiver, IOperation Site, CallPath Path)> virtualCalls = [];
    private readonly HashSet<ISymbol> existingTypes;

    public CallGraph(SourceCode code, EntryPoints entryPoints)
    {
        this.code = code;
        Entries = [.. entryPoints.FindAll()];
        StateMachines = [.. entryPoints.StateMachines];
        DataTypes = code.FindContainedTypes([.. entryPoints.Commands, .. Entries.SelectMany(entry => entry.InputTypes)]);
        existingTypes = code.FindContainedTypes(StateMachines);
        existingTypes.UnionWith(DataTypes);
        foreach (var group in Entries.GroupBy(entry => entry.HasContext))
        {
            foreach (var entry in group) Enter(entry);
            while (waiting.Count > 0) Walk(waiting.Dequeue());
        }
    }

    public IReadOnlyList<EntryPoint> Entries { get; }

    public IReadOnlyList<INamedTypeSymbol> StateMachines { get; }

    /// <summary>The project's types within states, commands and the arguments of queries.</summary>
    public HashSet<ISymbol> DataTypes { get; }

    /// <summary>Each reachable operation, before its operands. Logging is left out.</summary>
    public IReadOnlyList<(IOperation Operation, CallPath Path)> Reached => reached;

    /// <summary>Returns the reachable operations that may call a method of the project.</summary>
    public IEnumerable<IOperation> FindCalls(ISymbol method) => calls.Where(call => method.IsSame(call.Method)).Select(call => call.Site);

    /// <summary>Returns the methods of the project that a reachable operation may call.</summary>
    public IEnumerable<IMethodSymbol> FindCallees(IOperation site) => calls.Where(call => call.Site == site).Select(call => call.Method);

    /// <summary>Whether reachable code can have an object of the project that derives from a type.</summary>
    public bool HasOwnImplementation(ITypeSymbol type) => code.FindSubtypes(type).Any(existingTypes.Contains);

    private static IEnumerable<ISymbol?> GetAssignedMembers(IEnumerable<IOperation>? statements) =>
        from statement in statements ?? []
        let assignment = (statement as IExpressionStatementOperation)?.Operation ?? statement
        where assignment is ISimpleAssignmentOperation or IDeconstructionAssignmentOperation
        let target = ((IAssignmentOperation)assignment).Target
        from part in (target as ITupleOperation)?.Elements ?? [target]
        select part.GetMember();

    private void Enter(EntryPoint entry)
    {
        var path = new CallPath(entry);
        foreach (var body in entry.Function is { } function ? [function] : code.GetBodies(entry.Member!)) Enqueue(body, path);
        if (entry.Member is IPropertySymbol property)
            foreach (var value in SharedStateAnalysis.FindInitialValues(code, property)) Enqueue(value, path);
        if (entry.Member is IMethodSymbol { MethodKind: MethodKind.Constructor } constructor)
            foreach (var (_, initializer) in FindInitializers(constructor, overwritten: [])) Enqueue(initializer, path);
    }

    private void Enqueue(IOperation body, CallPath path)
    {
        if (visited.Add(body)) waiting.Enqueue((body, path));
    }

    private void Walk((IOperation Code, CallPath Path) body)
    {
        var operations = new Stack<IOperation>([body.Code]);
        while (operations.Count > 0)
        {
            var operation = operations.Pop();
            var isDeclaration = operation is ILocalFunctionOperation && operation != body.Code;
            if (isDeclaration || operation is INameOfOperation or IAttributeOperation || Logging.IsLogging(operation)) continue;

            reached.Add((operation, body.Path));
            Follow(operation, body.Path);
            foreach (var operand in operation.ChildOperations.Reverse()) operations.Push(operand);
        }
    }

    private void Follow(IOperation operation, CallPath path)
    {
        var member = operation.GetMember();
        if (operation is IObjectCreationOperation { Constructor: { } constructor } creation)
            Create(constructor, GetAssignedMembers(creation.Initializer?.Initializers), operation, path);

        foreach (var (method, receiver) in FindMethods(operation))
            if (method is not null) Call(method, receiver, operation, path);

        if (member is IFieldSymbol or IPropertySymbol && code.Declares(member) && IsOutsideState(member))
            foreach (var value in SharedStateAnalysis.FindInitialValues(code, member)) Enqueue(value, path.Add(operation.Syntax, member));
    }

    /// <summary>The first value of such a member matters only if some code reads it.</summary>
    private bool IsOutsideState(ISymbol member) =>
        member.IsStatic || StateMachines.Any(member.ContainingType.IsSame) || IsNotStored(member);

    private static bool IsNotStored(ISymbol member) => member.ContainingType.GetMembers().OfType<IFieldSymbol>()
        .Where(field => member.IsSame(field.AssociatedSymbol)).Append(member).SelectMany(declaration => declaration.GetAttributes())
        .Any(mark => mark.AttributeClass?.Name is "JsonIgnoreAttribute" or "IgnoreDataMemberAttribute" or "NonSerializedAttribute"
            && mark.NamedArguments.IsEmpty);

    /// <summary>Returns the methods that an operation calls or makes a delegate of, each with the declared type of its object.</summary>
    private static IEnumerable<(IMethodSymbol? Method, ITypeSymbol? Receiver)> FindMethods(IOperation operation)
    {
        var instance = operation.GetReceiver();
        var receiver = instance?.Syntax is BaseExpressionSyntax ? null : instance?.Type ?? operation.GetMember()?.ContainingType;
        return operation switch
        {
            IPropertyReferenceOperation { Property: var property } => operation.FindWrite() switch
            {
                null => [(property.GetMethod, receiver)],
                ISimpleAssignmentOperation or IDeconstructionAssignmentOperation => [(property.SetMethod, receiver)],
                _ => [(property.GetMethod, receiver), (property.SetMethod, receiver)],
            },
            IForEachLoopOperation loop => FindByName(loop.Collection, "GetEnumerator"),
            ISpreadOperation spread => FindByName(spread.Operand, "GetEnumerator"),
            IInterpolationOperation hole => FindByName(hole.Expression, nameof(ToString)),
            IVariableDeclaratorOperation { Symbol.IsUsing: true, Initializer: { } resource } => FindByName(resource.Value, "Dispose"),
            IUsingOperation block => FindByName(block.Resources, "Dispose"),
            IDeconstructionAssignmentOperation { Syntax: AssignmentExpressionSyntax syntax } =>
                [(operation.SemanticModel.GetDeconstructionInfo(syntax).Method, null)],
            _ => [(operation.GetMember() as IMethodSymbol, receiver)],
        };

        static IEnumerable<(IMethodSymbol?, ITypeSymbol?)> FindByName(IOperation value, string name) =>
            value.WithoutConversions().Type is not INamedTypeSymbol type ? [] : TypeGraph.GetSelfAndParents(type)
                .SelectMany(parent => parent.GetMembers(name)).OfType<IMethodSymbol>().Where(method => method.Parameters.IsEmpty)
                .Take(1).Select(method => ((IMethodSymbol?)method, (ITypeSymbol?)type));
    }

    private void Call(IMethodSymbol method, ITypeSymbol? receiver, IOperation site, CallPath path)
    {
        // The method may call `new T()`.
        foreach (var (parameter, argument) in method.TypeParameters.Zip(method.TypeArguments, ValueTuple.Create))
            if (parameter.HasConstructorConstraint && argument is INamedTypeSymbol type)
                foreach (var constructor in type.InstanceConstructors.Where(constructor => constructor.Parameters.IsEmpty))
                {
                    Create(constructor, overwritten: [], site, path);
                    AddCall(constructor, site, path);
                }

        if (receiver is ITypeParameterSymbol) receiver = method.ContainingType;
        var isVirtual = receiver is not null && (method.IsAbstract || method.IsVirtual || method.IsOverride);
        if (!isVirtual || !receiver!.IsAbstract) AddCall(method, site, path);

        // Nearly any type can be behind an object or an IEnumerable.
        if (!isVirtual || (TypeGraph.IsLibraryType(receiver!) && receiver!.Name != "TimeProvider")) return;

        virtualCalls.Add((method, receiver!, site, path));
        foreach (var type in code.FindSubtypes(receiver!).Where(type => method.IsStatic || existingTypes.Contains(type)))
            Dispatch(method, receiver!, type, site, path);
    }

    private void Dispatch(IMethodSymbol method, ITypeSymbol receiver, INamedTypeSymbol type, IOperation site, CallPath path)
    {
        // An IHandler<Pay> is never an IHandler<Ship>.
        var isCompatible = TypeGraph.GetSelfAndParents(type).Where(receiver.IsSame).Any(parent => parent.TypeArguments
            .Zip(((INamedTypeSymbol)receiver).TypeArguments, (own, wanted) => own.IsSame(wanted) || IsOpen(own) || IsOpen(wanted))
            .All(isEqual => isEqual));
        if (isCompatible && SourceCode.FindImplementation(type, method) is { } implementation) AddCall(implementation, site, path);

        static bool IsOpen(ITypeSymbol argument) => argument is ITypeParameterSymbol || argument.IsAbstract;
    }

    private void AddCall(IMethodSymbol method, IOperation site, CallPath path)
    {
        if (!code.Declares(method)) return;

        calls.Add((method, site));
        foreach (var body in code.GetBodies(method.OriginalDefinition)) Enqueue(body, path.Add(site.Syntax, method));
        if (method is { MethodKind: MethodKind.Constructor, IsImplicitlyDeclared: true } && FindNextConstructor(method) is { } next)
            AddCall(next, site, path);
    }

    /// <param name="overwritten">The members that an object initializer sets.</param>
    private void Create(IMethodSymbol constructor, IEnumerable<ISymbol?> overwritten, IOperation site, CallPath path)
    {
        var type = constructor.ContainingType.OriginalDefinition;
        if (!code.Declares(type)) return;

        foreach (var (member, initializer) in FindInitializers(constructor.OriginalDefinition, overwritten))
            Enqueue(initializer, path.Add(site.Syntax, constructor).Add(site.Syntax, member));

        // Collections call these.
        foreach (var parent in type.AllInterfaces.Where(parent => parent.Name is "IComparable" or "IComparer"))
            foreach (var method in parent.GetMembers().OfType<IMethodSymbol>()) Dispatch(method, parent, type, site, path);

        if (!existingTypes.Add(type)) return;

        foreach (var call in virtualCalls) Dispatch(call.Method, call.Receiver, type, call.Site, call.Path);
    }

    /// <summary>Returns the initializers of an object and of its base classes, except those whose values are replaced at once.</summary>
    private IEnumerable<(ISymbol Member, IOperation Initializer)> FindInitializers(
        IMethodSymbol constructor, IEnumerable<ISymbol?> overwritten)
    {
        var chain = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        var next = constructor;
        while (code.Declares(next) && chain.Add(next!)) next = FindNextConstructor(next!);

        var bodies = chain.SelectMany(code.GetBodies).OfType<IConstructorBodyOperation>();
        var assigned = bodies.SelectMany(body => GetAssignedMembers((body.BlockBody ?? body.ExpressionBody)?.Operations))
            .Concat(overwritten).ToList();
        return from member in chain.SelectMany(link => link.ContainingType.GetMembers())
               where member is IFieldSymbol or IPropertySymbol && !member.IsStatic && !IsNotStored(member)
               where !assigned.Exists(member.IsSame)
               from initializer in code.GetBodies(member)
               select (member, initializer);
    }

    private IMethodSymbol? FindNextConstructor(IMethodSymbol constructor)
    {
        var call = code.GetBodies(constructor.OriginalDefinition).OfType<IConstructorBodyOperation>().FirstOrDefault()?.Initializer;
        var next = ((call as IExpressionStatementOperation)?.Operation ?? call)?.GetMember() as IMethodSymbol
            ?? constructor.ContainingType.BaseType?.InstanceConstructors
                .FirstOrDefault(other => other.Parameters.All(parameter => parameter.IsOptional));
        return next?.OriginalDefinition;
    }
}
