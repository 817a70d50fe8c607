using System.Diagnostics;
using System.Globalization;

namespace RxRaft.Verification;

/// <summary>Reads many damaged frames or log files and prints how many could be read.</summary>
internal static class FuzzCommand
{
    private const string Description = """
        Reads damaged input and checks that reading always ends with a result or with the documented exception.
        Exit codes: 0 no failure, 1 a failure, with its seed and case, 2 invalid arguments.
        """;

    public static Cli.Command Create() => new("fuzz", Description)
    {
        Create("transport", "Reads damaged frames of messages between nodes.", "frames", FuzzTransport),
        Create("storage", "Reads damaged segments of the log.", "segments", FuzzStorage),
    };

    private static Cli.Command Create(string name, string description, string unit, Func<long, long, string> fuzz)
    {
        var cases = CommandOptions.CreateNumber<long>("--cases N", "Number of inputs (default 1000000).");
        var seed = CommandOptions.CreateNumber<long>("--seed N", "Determines all inputs (1).");
        var command = new Cli.Command(name, description) { cases, seed };
        command.SetAction(input => Fuzz(unit, input.Find(cases).IfNone(1_000_000), input.Find(seed).IfNone(1), fuzz));
        return command;
    }

    private static int Fuzz(string unit, long cases, long seed, Func<long, long, string> fuzz)
    {
        var watch = Stopwatch.StartNew();
        try
        {
            var result = fuzz(cases, seed);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{cases} {unit} from seed {seed} in {watch.Elapsed.TotalSeconds:F1} s: {result}, no failure"));
            return ExitCode.Success;
        }
        catch (InvalidOperationException failure)
        {
            Console.WriteLine($"FAILED {failure}");
            return ExitCode.Failure;
        }
    }

    private static string FuzzTransport(long cases, long seed)
    {
        var (read, skipped, rejected) = TransportFuzz.Run(cases, seed);
        return $"{read} messages read, {skipped} messages skipped, {rejected} inputs rejected";
    }

    private static string FuzzStorage(long cases, long seed)
    {
        var (read, rejected) = StorageFuzz.Run((int)seed, cases);
        return $"{read} read, {rejected} rejected";
    }
}
