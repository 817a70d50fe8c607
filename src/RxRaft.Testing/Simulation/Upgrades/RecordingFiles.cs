using System.IO;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>The recordings of one state machine in a directory.</summary>
internal sealed class RecordingFiles(string directory, string machineName)
{
    private const string RequestVariable = "RXRAFT_RECORD";

    private static readonly string[] ProjectExtensions = [".csproj", ".fsproj", ".vbproj", ".sln", ".slnx"];

    private readonly string folder = Path.GetFullPath(directory, FindProjectFolder());

    public string GetName(int level) => TextFormat.Invariant($"{machineName}.level-{level}");

    public string GetPath(int level) => Path.Combine(folder, $"{GetName(level)}.json");

    public bool Exists(int level) => File.Exists(GetPath(level));

    /// <summary>Returns whether the next level has a recording, so that this level is probably released.</summary>
    public bool HasSuccessor(int level) => Exists(level + 1);

    /// <summary>Returns the command line that writes the recording of a level.</summary>
    public string GetRequest(int level) => $"dotnet test -e {RequestVariable}={GetName(level)}";

    /// <remarks>A request names each file, so that recording a new level cannot overwrite any other recording.</remarks>
    public bool IsRequested(int level) => GetRequestedNames().Contains(GetName(level));

    /// <exception cref="PropertyViolationException">The file is not a recording.</exception>
    public LevelRecording Read(int level)
    {
        var text = File.ReadAllText(GetPath(level));
        return Violations.Require(
            () => LevelRecording.Parse(text, GetPath(level)), $"{GetPath(level)} is not a recording: restore it from version control");
    }

    public void Write(int level, LevelRecording recording)
    {
        Directory.CreateDirectory(folder);
        File.WriteAllText(GetPath(level), recording.Format());
    }

    private static string[] GetRequestedNames() =>
        (Environment.GetEnvironmentVariable(RequestVariable) ?? "").Split(',', StringSplitOptions.TrimEntries);

    /// <remarks>Tests run in their output folder. The path of a source file would not help, because builds in CI replace it.</remarks>
    private static string FindProjectFolder()
    {
        for (var parent = new DirectoryInfo(AppContext.BaseDirectory); parent is not null; parent = parent.Parent)
            if (parent.EnumerateFiles("*", new EnumerationOptions()).Any(file => ProjectExtensions.Contains(file.Extension)))
                return parent.FullName;

        return AppContext.BaseDirectory;
    }
}
