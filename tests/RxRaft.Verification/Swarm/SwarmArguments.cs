using System.Globalization;
using System.Linq;

namespace RxRaft.Verification;

/// <summary>Parses the arguments of the swarm.</summary>
internal static class SwarmArguments
{
    public const string HelpText =
        """
        Simulates whole clusters in virtual time, each with random faults, and reports violated properties.

          dotnet run -c Release --project tests/RxRaft.Verification -- swarm --seeds 1..10000 --minutes 10

          --seeds A..B      seeds to run, both inclusive (default 1..1000)
          --minutes M       start no new run after M minutes
          --first           stop at the first failure
          --part I/N        run only part I of N of the seeds; I starts at 0. For several computers
          --workers W       number of runs at the same time (one for each core)
          --seed N          run a single seed; the result is the same in every process
          --transcript      with --seed: print every message, and every reason of every node
          --shrink          with --seed: reduce a failure to a minimal schedule; print its transcript and diagram
          --crash-points    no random faults: for each seed, crash a node at each point of a small run, one point in each run
          --point E         with --crash-points and --seed: crash only before effect E; or E:lost, during the write E, which is
                            lost; or E:made, after the write E, before it is reported
          --help            show this text

        The first 10 failed runs with random faults are written to artifacts/swarm, as files that the playground opens.
        Ctrl+C stops the swarm and prints the summary. Exit codes: 0 no failure, 1 a failure, 2 invalid arguments.
        """;

    /// <returns>The options, or a description of the first error in one line.</returns>
    public static Either<string, SwarmOptions> Parse(params string[] args)
    {
        var options = new SwarmOptions();
        for (var i = 0; i < args.Length; i++)
        {
            var name   = args[i];
            var value  = i + 1 < args.Length ? args[i + 1] : "";
            var result = SetFlag(options, name);
            if (result.IsNone)
            {
                if (!HasValue(name)) return $"unknown option '{name}': see --help";
                if (value.Length == 0 || value.StartsWith("--", StringComparison.Ordinal)) return $"{name} needs a value";

                result = SetValue(options, name, value);
                i++;
            }

            if (result.Case is not SwarmOptions changed) return $"{name} is {value}: it must be {DescribeValidValues(name)}";
            options = changed;
        }

        return FindConflict(options, args).Match(conflict => conflict, () => Right<string, SwarmOptions>(options));
    }

    private static Option<SwarmOptions> SetFlag(SwarmOptions options, string name) => name switch
    {
        "--help" or "-h" => options with { ShowHelp = true },
        "--transcript" => options with { ShowTranscript = true },
        "--shrink" => options with { Shrink = true },
        "--first" => options with { StopAtFirstFailure = true },
        "--crash-points" => options with { CrashPoints = true },
        _ => None,
    };

    private static bool HasValue(string name) =>
        name is "--seeds" or "--minutes" or "--part" or "--workers" or "--seed" or "--point";

    private static Option<SwarmOptions> SetValue(SwarmOptions options, string name, string value) => name switch
    {
        "--seeds" => SeedRange.Parse(value).Map(seeds => options with { Seeds = seeds }),
        "--minutes" => ParseMinutes(value).Map(limit => options with { TimeLimit = limit }),
        "--part" => ParsePart(value).Map(part => options with { Part = part }),
        "--workers" => ParseNumber(value).Filter(count => count is > 0 and <= 1_024).Map(count => options with { Workers = count }),
        "--point" => ParseCrashPoint(value).Map(point => options with { CrashPoint = point }),
        _ => ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var seed) ? options with { Seed = seed } : None,
    };

    private static string DescribeValidValues(string name) => name switch
    {
        "--seeds" => "a range such as 1..10000, the first seed not above the last",
        "--minutes" => "a number above 0",
        "--part" => "a part such as 0/4, its number from 0 and below the number of parts",
        "--point" => "a crash point such as 17, 17:lost or 17:made, from 1",
        "--workers" => "a whole number from 1 to 1024",
        _ => "a whole number of at least 0",
    };

    private static Option<string> FindConflict(SwarmOptions options, string[] args) =>
        options.Seed.IsSome && args.Any(name => name is "--seeds" or "--part")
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
        && ParseNumber(first).Case is int number && ParseNumber(second).Case is int count && number < count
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
        ParseNumber(effect).Filter(number => number > 0).Map(number => new CrashPoint(number, moment));

    private static Option<int> ParseNumber(string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : None;
}
