using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Code that a node calls, and that must be deterministic.</summary>
/// <param name="name">The subject of a warning.</param>
/// <param name="member">A method or a field; null for a query or an index.</param>
/// <param name="function">The argument that defines a query or an index; null for a member.</param>
internal sealed class EntryPoint(string name, ISymbol? member, IOperation? function = null)
{
    public string Name => name;

    public ISymbol? Member => member;

    public IOperation? Function => function;

    public bool HasContext => member is IMethodSymbol method && method.Parameters.Any(parameter => parameter.Type.Name == "ApplyContext");

    /// <summary>Whether the node uses what it returns. The callers of a domain in a project of its own are not known.</summary>
    public bool ReturnsOutcome { get; set; } = true;

    /// <summary>The declared types of the values that it gets from the node.</summary>
    public IEnumerable<ITypeSymbol> InputTypes => ((member ?? (function?.Type as INamedTypeSymbol)?.DelegateInvokeMethod) as IMethodSymbol)?
        .Parameters.Select(parameter => parameter.Type) ?? [];
}

/// <summary>Finds the commands, state machines, indexes and queries of a project.</summary>
internal sealed class EntryPoints(SourceCode code, AnalyzerConfigOptionsProvider options)
{
    /// <summary>The key in <c>.editorconfig</c> that makes entry points of all members in some files.</summary>
    private const string DomainOption = "rxraft_deterministic";

    public IEnumerable<INamedTypeSymbol> StateMachines =>
        code.Types.Where(type => TypeGraph.GetParents(type).Any(TypeGraph.IsStateMachineBase));

    public IEnumerable<INamedTypeSymbol> Commands => code.Types.Where(type => GetContracts(type).Any());

    /// <summary>Returns those with a context first, so that code which a command reaches gets the remedy for commands.</summary>
    public IEnumerable<EntryPoint> FindAll() =>
        FindInCommands().Concat(FindInStateMachines()).OrderBy(entry => !entry.HasContext)
            .Concat(FindIndexes()).Concat(FindQueries()).Concat(FindInDomain());

    /// <summary>Whether a type is in a file for which the option is false. Its objects are assumed never to reach the domain.</summary>
    public bool IsExcluded(ISymbol type) => type.Locations.FirstOrDefault()?.SourceTree is { } file && IsDomain(file) == false;

    private static IEnumerable<INamedTypeSymbol> GetContracts(INamedTypeSymbol type) =>
        type.AllInterfaces.Where(TypeGraph.IsCommandInterface);

    private static EntryPoint Create(ISymbol member) => new($"'{CallPath.GetName(member)}'", member.OriginalDefinition);

    private IEnumerable<EntryPoint> FindInCommands() =>
        from command in Commands
        from contract in GetContracts(command)
        from apply in contract.GetMembers("Apply").OfType<IMethodSymbol>()
        let implementation = SourceCode.FindImplementation(command, apply)
        where implementation is not null
        select Create(implementation);

    private IEnumerable<EntryPoint> FindInStateMachines() =>
        from machine in StateMachines
        from method in machine.GetMembers().OfType<IMethodSymbol>()
        where method is { IsOverride: true, Name: "Apply" or "get_InitialState" or "GetNextTimer" or "UpgradeState" or "ApplyRestore" }
        from member in new[] { method, method.AssociatedSymbol }        // InitialState may have an initializer instead of a getter
        where member is not null
        select Create(member);

    /// <remarks>Semantic analysis is slow, so only files that name one of these types are searched.</remarks>
    private IEnumerable<EntryPoint> FindQueries() =>
        from file in code.FindNames("RaftQuery").Concat(code.FindNames("FeedFilter")).Select(name => name.SyntaxTree).Distinct()
        from list in file.GetRoot().DescendantNodes().OfType<ArgumentListSyntax>()
        where list is { Arguments.Count: > 1, Parent: not InvocationExpressionSyntax }
        let call = code.GetOperation(list.Parent!)
        where call?.GetMember()?.ContainingType is { Name: "RaftQuery" or "FeedFilter" } type && type.GetNamespace() == "RxRaft"
        let arguments = call.ChildOperations.OfType<IArgumentOperation>()
        let name = arguments.Select(argument => argument.Value.ConstantValue.Value).OfType<string>().FirstOrDefault()
        from argument in arguments
        where argument.Value.Type is { TypeKind: TypeKind.Delegate }
        select new EntryPoint(name is null ? "A query" : $"The query '{name}'", member: null, argument.Value);

    private IEnumerable<EntryPoint> FindIndexes() =>
        from file in code.FindNames("TableIndex").Select(name => name.SyntaxTree).Distinct()
        from creation in file.GetRoot().DescendantNodes().OfType<BaseObjectCreationExpressionSyntax>()
        let call = code.GetOperation(creation)
        where call?.Type is INamedTypeSymbol type && TypeGraph.IsTableIndex(type)
        from argument in call.ChildOperations.OfType<IArgumentOperation>()
        select new EntryPoint($"An index of '{((INamedTypeSymbol)call.Type!).TypeArguments[0].Name}'", member: null, argument.Value);

    private bool? IsDomain(SyntaxTree file) =>
        options.GetOptions(file).TryGetValue(DomainOption, out var text) && bool.TryParse(text, out var isOn) ? isOn : null;

    private IEnumerable<EntryPoint> FindInDomain()
    {
        var files = new HashSet<SyntaxTree?>(code.Files.Where(file => IsDomain(file) == true));
        return files.Count == 0 ? [] :
            from type in code.Types
            from method in type.GetMembers().OfType<IMethodSymbol>()
            where method is { DeclaredAccessibility: not Accessibility.Private, Name: not nameof(GetHashCode) }
            where files.Contains(method.Locations.FirstOrDefault()?.SourceTree)
            select new EntryPoint($"'{CallPath.GetName(method)}'", method) { ReturnsOutcome = false };
    }
}
