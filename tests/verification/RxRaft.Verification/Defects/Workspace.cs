using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Verification;

/// <summary>A temporary copy of a built test project, in which a library can be replaced.</summary>
/// <remarks>Nothing else is compiled again: no defect changes what other projects compile against.</remarks>
internal sealed class Workspace : IDisposable
{
    private readonly string project;

    public Workspace(string repository, string project)
    {
        this.project = project;

        // Beside the build output, because tests find their files from there.
        var outputs = Path.Combine(repository, "tests", project, "bin", "Release");
        Folder = Path.Combine(outputs, $"defect-{Guid.NewGuid():N}");
        CopyDirectory(Path.Combine(outputs, "net11.0"), Folder);
    }

    public string Folder { get; }

    /// <summary>Runs the tests whose names contain one of these texts, until the first one fails.</summary>
    /// <returns>None if all have passed.</returns>
    public Option<TestFailure> FindFailure(IEnumerable<string> tests, TimeSpan timeout)
    {
        var filter = string.Join('|', tests.Select(test => $"FullyQualifiedName~{test}"));
        var run = TimedProcess.RunDotnet(Folder, timeout, $"{project}.dll", "-noColor", "-stopOnFail", "-filterVSTest", filter);
        if (run.ExitCode == Some(0))
            return Regex.IsMatch(run.Output, "Total: [1-9]") ? None : throw new IOException($"{project} has no test with {filter}");

        var failed = Regex.Match(run.Output, @"^ +(?:[\w.]+[.+])?(\w+\.\w+).*\[FAIL\]", RegexOptions.Multiline);
        if (failed.Success) return new TestFailure(failed.Groups[1].Value, IsReported: true);

        var ending = run.ExitCode.IsNone ? "the test does not end" : $"the test process has crashed: {run.Output}";
        return new TestFailure(ending, IsReported: false);
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    private static void CopyDirectory(string source, string target)
    {
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }
}

/// <param name="Description">The name of the test that has failed, or how the run has ended.</param>
/// <param name="IsReported">Whether xunit has reported it. If not, the run has crashed or exceeded its time.</param>
internal sealed record TestFailure(string Description, bool IsReported);
