using System.Threading;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RxRaft.Generators;

/// <summary>Names the missing package when code needs LanguageExt, which <c>RxRaft.Core.targets</c> hides.</summary>
/// <remarks>It is a generator, because the compiler reports nothing of an analyzer after an error in a declaration.</remarks>
[Generator(LanguageNames.CSharp)]
internal sealed class LanguageExtAdvice : IIncrementalGenerator
{
    private const string Library = "LanguageExt";

    private static readonly DiagnosticDescriptor MissingPackage = new(
        "RXRAFT004", "This code needs a reference to LanguageExt.Core",
        "To name Option or another type of LanguageExt, run 'dotnet add package LanguageExt.Core --version 4.4.9', and write 'using "
        + "LanguageExt;'. RxRaft hides that package, because its extension methods would change LINQ calls in the whole project.",
        "Usage", DiagnosticSeverity.Error, isEnabledByDefault: true);

    public void Initialize(IncrementalGeneratorInitializationContext context) => context.RegisterSourceOutput(
        context.SyntaxProvider.CreateSyntaxProvider((node, _) => MayNeedLibrary(node), FindUse).Where(use => use is not null),
        (output, use) => output.ReportDiagnostic(Diagnostic.Create(MissingPackage, use)));

    private static bool MayNeedLibrary(SyntaxNode node) =>
        node is GenericNameSyntax { Identifier.Text: "Option", Arity: 1 }
        || (node is UsingDirectiveSyntax directive && directive.NamespaceOrType.GetFirstToken().Text == Library);

    /// <returns>Null if the code compiles, or may mean an <c>Option</c> of another library.</returns>
    private static Location? FindUse(GeneratorSyntaxContext use, CancellationToken cancellationToken)
    {
        var model = use.SemanticModel;
        if (!model.LookupNamespacesAndTypes(use.Node.SpanStart, name: Library).IsEmpty) return null;
        if (use.Node is not GenericNameSyntax option) return use.Node.GetLocation();
        if (model.GetSymbolInfo(option, cancellationToken).Symbol is not null) return null;

        var argument = model.GetTypeInfo(option.TypeArgumentList.Arguments[0], cancellationToken).Type;
        return argument?.ContainingAssembly?.Name is "RxRaft" or "RxRaft.Core" ? option.GetLocation() : null;
    }
}
