using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Verification;

/// <summary>A test project, or a search by this program, that may detect a defect.</summary>
/// <param name="Name">The name in the table and for the option <c>--with</c>.</param>
/// <param name="Project">The directory of the project in <c>tests</c>.</param>
/// <param name="Timeout">The maximum duration of one run.</param>
/// <param name="Searches">
/// The arguments of each search, which run in this order until one detects the defect. Empty for a test project.
/// </param>
internal sealed record Detector(string Name, string Project, TimeSpan Timeout, Seq<string> Searches = default)
{
    private const string Program = "RxRaft.Verification";

    /// <summary>All detectors, the fast ones first.</summary>
    public static readonly Seq<Detector> All = Seq(
        new Detector("core", "RxRaft.Core.Tests", TimeSpan.FromMinutes(10)),
        new Detector("swarm", Program, TimeSpan.FromMinutes(10), Seq1("swarm --first --seeds 1..300")),
        new Detector("simulation", "RxRaft.Testing.Tests", TimeSpan.FromMinutes(20)),
        new Detector("scripts", "RxRaft.Verification.Tests", TimeSpan.FromMinutes(20)),
        new Detector("runtime", "RxRaft.Tests", TimeSpan.FromMinutes(20)),
        new Detector("hosting", "RxRaft.Hosting.Tests", TimeSpan.FromMinutes(20)),
        new Detector("network", Program, TimeSpan.FromMinutes(10), Seq1("network --first --seeds 1..120")),
        new Detector("system", Program, TimeSpan.FromMinutes(20), Seq1("system --first --seeds 1..300")),
        new Detector("checker", Program, TimeSpan.FromMinutes(10), Seq(
            "check --terms 2 --entries 2 --crashes 1 --in-flight 2 --heal 50",
            "check --terms 2 --entries 2 --proposals 0 --in-flight 2 --idle on --pre-votes off",
            "check --terms 3 --timeouts 2 --transfers 1 --in-flight 2 --pre-votes off",
            "check --terms 5 --timeouts 3 --entries 3 --proposals 0 --in-flight 2 --pre-votes off --figure-8 on",
            "check --terms 2 --entries 2 --reads 1 --in-flight 2 --pre-votes off --states 150000",
            "check --terms 2 --entries 3 --timeouts 2 --remove 3 --in-flight 2 --pre-votes off --states 150000",
            "check --terms 2 --entries 2 --proposals 0 --wipes 1 --in-flight 2 --pre-votes off --heal 50",
            "check --terms 1 --entries 2 --proposals 0 --blank on --discoveries 2 --in-flight 2 --heal 20")));

    /// <summary>Returns the folder of a detector's project, from the root of the repository.</summary>
    public static string GetFolder(string project) => project == Program ? $"tests/verification/{project}" : $"tests/{project}";

    /// <summary>Whether the detector runs whole nodes with threads, connections and storage.</summary>
    public bool RunsRuntime => Name is "runtime" or "hosting";

    public bool IsTestProject => Searches.IsEmpty;

    /// <summary>Orders the detectors for a defect: the lower, the likelier this one detects it.</summary>
    public int GetRank(Defect defect) => (Name, defect) switch
    {
        _ when FindLastFailure(defect).IsSome => -1,
        ("scripts" or "network", { IsInNetwork: true }) => 0,
        ("system", { IsInParts: true }) or ("simulation", { IsInSimulator: true }) => 0,
        _ when RunsRuntime == defect.IsInRuntime => 1,
        _ => 2,
    };

    /// <summary>Returns the letter of a search, for detectors with several searches.</summary>
    public static char GetLetter(int searchIndex) => (char)('a' + searchIndex);

    /// <summary>Runs the tests, the slow ones too, or the searches, until the first failure.</summary>
    /// <param name="defect">The defect that is planted in the workspace, if any.</param>
    public DetectionResult Run(Workspace workspace, Option<Defect> defect)
    {
        var program = workspace.GetProgram(this);
        var runs = IsTestProject
            ? GetTestFilters(workspace.Root, defect).Map(filter => GetTestArguments(program, filter))
            : GetSearches(defect).Map(arguments => program.Cons(toSeq(arguments.Split(' '))));
        var processorTime = TimeSpan.Zero;
        foreach (var (index, arguments) in runs.Index())
        {
            var result = ToResult(TimedProcess.RunDotnet(workspace.Root, Timeout, arguments));
            processorTime += result.ProcessorTime;
            if (result.Finding.Case is string finding)
                return new(Searches.Count <= 1 ? finding : $"{GetLetter(index)}: {finding}", processorTime);
        }

        return new(None, processorTime);
    }

    /// <remarks>A defect in the runtime can make a thread spin forever. The test in which that happens is ended early.</remarks>
    private Seq<string> GetTestArguments(string program, string filter) =>
        Seq("test", program, "--filter", filter)
        + (RunsRuntime ? Seq("--blame-hang-timeout", "2m") : Seq<string>())
        + Seq("--", "xUnit.StopOnFail=true");

    /// <summary>
    /// Divides all tests into runs, so that those that probably fail come first. These are the test that detected the defect last time,
    /// and those that are named after its file. Then come those in the same top folder, and then the others.
    /// </summary>
    private Seq<string> GetTestFilters(string root, Option<Defect> defect)
    {
        const string Test = "FullyQualifiedName";
        if (defect.Case is not Defect planted) return Seq1($"{Test}~.");

        var tests   = Path.Combine(root, "tests", Project);
        var named   = FindTestClasses(tests, Path.GetFileNameWithoutExtension(planted.File));
        var folder  = Name == "scripts" && planted.IsInNetwork ? "Network" : planted.File.Split('/')[2];
        var related = FindTestClasses(Path.Combine(tests, folder), prefix: "").Except(named).ToList();
        return Seq(
                FindLastFailure(planted).Match(test => $"{Test}~.{test}", ""),
                string.Join('|', named.Select(name => $"{Test}~.{name}.")),
                string.Join('|', related.Select(name => $"{Test}~.{name}.")),
                string.Join('&', named.Concat(related).Select(name => $"{Test}!~.{name}.").Append($"{Test}~.")))
            .Filter(filter => filter.Length > 0);
    }

    /// <summary>Puts the seed that detected the defect last time before the whole range.</summary>
    private Seq<string> GetSearches(Option<Defect> defect) =>
        defect.Bind(FindLastFailure).Map(seed => Regex.Replace(Searches[0], @"\d+\.\.\d+", $"{seed}..{seed}")).ToSeq() + Searches;

    private Option<string> FindLastFailure(Defect defect) =>
        defect.LastDetection.Filter(last => last.Detector == Name).Map(last => last.TestOrSeed);

    private static string[] FindTestClasses(string folder, string prefix) => !Directory.Exists(folder)
        ? []
        : [.. Directory.GetFiles(folder, $"{prefix}*Tests.cs", SearchOption.AllDirectories).Select(file => Path.GetFileName(file)[..^3])];

    /// <summary>Tests that exceed the timeout have detected the defect. A search that exceeds it has found nothing.</summary>
    private DetectionResult ToResult(ProcessResult process) => new(
        process.ExitCode.Match(
            code => code == 0 ? Option<string>.None : FindFirstFailure(process.Output),
            () => IsTestProject ? "timeout" : Option<string>.None),
        process.ProcessorTime);

    /// <summary>Returns the first failed test, or the violated property with the seed or the number of states.</summary>
    private string FindFirstFailure(string output)
    {
        // This is the line of xunit. That of the test platform can be missing, because a stop after a failure can crash the test host.
        var test = Regex.Match(output, @"^\[xUnit\.net [^\]]*\]\s+(?:[\w.]+\.)?(\w+\.\w+).*\[FAIL\]", RegexOptions.Multiline);
        if (test.Success) return test.Groups[1].Value;

        var hang = Regex.Match(output, @"inactivity time[\s\S]*when the crash occurred:\s+(?:[\w.]+\.)?(\w+\.\w+)");
        if (hang.Success) return $"{hang.Groups[1]} hangs";

        var seed = Regex.Match(output, @"^FAILED (seed \d+), ([^:\n]+)", RegexOptions.Multiline);
        if (seed.Success) return $"{seed.Groups[1]}: {seed.Groups[2]}";

        var violation = Regex.Match(output, @"^([\d,]+ states) to depth .*?: (.+?) violated after (\d+ steps)", RegexOptions.Multiline);
        if (violation.Success) return $"{violation.Groups[3]}, {violation.Groups[1]}: {violation.Groups[2]}";

        var lines = toSeq(output.Split('\n')).Map(line => line.Trim()).Filter(line => line.Length > 0).Strict();
        return lines.Find(line => Regex.IsMatch(line, "Unhandled|Aborted|error", RegexOptions.IgnoreCase))
            .IfNone(() => lines.LastOrNone().IfNone($"{Name} fails")).Replace('\t', ' ');
    }
}

/// <summary>The result of a detector for one defect.</summary>
/// <param name="Finding">How the defect was detected, in short. None if it was not detected.</param>
/// <param name="ProcessorTime">See <see cref="ProcessResult"/>.</param>
internal sealed record DetectionResult(Option<string> Finding, TimeSpan ProcessorTime);
