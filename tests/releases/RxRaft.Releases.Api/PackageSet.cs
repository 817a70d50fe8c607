using System.IO.Compression;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace RxRaft.Releases.Api;

/// <summary>The packages of one release, and the types and members that their users can see.</summary>
internal sealed class PackageSet
{
    public PackageSet(string folder)
    {
        var files = Directory.GetFiles(folder, "*.nupkg");
        var fileNames = files.Select(file => Regex.Match(Path.GetFileName(file), @"^(?<name>.+?)\.(?<version>\d+\..+)\.nupkg$")).ToList();
        Names = [.. fileNames.Select(match => match.Groups["name"].Value)];
        Version = fileNames.Select(match => match.Groups["version"].Value).Distinct().Single();

        var libraries = files.SelectMany(ReadLibraries).ToList();
        var runtime = MetadataReference.CreateFromFile(typeof(object).Assembly.Location);
        var compilation = CSharpCompilation.Create(assemblyName: null, references: [runtime, .. libraries]);
        var assemblies = libraries.Select(compilation.GetAssemblyOrModuleSymbol).Cast<IAssemblySymbol>();
        Symbols = assemblies.SelectMany(assembly => GetVisibleSymbols(assembly.GlobalNamespace))
            .DistinctBy(symbol => symbol.GetDocumentationCommentId())
            .ToDictionary(symbol => symbol.GetDocumentationCommentId()!);
    }

    public string Version { get; }

    public IReadOnlyList<string> Names { get; }

    /// <summary>By their documentation ID, such as <c>T:RxRaft.NodeId</c>, which package validation uses too.</summary>
    public IReadOnlyDictionary<string, ISymbol> Symbols { get; }

    private static IEnumerable<MetadataReference> ReadLibraries(string package)
    {
        using var archive = ZipFile.OpenRead(package);
        foreach (var entry in archive.Entries.Where(entry => Regex.IsMatch(entry.FullName, @"^lib/.+\.dll$")))
        {
            using var content = entry.Open();
            using var image = new MemoryStream();
            content.CopyTo(image);
            yield return MetadataReference.CreateFromImage(image.ToArray());
        }
    }

    private static IEnumerable<ISymbol> GetVisibleSymbols(ISymbol symbol) => symbol switch
    {
        INamespaceSymbol space => space.GetMembers().SelectMany(GetVisibleSymbols),
        { DeclaredAccessibility: not (Accessibility.Public or Accessibility.Protected or Accessibility.ProtectedOrInternal) } => [],
        INamedTypeSymbol type => type.GetMembers().SelectMany(GetVisibleSymbols).Prepend(type),
        _ => [symbol],
    };
}
