using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using CliWrap;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Measures what each optimization gains, by leaving it out. Run it in the root of the repository.</summary>
/// <remarks>
/// The switches are patched into a copy of the sources, as optimizations.txt says. The library itself has none. They are flipped between
/// the samples of one cluster, because two processes of the same build can differ by more than an optimization gains.
/// </remarks>
internal static class Ablation
{
    private static readonly Cli.Option<string> OnlyOption = CreateText("--only", "Only these optimizations, by number: 2,5.");
    private static readonly Cli.Option<string> WorkloadsOption =
        CreateText("--workloads", "Instead of those in optimizations.txt: \"read 1, bank 64\".");
    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Pairs of samples for each row (81).");
    private static readonly Cli.Option<double?> SecsOption = CreateNumber<double>("--secs", "Seconds for each sample (0.08).");
    private static readonly Cli.Option<bool> BuildOnlyOption = CreateFlag("--build-only", "Only check that all variants compile.");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("ablation", "Leaves out one optimization at a time: see optimizations.txt.")
        {
            OnlyOption, WorkloadsOption, RepsOption, SecsOption, BuildOnlyOption,
        }.RunsAsync(RunAsync);

    /// <summary>The command of the patched program.</summary>
    public static Cli.Command CreateTurnCommand()
    {
        var command = new Cli.Command("ablation-turn") { OnlyOption, WorkloadsOption, RepsOption, SecsOption };
        command.Hidden = true;
        return command.RunsAsync(input => RunTurnAsync(
            ReadOptimizations(input), input.GetValue(RepsOption) ?? 81,
            sampleDuration: TimeSpan.FromSeconds(input.GetValue(SecsOption) ?? 0.08)));
    }

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var optimizations = ReadOptimizations(input);
        var copy = Directory.CreateTempSubdirectory("rxraft-ablation-");
        try
        {
            var program = await BuildAsync(copy.FullName, optimizations);
            if (input.GetValue(BuildOnlyOption)) return;

            Console.WriteLine("| | optimization | workload | with / without | quartiles |\n|---|---|---|---|---|");
            var options = input.Tokens.Skip(1).Select(token => token.Value).ToList();
            await PrintAsync(Programs.Dotnet([program, "ablation-turn", .. options]));
        }
        finally
        {
            copy.Delete(recursive: true);
        }

        static async Task PrintAsync(Command turn) =>
            await (turn.WithValidation(CommandResultValidation.ZeroExitCode) | (Console.WriteLine, Console.Error.WriteLine)).ExecuteAsync();
    }

    private static List<Optimization> ReadOptimizations(Cli.ParseResult input)
    {
        var blocks = File.ReadAllText("tests/benchmarks/RxRaft.Benchmarks/optimizations.txt").Trim().Split("\n\n")[1..];
        var all = blocks.Select(Parse).ToList();
        return input.GetValue(OnlyOption) is { } only ? [.. only.Split(',', StringSplitOptions.TrimEntries).Distinct().Select(Find)] : all;

        Optimization Parse(string block, int index)
        {
            var lines = block.Split('\n', StringSplitOptions.TrimEntries);
            var workloads = (input.GetValue(WorkloadsOption) ?? lines[1]).Split(',', StringSplitOptions.TrimEntries);
            return new(index + 1, Title: lines[0], [.. workloads.Select(AblationWorkload.Parse)], Edits: [.. lines[2..].Chunk(3)]);
        }

        Optimization Find(string number) => all.Find(optimization => $"{optimization.Number}" == number)
            ?? throw new UsageException($"--only takes numbers from 1 to {all.Count}, not '{number}'");
    }

    /// <returns>The path of the benchmark program with all switches.</returns>
    private static async Task<string> BuildAsync(string copy, List<Optimization> optimizations)
    {
        var files = await Programs.Create("git", "ls-files", "-co", "--exclude-standard").RunAsync();
        foreach (var file in files.Split('\n').Where(File.Exists))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(copy, file))!);
            File.Copy(file, Path.Combine(copy, file));
        }

        File.WriteAllText(Path.Combine(copy, "src/RxRaft.Core/Omitted.cs"), "public static class Omitted { public static int Number; }");
        foreach (var (number, _, _, edits) in optimizations)
            foreach (var edit in edits)
            {
                var (path, text, replacement) = (Path.Combine(copy, edit[0]), edit[1], edit[2]);
                if (File.ReadAllText(path).Split(text) is not [var before, var after])
                    throw new InvalidOperationException($"{edit[0]} must contain '{text}' exactly once: update optimizations.txt");
                File.WriteAllText(path, before + replacement.Replace("OMIT", $"(Omitted.Number == {number})").Replace("$0", text) + after);
            }

        var project = Path.Combine(copy, "tests/benchmarks/RxRaft.Benchmarks");
        await Programs.Dotnet("build", project, "-c", "Release", "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false").RunAsync();
        return Path.Combine(project, "bin/Release/net11.0/RxRaft.Benchmarks.dll");
    }

    private static async Task RunTurnAsync(List<Optimization> optimizations, int pairs, TimeSpan sampleDuration)
    {
        var warmUp = ServiceComparison.ProcessWarmUp;
        foreach (var (number, title, workloads, _) in optimizations)
            foreach (var workload in workloads)
            {
                var gains = await workload.RunAsync(async measure =>
                {
                    await MeasurePairsAsync(() => measure(sampleDuration), number, pairs: (int)(warmUp / sampleDuration / 2));
                    return await MeasurePairsAsync(() => measure(sampleDuration), number, pairs);
                });
                warmUp = ServiceComparison.RowWarmUp;
                Console.WriteLine(
                    $"| {number} | {title} | {workload} | {gains[pairs / 2]:F2} | {gains[pairs / 4]:F2} to {gains[pairs * 3 / 4]:F2} |");
            }
    }

    /// <returns>For each pair, the throughput with the optimization as a multiple of that without it. Sorted.</returns>
    private static async Task<List<double>> MeasurePairsAsync(Func<Task<double>> measure, int number, int pairs)
    {
        var omitted = typeof(Raft).Assembly.GetType("Omitted", throwOnError: true)!.GetField("Number")!;
        var gains = new List<double>();
        for (var pair = 0; pair < pairs; pair++)
        {
            var omitsFirst = pair % 2 == 0;
            var first = await MeasureAsync(omitsFirst);
            var second = await MeasureAsync(!omitsFirst);
            gains.Add(omitsFirst ? second / first : first / second);
        }

        return [.. gains.Order()];

        Task<double> MeasureAsync(bool omits)
        {
            omitted.SetValue(null, omits ? number : 0);
            return measure();
        }
    }

    /// <param name="Edits">Each has a file, a text in it, and its replacement.</param>
    private sealed record Optimization(int Number, string Title, AblationWorkload[] Workloads, string[][] Edits);
}
