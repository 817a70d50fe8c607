using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RxRaft.Architecture;

/// <summary>A folder names only folders to its left, in the order that ARCHITECTURE.md gives for its parent.</summary>
/// <remarks>The compiler says what each name means. Comments may refer to anything.</remarks>
public sealed class LayerTests
{
    /// <summary>The name for the files that are directly in a folder with layers.</summary>
    private const string TopLevel = "*.cs";

    public static TheoryData<string> Roots =>
    [
        "RxRaft.Core", "RxRaft", "RxRaft/Platform", "RxRaft/Network", "RxRaft/Observing", "RxRaft/Node", "RxRaft.Hosting",
        "RxRaft.Coordination", "RxRaft.Testing",
    ];

    [Theory, MemberData(nameof(Roots))]
    public void Page_gives_each_folder_one_layer(string root) =>
        Assert.Equal(GetSources(root).Select(file => GetFolder(root, file.Path)).Distinct().Order(), GetLayers(root).Order());

    [Theory, MemberData(nameof(Roots))]
    public void Folders_name_only_folders_to_their_left(string root)
    {
        var project = root.Split('/')[0];
        Findings.None(FindUpwardNames(root, GetSources(project), GetLayers(root), GetGlobalUsings(project)));
    }

    [Theory]
    [InlineData("class A { B b; }", "B")]
    [InlineData("class A { int n = B.Limit; }", "B")]
    [InlineData("class A { int n = 1.Twice(); }", "Twice")]
    [InlineData("class A { int B; int n => B; }", "")]
    [InlineData("/// <see cref=\"B\"/>\nclass A;", "")]
    public void Upward_names_are_found(string low, string names)
    {
        SourceFile[] files =
        [
            new("src/P/Low/A.cs", low),
            new("src/P/High/B.cs", "class B { public const int Limit = 1; A a; }"),
            new("src/P/High/C.cs", "static class C { public static int Twice(this int n) => n; }"),
        ];

        var findings = FindUpwardNames("P", files, ["Low", "High"], globalUsings: "");

        Assert.Equal(names, string.Join(' ', findings.Select(finding => finding.Split(' ')[2])));
    }

    private static IEnumerable<string> FindUpwardNames(
        string root, IReadOnlyList<SourceFile> files, List<string> layers, string globalUsings)
    {
        var trees = files.Select(file => CSharpSyntaxTree.ParseText(file.Text, path: file.Path)).ToList();
        var compilation = CSharpCompilation.Create("Layers", [.. trees, CSharpSyntaxTree.ParseText(globalUsings)], GetReferences());
        var declared = trees.SelectMany(tree => GetDeclaredNames(tree).Select(name => (Name: name, Layer: GetLayer(tree)))).ToList();

        foreach (var tree in trees.Where(tree => GetLayer(tree) >= 0))
        {
            // Asking the compiler is slow, so only names that a higher layer declares are looked up.
            var higherNames = declared.Where(name => name.Layer > GetLayer(tree)).Select(name => name.Name).ToHashSet();
            var model = compilation.GetSemanticModel(tree);
            foreach (var name in tree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>())
                if (higherNames.Contains(name.Identifier.Text)
                    && model.GetSymbolInfo(name).Symbol?.Locations.FirstOrDefault()?.SourceTree is { } target
                    && GetLayer(target) > GetLayer(tree))
                    yield return $"{tree.FilePath}:{GetLine(name)} names {name.Identifier.Text} of {target.FilePath}";
        }

        int GetLayer(SyntaxTree tree) =>
            tree.FilePath.StartsWith($"src/{root}/", StringComparison.Ordinal) ? layers.IndexOf(GetFolder(root, tree.FilePath)) : -1;
    }

    /// <summary>The types and extension members of a file: every other member is reached through one of them.</summary>
    private static IEnumerable<string> GetDeclaredNames(SyntaxTree tree) =>
        tree.GetRoot().DescendantNodes().Select(FindDeclaredName).OfType<string>();

    private static string? FindDeclaredName(SyntaxNode node) => node switch
    {
        BaseTypeDeclarationSyntax type => type.Identifier.Text,
        DelegateDeclarationSyntax type => type.Identifier.Text,
        MethodDeclarationSyntax method when IsInStaticClass(method) => method.Identifier.Text,
        PropertyDeclarationSyntax property when IsInStaticClass(property) => property.Identifier.Text,
        _ => null,
    };

    private static bool IsInStaticClass(SyntaxNode member) =>
        member.Ancestors().OfType<ClassDeclarationSyntax>().Any(type => type.Modifiers.Any(SyntaxKind.StaticKeyword));

    private static int GetLine(SyntaxNode node) => node.GetLocation().GetLineSpan().StartLinePosition.Line + 1;

    private static string GetFolder(string root, string path) =>
        path[$"src/{root}/".Length..].Split('/') is [var folder, _, ..] ? folder : TopLevel;

    private static IReadOnlyList<SourceFile> GetSources(string root) => Repository.Files("*.cs", $"src/{root}");

    /// <summary>Reads a line such as <c>RxRaft.Core/  Primitives &lt; State</c>, which may continue in the next lines.</summary>
    private static List<string> GetLayers(string root)
    {
        var page = Repository.Read("src/ARCHITECTURE.md");
        var order = Regex.Match(page, $@"^{Regex.Escape(root)}/ +(\S+(\s+< \S+)+)", RegexOptions.Multiline);
        return [.. order.Groups[1].Value.Split('<', StringSplitOptions.TrimEntries)];
    }

    private static string GetGlobalUsings(string project) => string.Concat(
        from item in XDocument.Parse(Repository.Read($"src/{project}/{project}.csproj")).Descendants("Using")
        let alias = item.Attribute("Alias") is { } name ? $"{name.Value} = " : ""
        select $"global using {(item.Attribute("Static") is null ? alias : "static ")}{item.Attribute("Include")!.Value};");

    /// <summary>The assemblies of this process, which include all that the projects depend on. Sources take precedence over them.</summary>
    internal static IEnumerable<MetadataReference> GetReferences() =>
        ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path));
}
