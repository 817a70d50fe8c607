using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using RxRaft.Generators;

namespace RxRaft.Architecture;

/// <summary>Compiles a small project, and runs the analyzer on it.</summary>
internal static class AnalyzedProject
{
    private const string Usings = """
        global using System; global using System.Collections.Concurrent; global using System.Collections.Generic;
        global using System.Collections.Immutable; global using System.Diagnostics; global using System.IO; global using System.Linq;
        global using System.Net.Http; global using System.Text; global using System.Threading; global using System.Threading.Tasks;
        global using Microsoft.Extensions.Logging; global using RxRaft; global using System.Globalization;
        global using System.Text.Json;
        """;

    private const string Types = """
        record Item(string Name, int Price, double Weight, ImmutableList<string> Notes);
        record State(
            ImmutableDictionary<string, Item> Items, ImmutableHashSet<string> Tags, ImmutableSortedDictionary<string, Item> Sorted,
            ImmutableList<string> Log, Outbox<string> Mails, LanguageExt.HashMap<string, int> Map);
        """;

    private static readonly MetadataReference[] References = [.. LayerTests.GetReferences()];

    /// <summary>Returns the source of a command that runs some statements, or returns an expression.</summary>
    /// <param name="code">The statements or the expression, and after a <c>§</c> any further declarations.</param>
    public static string InApply(string code)
    {
        var (body, declarations) = code.Split('§') is [var first, var second] ? (first.Trim(), second) : (code, "");
        var statements = body[^1] is ';' or '}' && body.Contains(';', StringComparison.Ordinal)
            ? $"{body} return (state, 0);"
            : $"return (state, {body});";
        return $$"""
            record Confirm(string Name) : ICommand<State, object>
            {
                public (State, object) Apply(State state, ApplyContext context) { {{statements}} }
            }
            {{declarations}}
            """;
    }

    /// <summary>Requires one warning for some code in <c>Apply</c>, and none for its correct twin.</summary>
    public static async Task AssertFindsAsync(int id, string faulty, string correct)
    {
        Assert.StartsWith($"RXRAFT{id}: ", Assert.Single(await FindMessagesAsync(InApply(faulty))), StringComparison.Ordinal);
        Assert.Empty(await FindMessagesAsync(InApply(correct)));
    }

    public static async Task<string[]> FindMessagesAsync(params string[] files) =>
        [.. (await AnalyzeAsync(files)).Select(warning => $"{warning.Id}: {warning.GetMessage(CultureInfo.InvariantCulture)}")];

    /// <param name="files">A first line <c>// domain</c> or <c>// excluded</c> sets the option for a domain in its own project.</param>
    public static async Task<IEnumerable<Diagnostic>> AnalyzeAsync(params string[] files)
    {
        var trees = files.Append(Usings).Append(Types).Select((text, i) => CSharpSyntaxTree.ParseText(text, path: $"File{i}.cs"));
        var compilation = CSharpCompilation.Create("Application", trees, References, new(OutputKind.DynamicallyLinkedLibrary));
        var all = await compilation.WithAnalyzers([new DeterminismAnalyzer()], new AnalyzerOptions([], new EditorConfig()))
            .GetAllDiagnosticsAsync();
        Assert.DoesNotContain(all, problem => (problem.Severity == DiagnosticSeverity.Error && !IsOwn(problem)) || problem.Id == "AD0001");
        return all.Where(found => IsOwn(found) && !found.IsSuppressed).OrderBy(found => found.Location.SourceSpan.Start);
    }

    private static bool IsOwn(Diagnostic diagnostic) => diagnostic.Id.StartsWith("RXRAFT", StringComparison.Ordinal);

    private sealed class EditorConfig : AnalyzerConfigOptionsProvider
    {
        public override AnalyzerConfigOptions GlobalOptions { get; } = new Section(setting: null);

        public override AnalyzerConfigOptions GetOptions(SyntaxTree tree) =>
            new Section(tree.ToString().Split('\n')[0] switch { "// domain" => "true", "// excluded" => "false", _ => null });

        public override AnalyzerConfigOptions GetOptions(AdditionalText textFile) => GlobalOptions;
    }

    private sealed class Section(string? setting) : AnalyzerConfigOptions
    {
        public override bool TryGetValue(string key, [NotNullWhen(true)] out string? value) =>
            (value = key == "rxraft_deterministic" ? setting : null) is not null;
    }
}
