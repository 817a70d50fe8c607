using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Architecture;

/// <summary>A text file of this repository.</summary>
/// <param name="Path">From the root, with slashes.</param>
internal sealed record SourceFile(string Path, string Text)
{
    public IEnumerable<(string Where, string Line)> Lines =>
        Text.TrimEnd('\n').Split('\n').Select((line, i) => ($"{Path}:{i + 1}", line.TrimEnd('\r')));

    /// <summary>The position of a character as <c>path:line</c>.</summary>
    public string At(int offset) => $"{Path}:{Text.AsSpan(0, offset).Count('\n') + 1}";
}

/// <summary>The sources from which the tests were built.</summary>
internal static class Repository
{
    private static readonly string Root = TestSupport.SourceTree.Root;

    /// <summary>The names of the assemblies that are built from src.</summary>
    public static IEnumerable<string> ShippedAssemblies => Files("*.csproj", "src")
        .Where(project => !project.Path.StartsWith("src/RxRaft.Templates/", StringComparison.Ordinal))
        .Select(project => Path.GetFileNameWithoutExtension(project.Path));

    public static string Read(string path) => File.ReadAllText(Path.Combine(Root, path));

    public static bool Has(string path) => File.Exists(Path.Combine(Root, path));

    /// <summary>The files in some folders and their subfolders, without build output.</summary>
    public static IReadOnlyList<SourceFile> Files(string pattern, params string[] folders) =>
        [.. from folder in folders
            let full = Path.Combine(Root, folder)
            where Directory.Exists(full)
            from file in Directory.EnumerateFiles(full, pattern, SearchOption.AllDirectories)
            let path = Path.GetRelativePath(Root, file).Replace('\\', '/')
            where !path.Contains("/obj/", StringComparison.Ordinal) && !path.Contains("/bin/", StringComparison.Ordinal)
            orderby path
            select new SourceFile(path, File.ReadAllText(file))];
}
