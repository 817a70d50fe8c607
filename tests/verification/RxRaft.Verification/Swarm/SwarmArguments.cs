using System.Globalization;
using static RxRaft.Verification.CommandOptions;

namespace RxRaft.Verification;

/// <summary>The options of the subcommand <c>swarm</c>.</summary>
internal static class SwarmArguments
{
    private static readonly Cli.Option<SeedRange> Seeds = Create(
        "--seeds A..B", "Seeds to run, both inclusive (default 1..1000).", SeedRange.Parse,
        "a range such as 1..10000, the first seed not above the last");

    private static readonly Cli.Option<TimeSpan> Minutes =
        Create("--minutes M", "Start no new run after M minutes.", ParseMinutes, "a number above 0");

    private static readonly Cli.Option<bool> First = CreateFlag("--first", "Stop at the first failure.");

    private static readonly Cli.Option<(int, int)> Part = Create(
        "--part I/N", "Run only part I of N of the seeds; I starts at 0. For several computers.", ParsePart,
        "a part such as 0/4, its number from 0 and below the number of parts");

    private static readonly Cli.Option<int> Workers =
        CreateNumber("--workers W", "Number of runs at the same time (one for each core).", 1, 1_024);

    private static readonly Cli.Option<ulong> Seed =
        CreateNumber<ulong>("--seed N", "Run a single seed; the result is the same in every process.");

    private static readonly Cli.Option<bool> ShowTranscript =
        CreateFlag("--transcript", "With --seed: print every message, and every reason of every node.");

    private static readonly Cli.Option<bool> Shrink =
        CreateFlag("--shrink", "With --seed: leave out the faults that a failure does not need, and print the others.");

    private static readonly Cli.Option<bool> CrashPoints =
        CreateFlag("--crash-points", "No random faults: for each seed, crash a node at each point of a small run, one point in each run.");

    private static readonly Cli.Option<CrashPoint> Point = Create(
        "--point E",
        "With --crash-points and --seed: crash only before effect E; or E:lost, during the write E, which is lost; or E:made, after the "
        + "write E, before it is reported.",
        ParseCrashPoint, "a crash point such as 17, 17:lost or 17:made, from 1");

    public static Seq<Cli.Option> Options =>
        Seq<Cli.Option>(Seeds, Minutes, First, Part, Workers, Seed, ShowTranscript, Shrink, CrashPoints, Point);

    /// <returns>The options, or one line that says which of them do not fit together.</returns>
    public static Either<string, SwarmOptions> Read(Cli.ParseResult input)
    {
        var defaults = new SwarmOptions();
        var options = new SwarmOptions
        {
            Seeds = input.Find(Seeds).IfNone(defaults.Seeds),
            Part = input.Find(Part).IfNone(defaults.Part),
            TimeLimit = input.Find(Minutes).IfNone(defaults.TimeLimit),
            StopAtFirstFailure = input.GetValue(First),
            Workers = input.Find(Workers).IfNone(defaults.Workers),
            Seed = input.Find(Seed),
            ShowTranscript = input.GetValue(ShowTranscript),
            Shrink = input.GetValue(Shrink),
            CrashPoints = input.GetValue(CrashPoints),
            CrashPoint = input.Find(Point),
        };
        return FindConflict(options, input).Match(conflict => conflict, () => Right<string, SwarmOptions>(options));
    }

    private static Option<string> FindConflict(SwarmOptions options, Cli.ParseResult input) =>
        options.Seed.IsSome && (input.Find(Seeds).IsSome || input.Find(Part).IsSome)
            ? "--seed runs a single seed: it cannot be combined with --seeds or --part"
        : options.ShowTranscript && options.Seed.IsNone ? "--transcript needs --seed"
        : options.Shrink && options.Seed.IsNone ? "--shrink needs --seed"
        : options.Shrink && options.CrashPoints ? "--shrink cannot be combined with --crash-points"
        : options.CrashPoint.IsSome && (options.Seed.IsNone || !options.CrashPoints) ? "--point needs --crash-points and --seed"
        : options.ShowTranscript && options.CrashPoints && options.CrashPoint.IsNone ? "--transcript with --crash-points needs --point"
        : None;

    private static Option<TimeSpan> ParseMinutes(string value) =>
        double.TryParse(value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var minutes)
        && minutes is > 0 and < 1_000_000
            ? TimeSpan.FromMinutes(minutes)
            : None;

    private static Option<(int, int)> ParsePart(string value) =>
        value.Split('/') is [var first, var second]
        && ParseNumber<int>(first).Case is int number && ParseNumber<int>(second).Case is int count && number < count
            ? (number, count)
            : None;

    private static Option<CrashPoint> ParseCrashPoint(string value) => value.Split(':') switch
    {
        [var effect] => CreateCrashPoint(effect, CrashMoment.BeforeEffect),
        [var effect, "lost"] => CreateCrashPoint(effect, CrashMoment.WriteLost),
        [var effect, "made"] => CreateCrashPoint(effect, CrashMoment.WriteCompleted),
        _ => None,
    };

    private static Option<CrashPoint> CreateCrashPoint(string effect, CrashMoment moment) =>
        ParseNumber<int>(effect).Filter(number => number > 0).Map(number => new CrashPoint(number, moment));
}
