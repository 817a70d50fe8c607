using System.Collections.Generic;
using System.IO;
using System.Linq;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Measures what each optimization gains, by leaving it out. Run it in the root of the repository.</summary>
/// <remarks>The switches are patched into a copy of the sources, as optimizations.txt says. The library itself has none.</remarks>
internal static class Ablation
{
    private const int GroupSize = 5;
    private const int SamplesPerRound = 3;
    private static readonly int[] Callers = [1, 64, 1_024];

    private static readonly Cli.Option<string> OnlyOption = CreateText("--only", "Only these optimizations, by number: 2,5.");
    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Rounds with new processes (3).");
    private static readonly Cli.Option<bool> BuildOnlyOption = CreateFlag("--build-only", "Only check that all variants compile.");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("ablation", "Leaves out one optimization at a time: see optimizations.txt.")
        {
            OnlyOption, RepsOption, BuildOnlyOption,
        }.Runs(Run);

    private static void Run(Cli.ParseResult input)
    {
        var blocks = File.ReadAllText("tests/RxRaft.Benchmarks/optimizations.txt").Trim().Split("\n\n").Skip(1)
            .Select((block, i) => (Number: $"{i + 1}", Lines: block.Split('\n', StringSplitOptions.TrimEntries)))
            .Where(block => input.GetValue(OnlyOption)?.Split(',').Contains(block.Number) ?? true).ToList();
        var rounds = input.GetValue(RepsOption) ?? 3;
        var copy = Directory.CreateTempSubdirectory("rxraft-ablation-");
        try
        {
            var program = Build(copy.FullName, blocks);
            if (input.GetValue(BuildOnlyOption)) return;

            Console.WriteLine("| throughput with / without | memory, 1 | 64 | 1,024 | disk, 1 | 64 | 1,024 | bytes saved, 1,024 |");
            foreach (var group in blocks.Chunk(GroupSize))
            {
                var pairs = Enumerable.Range(0, rounds)
                    .SelectMany(_ => Measure(program, [.. group.Select(block => block.Number)])).ToList();
                foreach (var (number, lines) in group) Report(lines[0], pairs.FindAll(pair => pair.Omitted == number));
            }
        }
        finally
        {
            copy.Delete(recursive: true);
        }
    }

    private sealed record Pair(string Omitted, StorageKind Storage, int Callers, double Gain, double SavedBytes);

    /// <returns>The path of the benchmark program with all switches.</returns>
    private static string Build(string copy, List<(string Number, string[] Lines)> blocks)
    {
        foreach (var file in RunProgram("git", "ls-files", "-co", "--exclude-standard").Split('\n').Where(File.Exists))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(copy, file))!);
            File.Copy(file, Path.Combine(copy, file));
        }

        foreach (var (number, lines) in blocks)
        {
            File.AppendAllText(Path.Combine(copy, "src/RxRaft.Core/Switches.cs"), $"static class Omit{number} {{ public static readonly "
                + $"bool Value = Environment.GetEnvironmentVariable(\"RXRAFT_OMIT\") == \"{number}\"; }}\n");
            foreach (var edit in lines[1..].Chunk(3))
            {
                var path = Path.Combine(copy, edit[0]);
                if (File.ReadAllText(path).Split(edit[1]) is not [var before, var after])
                    throw new InvalidOperationException($"{edit[0]} must contain '{edit[1]}' exactly once: update optimizations.txt");
                File.WriteAllText(path, before + edit[2].Replace("OMIT", $"Omit{number}.Value").Replace("$0", edit[1]) + after);
            }
        }

        var project = Path.Combine(copy, "tests/RxRaft.Benchmarks");
        RunProgram("dotnet", "build", project, "-c", "Release", "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false");
        return Path.Combine(project, "bin/Release/net10.0/RxRaft.Benchmarks.dll");
    }

    /// <summary>Measures the complete library and each variant in turns, each in a new process.</summary>
    private static List<Pair> Measure(string program, string[] variants)
    {
        var processes = variants.Append("").ToDictionary(omitted => omitted, omitted => ClusterProcess.Start(program, omitted));
        var pairs = new List<Pair>();
        foreach (var storage in Enum.GetValues<StorageKind>())
        {
            processes.Values.AsParallel().WithDegreeOfParallelism(processes.Count).ForAll(process => process.StartCluster(storage));
            for (var sample = storage == StorageKind.Memory ? -3 : -1; sample < SamplesPerRound; sample++)      // below 0: warms up
            {
                foreach (var callers in Callers)
                {
                    var results = processes.Shuffle().ToDictionary(process => process.Key, process => process.Value.Measure(callers));
                    if (sample < 0) continue;
                    pairs.AddRange(variants.Select(omitted => new Pair(omitted, storage, callers,
                        results[""].PerSecond / results[omitted].PerSecond, results[omitted].Bytes - results[""].Bytes)));
                }
            }
        }
        foreach (var process in processes.Values) process.Dispose();
        return pairs;
    }

    private static void Report(string name, List<Pair> pairs)
    {
        var gains = pairs.GroupBy(pair => (pair.Storage, pair.Callers), pair => pair.Gain)
            .Select(row => FormattableString.Invariant($"{GetMedian([.. row]):F2}"));
        var savedBytes = (int)GetMedian([.. pairs.Where(pair => pair.Callers == Callers[^1]).Select(pair => pair.SavedBytes)]);
        Console.WriteLine($"| {name} | {string.Join(" | ", gains)} | {savedBytes} |");
    }

    private static double GetMedian(List<double> values) =>
        values.Order().Skip((values.Count - 1) / 2).Take(2 - values.Count % 2).Average();

    private static string RunProgram(string program, params string[] arguments) =>
        Programs.Create(program, arguments).RunAsync().GetAwaiter().GetResult();
}
