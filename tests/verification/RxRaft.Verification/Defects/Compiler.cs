using System.IO;
using System.Linq;
using System.Text.Json.Nodes;

namespace RxRaft.Verification;

/// <summary>Compiles a library again with the arguments of its build. MSBuild would take several times as long.</summary>
/// <param name="Folder">The folder of the project.</param>
/// <param name="Program">The assembly of the C# compiler.</param>
/// <param name="Arguments">The source files and the options, without those for output files.</param>
internal sealed record Compiler(string Folder, string Program, Seq<string> Arguments)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    /// <summary>Asks MSBuild how it has compiled a library for the configuration Release.</summary>
    /// <exception cref="IOException">The project has not been built.</exception>
    public static Compiler ForProject(string folder)
    {
        // The file that does not exist keeps MSBuild from skipping the target as up to date. Editors do the same.
        var result = TimedProcess.RunDotnet(
            folder, Timeout, "msbuild", "-t:Compile", "-p:Configuration=Release", "-p:BuildProjectReferences=false",
            "-p:SkipCompilerExecution=true", "-p:ProvideCommandLineArgs=true", "-p:NonExistentFile=absent/file",
            "-getItem:CscCommandLineArgs", "-getProperty:RoslynTargetsPath");
        if (result.ExitCode != Some(0)) throw new IOException(result.FindError().IfNone($"{folder} does not build"));

        var build = JsonNode.Parse(result.Output[result.Output.IndexOf("{\n", StringComparison.Ordinal)..])!;
        var arguments = toSeq(build["Items"]!["CscCommandLineArgs"]!.AsArray().Select(item => $"{item!["Identity"]}"))
            .Filter(argument => argument.Split(':')[0] is not ("/out" or "/refout" or "/doc" or "/noconfig" or "/embed")).Strict();
        if (arguments.IsEmpty) throw new IOException($"The build of {folder} has not reported the arguments of the compiler");

        return new(folder, Path.Combine($"{build["Properties"]!["RoslynTargetsPath"]}", "bincore", "csc.dll"), arguments);
    }

    /// <summary>Compiles the library with another text for one of its files. The sources stay as they are.</summary>
    /// <param name="file">The full path of the file.</param>
    /// <param name="directory">Gets the library, and temporary files.</param>
    /// <returns>The first error, if the text does not compile.</returns>
    public Option<string> CompileWith(string file, string text, string directory)
    {
        var replacement  = Path.Combine(directory, Path.GetFileName(file));
        var library      = Path.Combine(directory, $"{Path.GetFileName(Folder)}.dll");
        var responseFile = Path.Combine(directory, "compiler.rsp");
        var others       = Arguments.Filter(argument => Path.GetFullPath(argument, Folder) != file);
        File.WriteAllText(replacement, text);
        File.WriteAllLines(
            responseFile, [.. others, "/skipanalyzers+", "/warnaserror-", "/warn:0", $"\"{replacement}\"", $"/out:\"{library}\""]);

        // With /shared, the compiler's server does the work. Its code is already optimized, and it has the references in memory.
        var result = TimedProcess.RunDotnet(Folder, Timeout, Program, "/shared", "/noconfig", $"@{responseFile}");
        return result.ExitCode == Some(0) ? None : result.FindError().IfNone("the compiler fails");
    }
}
