using System.Collections.Immutable;
using System.Threading;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Reports code that <c>Apply</c> can reach, and that gives different results at different nodes or in a replay.</summary>
/// <remarks>§2.1. The manual describes its rules and its limits in reference/analyzer.md.</remarks>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class DeterminismAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = [.. Hazard.All.Select(hazard => hazard.Rule)];

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.AssemblyName == "RxRaft") return;     // its own state machines only wrap those of users

            // Each file reports its own warnings, because editors show those of a whole compilation only after a build.
            var gate = new object();
            ILookup<SyntaxTree?, Diagnostic>? warnings = null;
            start.RegisterSemanticModelAction(file =>
            {
                lock (gate)
                    warnings ??= Analyze(start.Compilation, file.Options, file.CancellationToken)
                        .ToLookup(warning => warning.Location.SourceTree);
                foreach (var warning in warnings[file.SemanticModel.SyntaxTree]) file.ReportDiagnostic(warning);
            });
        });
    }

    private static IEnumerable<Diagnostic> Analyze(Compilation compilation, AnalyzerOptions options, CancellationToken cancellation)
    {
        var code = new SourceCode(compilation, cancellation);
        var entryPoints = new EntryPoints(code, options.AnalyzerConfigOptionsProvider);
        var graph = new CallGraph(code, entryPoints, Reach.Possible);
        var certain = new CertainReach(code, graph);

        // A sound project does not pay for the second graph.
        var certainPaths = new Lazy<ILookup<IOperation, CallPath>>(
            () => new CallGraph(code, entryPoints, certain).Reached.ToLookup(reached => reached.Operation, reached => reached.Path));
        var logging = new Logging(code);
        var shared = new SharedStateAnalysis(code, graph);
        var order = new HashOrderAnalysis(code, graph);
        var json = new JsonOrderAnalysis(code, graph);
        var reported = new HashSet<(SyntaxNode, Hazard)>();
        foreach (var (operation, possiblePath) in graph.Reached)
        {
            var hazard = LibraryHazards.Find(operation, code, graph)
                ?? (shared.ReadsMutableData(operation) ? Hazard.SharedState : null)
                ?? (order.Matters(operation) ? Hazard.HashOrder : null)
                ?? (json.Matters(operation) ? Hazard.JsonOrder : null);
            if (hazard is null || IsUnusedFallback(operation, graph)) continue;
            if (!hazard.HasSideEffects && logging.IsOnlyLogged(operation)) continue;

            var certainPath = hazard.CanBeError && certain.HasRealSource(operation) ? certainPaths.Value[operation].FirstOrDefault() : null;
            var severity = certainPath is null ? DiagnosticSeverity.Warning : DiagnosticSeverity.Error;
            var path = certainPath ?? possiblePath;

            // Generated code is reported at its caller, where a user can change or suppress something. But it has caches of its own,
            // and a [GeneratedRegex] reads its default timeout from the environment.
            var site = path.FindHandwrittenSite(operation.Syntax);
            if (site is null || (site != operation.Syntax && (hazard == Hazard.SharedState || hazard == Hazard.Environment))) continue;

            // One warning for `File.OpenRead(path).Length`. The inner operation is reached later.
            if (site.Ancestors().Any(outer => outer.SpanStart == site.SpanStart && reported.Contains((outer, hazard)))) continue;

            if (reported.Add((site, hazard))) yield return hazard.CreateDiagnostic(site, Describe(operation, hazard), path, severity);
        }
    }

    /// <summary>Whether an operation is the right side of <c>time ?? DateTime.UtcNow</c>, and every caller passes a time.</summary>
    private static bool IsUnusedFallback(IOperation operation, CallGraph graph) =>
        operation.Ancestors().OfType<ICoalesceOperation>().FirstOrDefault()?.Value is IParameterReferenceOperation { Parameter: var given }
        && graph.FindCalls(given.ContainingSymbol).ToList() is { Count: > 0 } calls
        && calls.TrueForAll(call => call.ChildOperations.OfType<IArgumentOperation>().Any(argument => given.IsSame(argument.Parameter)
            && argument.Value.WithoutConversions().Type is { IsValueType: true, Name: not nameof(Nullable) }));

    private static string Describe(IOperation operation, Hazard hazard) =>
        hazard == Hazard.HashOrder ? $"the order of '{Shorten(operation.Syntax)}'"
        : hazard == Hazard.TimeZone && operation is IConversionOperation ? $"the local offset of '{Shorten(operation.Syntax)}'"
        : $"'{(operation.GetMember() is { } member ? CallPath.GetName(member) : Shorten(operation.Syntax))}'";

    private static string Shorten(SyntaxNode node)
    {
        const int MaxLength = 60;
        var text = string.Concat(node.ToString().Split('\n').Select(line => line.Trim()));
        return text.Length <= MaxLength ? text : "..." + text.Substring(text.Length - MaxLength);
    }
}
