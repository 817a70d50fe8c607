using System.IO;
using System.Linq;
using System.Text.Json.Nodes;

namespace RxRaft.Verification;

/// <summary>Compiles a library again with the arguments of its first build. MSBuild would take several times as long.</summary>
/// <param name="Folder">The folder of the project.</param>
/// <param name="Program">The assembly of the C# compiler.</param>
/// <param name="Arguments">The source files and the options, without those for output files.</param>
internal sealed record Compiler(string Folder, string Program, Seq<string> Arguments)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    /// <summary>The options of <c>dotnet build</c> that make it print what <see cref="Parse"/> needs, if it compiles the project.</summary>
    public static readonly string[] BuildOptions =
        ["-t:Build", "-p:ProvideCommandLineArgs=true", "-getItem:CscCommandLineArgs", "-getProperty:RoslynTargetsPath"];

    /// <param name="folder">The folder of the project.</param>
    /// <param name="buildOutput">The output of a build with <see cref="BuildOptions"/>.</param>
    /// <exception cref="IOException">The build has not called the compiler.</exception>
    public static Compiler Parse(string folder, string buildOutput)
    {
        var build = JsonNode.Parse(buildOutput[buildOutput.IndexOf("{\n", StringComparison.Ordinal)..])!;
        var arguments = toSeq(build["Items"]!["CscCommandLineArgs"]!.AsArray().Select(item => $"{item!["Identity"]}"))
            .Filter(argument => argument.Split(':')[0] is not ("/out" or "/refout" or "/doc" or "/noconfig")).Strict();
        if (arguments.IsEmpty) throw new IOException($"The build of {folder} has not reported the arguments of the compiler");

        return new(folder, Path.Combine($"{build["Properties"]!["RoslynTargetsPath"]}", "bincore", "csc.dll"), arguments);
    }

    /// <summary>Compiles the library with another text for one of its files. The sources stay as they are.</summary>
    /// <param name="file">The full path of the file.</param>
    /// <param name="directory">Gets the library, and temporary files.</param>
    /// <returns>The path of the library.</returns>
    /// <exception cref="FormatException">The text does not compile.</exception>
    public string CompileWith(string file, string text, string directory)
    {
        var replacement  = Path.Combine(directory, Path.GetFileName(file));
        var library      = Path.Combine(directory, $"{Path.GetFileName(Folder)}.dll");
        var responseFile = Path.Combine(directory, "compiler.rsp");
        var others       = Arguments.Filter(argument => Path.GetFullPath(argument, Folder) != file);
        File.WriteAllText(replacement, text);
        File.WriteAllLines(responseFile, [.. others, $"\"{replacement}\"", $"/out:\"{library}\""]);

        // With /shared, the compiler's server does the work. Its code is already optimized, and it has the references in memory.
        var result = TimedProcess.RunDotnet(Folder, Timeout, Program, "/shared", "/noconfig", $"@{responseFile}");
        return result.ExitCode == Some(0) ? library : throw new FormatException(result.FindError().IfNone("the compiler fails"));
    }
}
