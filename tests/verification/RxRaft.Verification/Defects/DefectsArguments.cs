using System.Linq;
using static RxRaft.Verification.CommandOptions;

namespace RxRaft.Verification;

/// <summary>The command line of the subcommand <c>defects</c>.</summary>
internal static class DefectsArguments
{
    private static readonly string DetectorNames = string.Join(", ", Detector.All.Map(detector => detector.Name));

    private static readonly Cli.Option<string> Only =
        new("--only") { HelpName = "NUMBERS", Description = "Plant only these defects, such as 28,51 or 1-6 (default: all)." };

    private static readonly Cli.Option<Seq<Detector>> With = Create(
        "--with DETECTORS", $"Run only these detectors: {DetectorNames} (all).", ParseDetectors,
        $"some of {DetectorNames}, separated by commas");

    private static readonly Cli.Option<bool> All =
        CreateFlag("--all", "Run all detectors for each defect; by default only until one detects it.");

    private static readonly Cli.Option<string> Results = new("--results")
    {
        HelpName = "FILE",
        Description = "Save each result, and skip all runs with a saved result: an interrupted program can continue. "
            + "A changed defect is run again; changes elsewhere in the sources are not detected.",
    };

    private static readonly Cli.Option<string> Markdown =
        new("--markdown") { HelpName = "FILE", Description = "Write a table of all saved results." };

    private static readonly Cli.Option<int> Jobs =
        CreateNumber("--jobs N", "Plant N defects at the same time (1). More jobs than cores can fail tests that run in real time.", 1, 64);

    private static readonly Cli.Option<bool> ListOnly = CreateFlag("--list", "Only print the titles of the defects.");

    public static Seq<Cli.Option> Options => Seq<Cli.Option>(Only, With, All, Results, Markdown, Jobs, ListOnly);

    /// <param name="defects">All defects.</param>
    /// <returns>The options, or a description of the error.</returns>
    public static Either<string, DefectsOptions> Read(Cli.ParseResult input, Seq<Defect> defects) =>
        from selected in input.Find(Only).Match(text => Select(text, defects), () => defects)
        select new DefectsOptions(
            selected, input.Find(With).IfNone(Detector.All), input.GetValue(All), input.GetValue(ListOnly),
            input.Find(Results), input.Find(Markdown), input.Find(Jobs).IfNone(1));

    private static Option<Seq<Detector>> ParseDetectors(string text)
    {
        var names = text.Split(',').Distinct().ToList();
        var detectors = Detector.All.Filter(detector => names.Contains(detector.Name)).Strict();
        return detectors.Count == names.Count ? Some(detectors) : None;
    }

    private static Either<string, Seq<Defect>> Select(string text, Seq<Defect> defects)
    {
        var maximum = defects.Map(defect => defect.Number).Max();
        var ranges  = toSeq(text.Split(',')).Map(part => ParseRange(part, maximum)).Strict();
        if (ranges.Exists(range => range.IsNone))
            return $"--only is {text}: it must contain numbers from 1 to {maximum}, such as 28,51 or 1-6";

        return defects.Filter(defect => ranges.Somes().Exists(range => defect.Number >= range.First && defect.Number <= range.Last))
            .Strict();
    }

    private static Option<(int First, int Last)> ParseRange(string text, int maximum)
    {
        var ends = text.Split('-', 2);
        return from first in ParseNumber<int>(ends[0])
               from last in ParseNumber<int>(ends[^1])
               where first >= 1 && first <= last && last <= maximum
               select (first, last);
    }
}
