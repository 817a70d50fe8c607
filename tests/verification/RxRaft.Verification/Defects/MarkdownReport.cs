using System.Globalization;
using System.Text;
using static System.FormattableString;

namespace RxRaft.Verification;

/// <summary>Writes the results of all detectors as a Markdown page.</summary>
internal static class MarkdownReport
{
    private const string Introduction =
        """
        # Planted defects

        Each defect in [defects.txt](defects.txt) is one wrong line, in the algorithm or in the running node. They are planted in a copy
        of the sources, one at a time. This page shows which tests and searches detect them. It is written by this program:

        ```sh
        dotnet run -c Release --project tests/verification/RxRaft.Verification -- defects --results results.tsv \
            --markdown tests/verification/RxRaft.Verification/Defects/README.md
        ```

        It begins with the test or seed that this page names, and stops at the first detector that detects a defect.
        With `--all` it runs the others too.


        """;

    private const string Explanation =
        """

        - `–`: the detector does not detect the defect; the reason is below the table. An empty cell: the detector was not run.
        - Times are processor times of all threads, measured on a busy computer: they are approximate. Each includes the start of a
          process (1 to 2 s) or of a test run (5 s).


        """;

    /// <summary>Creates the page from all results.</summary>
    public static string Create(Seq<Defect> defects, ResultFile results)
    {
        var page = new StringBuilder(Introduction.ReplaceLineEndings("\n"));
        foreach (var detector in Detector.All) page.Append(DescribeDetector(detector));
        page.Append(Explanation.ReplaceLineEndings("\n"));
        page.Append(Summarize(defects, results));
        page.Append("\n| | defect | ").AppendJoin(" | ", Detector.All.Map(detector => detector.Name)).Append(" |\n|---|---|");
        page.Insert(page.Length, "---|", Detector.All.Count).Append('\n');
        foreach (var defect in defects)
            page.Append(CultureInfo.InvariantCulture, $"| {defect.Number} | {defect.Title} | ")
                .AppendJoin(" | ", Detector.All.Map(detector => FormatCell(results.Find(defect, detector), detector))).Append(" |\n");
        foreach (var detector in Detector.All) page.Append(ListUndetected(detector, defects, results));
        page.Append(ListFailedTests(defects, results));
        return page.ToString();
    }

    private static string DescribeDetector(Detector detector) => $"- {detector.Name}: " + (
        detector.IsTestProject
            ? $"the tests in `tests/{detector.Project}`. The table shows the class of the first failed test; its name is at the end.\n"
        : detector.Searches.Count == 1
            ? $"`{detector.Searches[0]}`. The table shows a failed seed.\n"
        : "the model checker. The table shows the search, the length of the shortest trace to the violation, and the number of "
            + "explored states. These searches run until one finds a violation:\n"
            + string.Concat(detector.Searches.Map((index, search) => $"  - {Detector.GetLetter(index)}: `{search}`\n")));

    private static string Summarize(Seq<Defect> defects, ResultFile results)
    {
        var tested = defects.Filter(defect => Detector.All.Exists(detector => results.Find(defect, detector).IsSome))
            .Map(defect => (defect.Number, Detectors: FindDetectors(defect, results), RanSeveral: CountRuns(defect) > 1)).Strict();
        var undetected = tested.Filter(each => each.Detectors.IsEmpty).Map(each => Invariant($"{each.Number}"));
        var single     = tested.Filter(each => each.Detectors.Count == 1 && each.RanSeveral)
            .Map(each => Invariant($"{each.Number} ({each.Detectors[0]})"));
        var counts     = Detector.All.Map(detector => CountDetected(detector, defects, results)).Filter(text => text.Length > 0);
        return Invariant($"{tested.Count} of {defects.Count} defects were tested, and {tested.Count - undetected.Count} are detected: ")
            + $"{string.Join(", ", counts)}.\n"
            + (undetected.IsEmpty ? "" : $"Not detected: {string.Join(", ", undetected)}.\n")
            + (single.IsEmpty ? "" : $"Detected by only one of the detectors that were run: {string.Join(", ", single)}.\n");

        int CountRuns(Defect defect) => Detector.All.Count(detector => results.Find(defect, detector).IsSome);
    }

    private static string CountDetected(Detector detector, Seq<Defect> defects, ResultFile results)
    {
        var all = defects.Map(defect => results.Find(defect, detector)).Somes().Strict();
        return all.IsEmpty ? "" : Invariant($"{all.Count(result => result.Finding.IsSome)} of {all.Count} by {detector.Name}");
    }

    /// <summary>Returns the names of the detectors that detect a defect.</summary>
    private static Seq<string> FindDetectors(Defect defect, ResultFile results) => Detector.All
        .Filter(detector => results.Find(defect, detector).Exists(result => result.Finding.IsSome))
        .Map(detector => detector.Name).Strict();

    private static string FormatCell(Option<DetectionResult> result, Detector detector) => result.Match(
        some => some.Finding.Match(
            finding => Invariant($"{(detector.IsTestProject ? finding.Split('.')[0] : finding)}, {some.ProcessorTime.TotalSeconds:F0} s"),
            () => "–"),
        () => "");

    private static string ListUndetected(Detector detector, Seq<Defect> defects, ResultFile results)
    {
        var undetected = defects.Filter(defect => results.Find(defect, detector).Exists(result => result.Finding.IsNone)).Strict();
        return undetected.IsEmpty
            ? ""
            : $"\n## Not detected by {detector.Name}\n\n" + string.Concat(undetected.Map(defect =>
                $"- {defect}: {defect.Explanations.Find(detector.Name).IfNone(GetDefaultExplanation(detector))}.\n"));
    }

    private static string GetDefaultExplanation(Detector detector) => detector.Name switch
    {
        "swarm" or "network" or "system" => "not with these seeds",
        "checker" => "not within these bounds",
        _ => "no test fails",
    };

    private static string ListFailedTests(Seq<Defect> defects, ResultFile results)
    {
        var testProjects = Detector.All.Filter(detector => detector.IsTestProject).Strict();
        var failures = defects
            .Map(defect => (defect.Number, Tests: testProjects
                .Bind(detector => results.Find(defect, detector).Bind(result => result.Finding).ToSeq()).Strict()))
            .Filter(each => !each.Tests.IsEmpty);
        return "\n## First failed tests\n\n"
            + string.Concat(failures.Map(each => Invariant($"- {each.Number}: {string.Join("; ", each.Tests)}\n")));
    }
}
