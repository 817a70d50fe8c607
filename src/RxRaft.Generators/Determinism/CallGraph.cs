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
    private readonly Reach reach;
    private readonly MemberChanges changes;
    private readonly Queue<(IOperation Code, CallPath Path)> waiting = new();
    private readonly HashSet<IOperation> visited = [];
    private readonly List<(IOperation, CallPath)> reached = [];
    private readonly Dictionary<(IMethodSymbol, ITypeSymbol?), CallTarget> targets = [];
    private readonly List<CallTarget> virtualTargets = [];
    private readonly HashSet<ISymbol> initializedMembers = new(SymbolEqualityComparer.Default);
    private readonly HashSet<ISymbol> existingTypes;

    public CallGraph(SourceCode code, EntryPoints entryPoints, Reach reach)
    {
        this.code = code;
        this.reach = reach;
        changes = new(code);
        Entries = [.. entryPoints.FindAll().Where(reach.Enters)];
        StateMachines = [.. entryPoints.StateMachines];
        DataTypes = code.FindContainedTypes([.. entryPoints.Commands, .. Entries.SelectMany(entry => entry.InputTypes)]);
        existingTypes = code.FindContainedTypes(StateMachines);
        existingTypes.RemoveWhere(type => !reach.Holds(type));
        existingTypes.UnionWith(DataTypes);
        existingTypes.RemoveWhere(entryPoints.IsExcluded);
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

    private ILookup<ISymbol?, CallTarget> TargetsByCallee => field ??= targets.Values
        .SelectMany(target => target.Callees, (target, callee) => (Target: target, Callee: callee))
        .ToLookup(pair => (ISymbol?)pair.Callee.OriginalDefinition, pair => pair.Target, SymbolEqualityComparer.Default);

    private ILookup<IOperation, CallTarget> TargetsBySite => field ??= targets.Values
        .SelectMany(target => target.Sites, (target, site) => (Target: target, Site: site))
        .ToLookup(pair => pair.Site, pair => pair.Target);

    /// <summary>Returns the reachable operations that may call a method of the project.</summary>
    public IEnumerable<IOperation> FindCalls(ISymbol method) => TargetsByCallee[method.OriginalDefinition].SelectMany(call => call.Sites);

    /// <summary>Returns the methods of the project that a reachable operation may call.</summary>
    public IEnumerable<IMethodSymbol> FindCallees(IOperation site) => TargetsBySite[site].SelectMany(target => target.Callees);

    /// <summary>Whether reachable code can have an object of the project that derives from a type.</summary>
    public bool HasOwnImplementation(ITypeSymbol type) => code.FindSubtypes(type).Any(existingTypes.Contains);

    private static IEnumerable<ISymbol?> GetAssignedMembers(IEnumerable<IOperation>? statements) =>
        from statement in statements ?? []
        let assignment = (statement as IExpressionStatementOperation)?.Operation ?? statement
        where assignment is ISimpleAssignmentOperation or IDeconstructionAssignmentOperation
        let target = ((IAssignmentOperation)assignment).Target
        from part in (target as ITupleOperation)?.Elements ?? [target]
        select part.GetMember();

    /// <summary>An <c>Equals</c> may begin so, and gives the same answer in every process.</summary>
    private static bool ComparesHashCodes(IOperation operation) =>
        operation is IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals or BinaryOperatorKind.NotEquals }
        && operation.ChildOperations.All(side => side.GetMember()?.Name == nameof(GetHashCode));

    private void Enter(EntryPoint entry)
    {
        var path = new CallPath(entry);
        foreach (var body in entry.Function is { } function ? [function] : code.GetBodies(entry.Member!)) Enqueue(body, path);
        if (entry.Member is IPropertySymbol property)
            foreach (var value in changes.FindInitialValues(property)) Enqueue(value, path);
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
            if (ComparesHashCodes(operation) || !reach.Follows(operation)) continue;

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
        if (operation is ICollectionExpressionOperation { ConstructMethod: { MethodKind: MethodKind.Constructor } collection })
            Create(collection, overwritten: [], operation, path);

        foreach (var (method, receiver) in FindMethods(operation))
            if (method is not null) Call(method, receiver, operation, path);

        if (member is IFieldSymbol or IPropertySymbol && code.Declares(member) && initializedMembers.Add(member) && IsOutsideState(member))
            foreach (var value in changes.FindInitialValues(member)) Enqueue(value, path.Add(operation.Syntax, member));
    }

    /// <summary>The first value of such a member matters only if some code reads it.</summary>
    private bool IsOutsideState(ISymbol member) =>
        member.IsStatic || StateMachines.Any(member.ContainingType.IsSame) || IsNotStored(member);

    private static bool IsNotStored(ISymbol member) => member.ContainingType.GetMembers().OfType<IFieldSymbol>()
        .Where(field => member.IsSame(field.AssociatedSymbol)).Append(member).SelectMany(declaration => declaration.GetAttributes())
        .Any(mark => mark.NamedArguments.IsEmpty && mark.AttributeClass?.Name
            is "RaftCacheAttribute" or "JsonIgnoreAttribute" or "IgnoreDataMemberAttribute" or "NonSerializedAttribute");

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
            ICollectionExpressionOperation collection => [(collection.ConstructMethod, null)],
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
                    Call(constructor, receiver: null, site, path);
                }

        if (receiver is ITypeParameterSymbol or { SpecialType: SpecialType.System_Object }) receiver = method.ContainingType;
        if (!method.IsAbstract && !method.IsVirtual && !method.IsOverride) receiver = null;
        if (targets.TryGetValue((method, receiver), out var known))
        {
            known.Sites.Add(site);
            return;
        }

        var target = targets[(method, receiver)] = new(method, receiver, site, path);
        if (receiver is null || (!receiver.IsAbstract && reach.AssumesDeclaredClass)) AddCallee(target, method);

        // Nearly any type can be behind an object or an IEnumerable.
        if (receiver is null || (TypeGraph.IsLibraryType(receiver) && receiver.Name != "TimeProvider")) return;

        virtualTargets.Add(target);
        foreach (var type in code.FindSubtypes(receiver).Where(type => method.IsStatic || existingTypes.Contains(type)))
            Dispatch(target, type);
    }

    private void Dispatch(CallTarget target, INamedTypeSymbol type)
    {
        // An IHandler<Pay> is never an IHandler<Ship>.
        var receiver = target.Receiver!;
        var isCompatible = TypeGraph.GetSelfAndParents(type).Where(receiver.IsSame).Any(parent => parent.TypeArguments
            .Zip(((INamedTypeSymbol)receiver).TypeArguments, (own, wanted) => own.IsSame(wanted) || IsOpen(own) || IsOpen(wanted))
            .All(isEqual => isEqual));
        if (isCompatible && SourceCode.FindImplementation(type, target.Method) is { } implementation) AddCallee(target, implementation);

        static bool IsOpen(ITypeSymbol argument) => argument is ITypeParameterSymbol || argument.IsAbstract;
    }

    private void AddCallee(CallTarget target, IMethodSymbol method)
    {
        if (!code.Declares(method)) return;

        target.Callees.Add(method);
        foreach (var body in code.GetBodies(method.OriginalDefinition)) Enqueue(body, target.Path.Add(target.Sites[0].Syntax, method));
        if (method is { MethodKind: MethodKind.Constructor, IsImplicitlyDeclared: true } && FindNextConstructor(method) is { } next)
            AddCallee(target, next);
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
            foreach (var method in parent.GetMembers().OfType<IMethodSymbol>()) Dispatch(new(method, parent, site, path), type);

        if (!existingTypes.Add(type)) return;

        foreach (var target in virtualTargets) Dispatch(target, type);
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

    /// <summary>All calls of one method on one declared type. They can run the same code, so that is searched only once.</summary>
    /// <param name="receiver">Null unless the call is virtual.</param>
    /// <param name="path">The path to the first call.</param>
    private sealed class CallTarget(IMethodSymbol method, ITypeSymbol? receiver, IOperation firstSite, CallPath path)
    {
        public IMethodSymbol Method => method;

        public ITypeSymbol? Receiver => receiver;

        public CallPath Path => path;

        public List<IOperation> Sites { get; } = [firstSite];

        public List<IMethodSymbol> Callees { get; } = [];
    }
}
