using System.Collections.Generic;
using System.IO;

namespace RxRaft.Verification;

/// <summary>A copy of the repository with built projects, so that the original can change while defects are planted.</summary>
internal sealed class SourceCopy : IDisposable
{
    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(15);
    private static readonly string[] BuildOptions =
        ["-c", "Release", "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false", "-v:q", "-nologo"];

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("rxraft-defects-");
    private readonly Dictionary<string, Compiler> compilers = [];

    private SourceCopy() { }

    public string Root => root.FullName;

    /// <summary>Copies the repository, and builds the libraries with the defects and the projects of the detectors.</summary>
    /// <exception cref="IOException">The sources do not build.</exception>
    public static SourceCopy Create(string repository, Seq<Defect> defects, Seq<Detector> detectors)
    {
        var copy  = new SourceCopy();
        var files = Programs.Create("git", "ls-files", "--cached", "--others", "--exclude-standard").WithWorkingDirectory(repository);
        try
        {
            foreach (var file in files.RunAsync().GetAwaiter().GetResult().Split('\n')) copy.CopyFile(repository, file);
            foreach (var project in defects.Map(defect => defect.Project).Distinct()) copy.AddCompiler(project);
            foreach (var project in detectors.Map(detector => detector.Project).Distinct()) copy.Build(Detector.GetFolder(project));
            return copy;
        }
        catch (IOException)
        {
            copy.Dispose();
            throw;
        }
    }

    /// <summary>Compiles the library of a defect into a directory, and returns its path. Thread-safe.</summary>
    /// <exception cref="FormatException">The defect does not match the sources, or does not compile.</exception>
    public string Compile(Defect defect, string directory)
    {
        var file = Path.GetFullPath(defect.File, Root);
        var text = defect.ApplyTo(File.ReadAllText(file));
        try
        {
            return compilers[defect.Project].CompileWith(file, text, directory);
        }
        catch (FormatException error)
        {
            throw new FormatException($"{defect} does not compile: {error.Message}", error);
        }
    }

    public void Dispose() => root.Delete(recursive: true);

    private void AddCompiler(string project)
    {
        var folder = Path.GetFullPath(project, Root);
        var objects = Path.Combine(folder, "obj", "Release");
        if (Directory.Exists(objects)) Directory.Delete(objects, recursive: true);      // an earlier library has built this one too
        compilers[project] = Compiler.Parse(folder, Build(project, Compiler.BuildOptions));
    }

    private void CopyFile(string repository, string file)
    {
        var source = Path.Combine(repository, file);
        if (!File.Exists(source)) return;                              // deleted, but not committed yet
        var target = Path.Combine(Root, file);
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        File.Copy(source, target, overwrite: true);                    // git lists a file three times during a merge
    }

    private string Build(string project, params string[] options)
    {
        var result = TimedProcess.RunDotnet(Root, BuildTimeout, ["build", project, .. BuildOptions, .. options]);
        return result.ExitCode == Some(0) ? result.Output : throw new IOException(result.FindError().IfNone($"{project} does not build"));
    }
}
