using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>Plants the selected defects, runs their tests, and prints the results.</summary>
/// <param name="repository">The root of the sources. They are only read.</param>
internal sealed class DefectRun(DefectsOptions options, string repository, ResultFile results)
{
    private static readonly TimeSpan PreparationTimeout = TimeSpan.FromMinutes(30);

    /// <summary>A defect can make its test wait for ever, which counts as a failure.</summary>
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, Compiler> compilers = [];
    private readonly ConcurrentQueue<Defect> undetected = [];
    private string commit = "";

    /// <returns>An <see cref="ExitCode"/>: success if every planted defect is detected.</returns>
    /// <exception cref="FormatException">A defect does not match the sources.</exception>
    /// <exception cref="IOException">The sources do not build, or a test fails without a defect.</exception>
    public int Run()
    {
        // At random, so that runs with a limit do not all leave out the same ones.
        var planted = options.MaxStale.Match(limit => FindStale().Shuffle().Take(limit).ToList(), () => [.. options.Defects]);
        if (planted is not []) Plant([.. planted.OrderBy(defect => defect.Number)]);

        if (FindStale() is [_, ..] stale)
            Console.WriteLine($"Stale results, which 'defects --stale {stale.Count} --record' renews: {FormatNumbers(stale)}");
        if (!undetected.IsEmpty) Console.WriteLine($"Not detected: {FormatNumbers(undetected)}");
        Console.WriteLine($"{planted.Count - undetected.Count} of {planted.Count} planted defects are detected");
        return undetected.IsEmpty ? ExitCode.Success : ExitCode.Failure;
    }

    private static string FormatNumbers(IEnumerable<Defect> defects) => string.Join(',', defects.Select(defect => defect.Number).Order());

    private List<Defect> FindStale() => [.. options.Defects.Filter(defect => results.IsStale(defect, File.ReadAllText(GetPath(defect))))];

    private string GetPath(Defect defect) => Path.GetFullPath(defect.File, repository);

    private void Plant(List<Defect> defects)
    {
        if (options.Record) commit = FindCommit();
        if (!options.SkipBuild) Build();
        foreach (var project in defects.Select(defect => defect.Project).Distinct())
            compilers[project] = Compiler.ForProject(Path.GetFullPath(project, repository));

        var testsByProject = defects.GroupBy(defect => defect.TestProject, defect => defect.Test);
        RunInParallel(testsByProject, tests => RequireSuccess(tests.Key, tests.Distinct(), PreparationTimeout));
        RunInParallel(defects, Plant);
    }

    /// <remarks>As in <c>.ci/nightly</c>, the files with earlier results do not make the commit dirty.</remarks>
    private string FindCommit()
    {
        var changes = RunGit("status", "--porcelain", "--", ":!tests/verification/README.md", ":!*/results.tsv");
        return RunGit("describe", "--always") + (changes is "" ? "" : "-dirty");
    }

    private string RunGit(params string[] arguments) =>
        Programs.Create("git", arguments).WithWorkingDirectory(repository).RunAsync().GetAwaiter().GetResult();

    private void Build()
    {
        var result = TimedProcess.RunDotnet(repository, PreparationTimeout, "build", "RxRaft.sln", "-c", "Release");
        if (result.ExitCode != Some(0)) throw new IOException(result.FindError().IfNone("The solution does not build"));
    }

    /// <remarks>Unlike <c>Parallel.ForEach</c>, this hands out one item at a time, and throws the first exception itself.</remarks>
    private void RunInParallel<T>(IEnumerable<T> items, Action<T> handle) => Parallel
        .ForEachAsync(items, new ParallelOptions { MaxDegreeOfParallelism = options.Jobs }, (item, stop) => new(
            Task.Factory.StartNew(() => handle(item), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default)))
        .GetAwaiter().GetResult();

    private void RequireSuccess(string project, IEnumerable<string> tests, TimeSpan timeout)
    {
        using var workspace = new Workspace(repository, project);
        if (workspace.FindFailure(tests, timeout).Case is TestFailure failure)
            throw new IOException($"{project} fails without a defect: {failure.Description}");
    }

    private void Plant(Defect defect)
    {
        using var workspace = new Workspace(repository, defect.TestProject);
        var content = File.ReadAllText(GetPath(defect));
        var error = compilers[defect.Project].CompileWith(GetPath(defect), defect.ApplyTo(content), workspace.Folder);
        var failure = error.IsSome ? None : workspace.FindFailure([defect.Test], TestTimeout);

        // The test may hang or crash without the defect, too.
        if (failure.Case is TestFailure { IsReported: false }) RequireSuccess(defect.TestProject, [defect.Test], TestTimeout / 2);
        if (failure.IsNone) undetected.Enqueue(defect);
        if (options.Record) results.Set(new(defect.Number, failure.IsSome, commit, defect.ComputeFingerprint(content)));
        var outcome = failure.Match(found => found.Description, () => $"NOT DETECTED: {error.IfNone($"{defect.Test} passes")}");
        Console.WriteLine($"{defect}\n    {outcome}");
    }
}
