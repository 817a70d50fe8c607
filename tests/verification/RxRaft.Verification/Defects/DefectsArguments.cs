using static RxRaft.Verification.CommandOptions;

namespace RxRaft.Verification;

/// <summary>The options of the subcommand <c>defects</c>. <see cref="DefectsArguments"/> describes them.</summary>
internal sealed record DefectsOptions(Seq<Defect> Defects, Option<int> MaxStale, bool Record, bool SkipBuild, int Jobs);

/// <summary>The command line of the subcommand <c>defects</c>.</summary>
internal static class DefectsArguments
{
    private static readonly Cli.Option<string> Only =
        new("--only") { HelpName = "NUMBERS", Description = "Plant only these defects, such as 28,51 or 1-6 (default: all)." };

    private static readonly Cli.Option<int> Stale =
        CreateNumber<int>("--stale N", "Plant only defects whose file or entry has changed since their result, and at most N.");

    private static readonly Cli.Option<bool> Record = CreateFlag("--record", "Write each result into Defects/results.tsv.");

    private static readonly Cli.Option<bool> NoBuild = CreateFlag("--no-build", "Use the existing build of the configuration Release.");

    private static readonly Cli.Option<int> Jobs =
        CreateNumber("--jobs N", "Plant N defects at the same time (1). More jobs than cores can fail tests that run in real time.", 1, 64);

    public static Seq<Cli.Option> Options => Seq<Cli.Option>(Only, Stale, Record, NoBuild, Jobs);

    /// <param name="defects">All defects.</param>
    /// <returns>The options, or a description of the error.</returns>
    public static Either<string, DefectsOptions> Read(Cli.ParseResult input, Seq<Defect> defects) =>
        from selected in input.Find(Only).Match(text => Select(text, defects), () => defects)
        select new DefectsOptions(selected, input.Find(Stale), input.GetValue(Record), input.GetValue(NoBuild), input.Find(Jobs).IfNone(1));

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
