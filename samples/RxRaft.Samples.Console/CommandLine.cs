using System.Globalization;

namespace RxRaft.Samples;

/// <summary>Parses the command line.</summary>
internal static class CommandLine
{
    private const int MaxRounds = 1_000_000;

    /// <returns>The command, or the first problem in one line.</returns>
    public static Either<string, Command> Parse(Seq<string> args)
    {
        if (args.Exists(arg => arg is "-h" or "--help")) return new Command.Help();
        if (args.IsEmpty || args.Head.StartsWith('-')) return ParseSimulate(args);

        return args.Head switch
        {
            "scenario" => ParseScenario(args.Tail),
            "lab" => ParseLab(args.Tail),
            "node" => ProcessArguments.ParseNode(args.Tail),
            "cluster" => ProcessArguments.ParseCluster(args.Tail),
            "replay" => ReplayProgram.Parse(args.Tail),
            var other => $"unknown command '{other}'",
        };
    }

    private static Either<string, Command> ParseSimulate(Seq<string> args) =>
        from options in Arguments.Read(args, Seq1("--speed"), flags: [])
        from speed in options.Value("--speed", ParseSpeed)
        select (Command)new Command.Simulate(speed);

    private static Either<string, Command> ParseScenario(Seq<string> args) =>
        from options in Arguments.Read(args, Seq("--speed", "--seed"), flags: [])
        from speed in options.Value("--speed", ParseSpeed)
        from seed in options.Value("--seed", ParseSeed)
        from scenario in speed.IsSome && seed.IsSome
            ? Left<string, Command>("--speed and --seed exclude each other: with a seed, the scenario runs in virtual time")
            : Right<string, Command>(seed.Case is ulong value
                ? new Command.SeededScenario(value)
                : new Command.Scenario(speed.IfNone(1)))
        select scenario;

    private static Either<string, Command> ParseLab(Seq<string> args) =>
        from options in Arguments.Read(args, Seq("--rounds", "--seed"), flags: [])
        from rounds in options.Value("--rounds", ParseRounds)
        from seed in options.Value("--seed", ParseSeed)
        select (Command)new Command.Lab(rounds.IfNone(10), seed.IfNone(1));

    private static Either<string, int> ParseRounds(string text) =>
        Arguments.Whole(text, 1, MaxRounds)
            .ToEither($"--rounds must be a whole number from 1 to {MaxRounds}, not '{text}'");

    private static Either<string, ulong> ParseSeed(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seed)
            ? seed
            : $"--seed must be a whole number from 0 to {ulong.MaxValue}, not '{text}'";

    private static Either<string, double> ParseSpeed(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var speed)
        && speed is >= 0.01 and <= 10
            ? speed
            : $"--speed must be a number from 0.01 to 10, not '{text}'";
}
