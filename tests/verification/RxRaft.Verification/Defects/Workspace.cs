using System.IO;
using System.Linq;

namespace RxRaft.Verification;

/// <summary>The programs of the detectors with one defect at a time. Each job has its own copy of them.</summary>
/// <remarks>Only the library with the defect is replaced: no defect changes what other projects compile against.</remarks>
internal sealed class Workspace
{
    private const string Framework = "net10.0";

    private readonly SourceCopy sources;
    private readonly Seq<string> projects;
    private readonly string name;
    private Option<string> plantedLibrary;

    public Workspace(SourceCopy sources, Seq<Detector> detectors, int number)
    {
        this.sources = sources;
        projects = detectors.Map(detector => detector.Project).Distinct().Strict();
        name = $"job{number}";
        foreach (var project in projects) CopyDirectory(GetDirectory(project, Framework), GetDirectory(project, name));
    }

    /// <summary>The root of the sources.</summary>
    public string Root => sources.Root;

    /// <summary>Returns the path of a detector's assembly.</summary>
    public string GetProgram(Detector detector) => Path.Combine(GetDirectory(detector.Project, name), $"{detector.Project}.dll");

    /// <summary>Plants a defect in place of the previous one.</summary>
    /// <exception cref="FormatException">The defect does not match the sources, or does not compile.</exception>
    public void Plant(Defect defect)
    {
        var library = sources.Compile(defect, Directory.CreateDirectory(Path.Combine(Root, name)).FullName);
        foreach (var project in projects)
        {
            plantedLibrary.IfSome(previous => Replace(project, Path.Combine(GetDirectory(project, Framework), previous)));
            Replace(project, library);
        }

        plantedLibrary = Path.GetFileName(library);
    }

    private static void CopyDirectory(string source, string target)
    {
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories).Select(path => new FileInfo(path)))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, file.FullName));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            file.CopyTo(copy);
        }
    }

    private void Replace(string project, string library)
    {
        var target = Path.Combine(GetDirectory(project, name), Path.GetFileName(library));
        if (!File.Exists(target)) return;

        File.Delete(target);                    // a killed process may still have the old file mapped
        File.Copy(library, target);
    }

    /// <summary>The copies lie beside the build output, because tests find their files from there.</summary>
    private string GetDirectory(string project, string output) => Path.Combine(Root, Detector.GetFolder(project), "bin", "Release", output);
}
