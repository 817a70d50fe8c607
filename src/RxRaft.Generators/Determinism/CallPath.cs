namespace RxRaft.Generators;

/// <summary>The calls that lead from an entry point to some code. Immutable.</summary>
internal sealed class CallPath
{
    private readonly (CallPath Caller, SyntaxNode Site, ISymbol Callee)? last;

    public CallPath(EntryPoint entry) => Entry = entry;

    private CallPath(CallPath caller, SyntaxNode site, ISymbol callee) => (Entry, last) = (caller.Entry, (caller, site, callee));

    public EntryPoint Entry { get; }

    /// <summary>The names of the called members, outermost first, without the entry point.</summary>
    public IEnumerable<string> Calls => last is var (caller, _, callee) ? [.. caller.Calls, GetName(callee)] : [];

    public static string GetName(ISymbol member) => member switch
    {
        IMethodSymbol { MethodKind: MethodKind.Constructor } => $"new {member.ContainingType.Name}",
        IMethodSymbol { MethodKind: MethodKind.LocalFunction } or IParameterSymbol => member.Name,
        IMethodSymbol { AssociatedSymbol: { } property } => GetName(property),
        IMethodSymbol { MethodKind: MethodKind.UserDefinedOperator or MethodKind.Conversion } =>
            member.ToDisplayString(SymbolDisplayFormat.CSharpShortErrorMessageFormat).Split('(')[0],
        { ContainingType.IsExtension: true } => $"{member.ContainingType.ContainingType.Name}.{member.Name}",
        _ => $"{member.ContainingType.Name}.{member.Name.Split('.').Last()}",       // an explicit implementation has a qualified name
    };

    public CallPath Add(SyntaxNode site, ISymbol callee) => new(this, site, callee);

    /// <summary>Returns a node at the end of this path or, if that is generated code, the last call that is not.</summary>
    public SyntaxNode? FindHandwrittenSite(SyntaxNode node) =>
        !SourceCode.IsGenerated(node.SyntaxTree) ? node : last?.Caller.FindHandwrittenSite(last.Value.Site);
}
