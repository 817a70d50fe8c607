using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using RxRaft.Generators;

namespace RxRaft.Architecture;

/// <summary>Code that needs the hidden LanguageExt gets the command that adds it. No other code gets an error from RxRaft.</summary>
public sealed class LanguageExtAdviceTests
{
    [Theory]
    [InlineData("using LanguageExt;", true)]
    [InlineData("using static LanguageExt.Prelude;", true)]
    [InlineData("interface I { Option<RxRaft.Timer<int>> GetNextTimer(); }", true)]
    [InlineData("interface I { System.IObservable<Option<RxRaft.Term>> Lease { get; } }", true)]
    [InlineData("interface I { Option<string> OfAnotherGenerator(); }", false)]
    [InlineData("class Option<T>; interface I { Option<RxRaft.Term> Own(); }", false)]
    [InlineData("using LanguageExt; namespace LanguageExt { class Own; }", false)]
    public void Advice_is_given_only_where_the_package_is_missing(string source, bool isAdvised)
    {
        Assert.Equal(isAdvised, IsAdvised(source, isHidden: true));
        Assert.False(IsAdvised(source, isHidden: false));
    }

    private static bool IsAdvised(string source, bool isHidden)
    {
        var references = LayerTests.GetReferences().Select(reference =>
            isHidden && reference.Display!.EndsWith("LanguageExt.Core.dll", StringComparison.Ordinal)
                ? reference.WithAliases(["Hidden"])
                : reference);
        var compilation = CSharpCompilation.Create("Application", [CSharpSyntaxTree.ParseText(source)], references);
        CSharpGeneratorDriver.Create(new LanguageExtAdvice()).RunGeneratorsAndUpdateCompilation(compilation, out _, out var problems);
        Assert.All(problems, problem => Assert.Equal(("RXRAFT004", DiagnosticSeverity.Error), (problem.Id, problem.Severity)));
        return !problems.IsEmpty;
    }
}
