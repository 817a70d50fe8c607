using System.Diagnostics;
using System.IO;

namespace RxRaft.Verification.Network;

/// <summary>The subcommand that runs the <see cref="NetworkSwarm"/>.</summary>
internal static class NetworkCommand
{
    private const string Description = """
        Runs the transport, the remote client and the locks on simulated sockets, under random faults, in virtual time.
        Exit codes: 0 no failure, 1 a failure, with its seed, 2 invalid arguments.
        """;

    private static readonly Cli.Option<SeedRange> Seeds = CommandOptions.Create(
        "--seeds A..B", "Seeds to run, both inclusive, or one seed (default 1..500).", SeedRange.Parse, "a number, or a range like 1..500");

    private static readonly Cli.Option<int> Threads =
        CommandOptions.CreateNumber("--threads N", "Seeds that run at once (default: one for each core).", 1, 1_024);

    private static readonly Cli.Option<bool> StopsEarly = CommandOptions.CreateFlag("--first", "Stop at the first failure.");
    private static readonly Cli.Option<bool> Traces = CommandOptions.CreateFlag("--trace", "Print all frames and events of one seed.");

    public static Cli.Command Create()
    {
        var command = new Cli.Command("network", Description) { Seeds, Threads, StopsEarly, Traces };
        command.SetAction(Run);
        return command;
    }

    private static int Run(Cli.ParseResult input)
    {
        var (seeds, output) = (input.Find(Seeds).IfNone(new SeedRange(1, 500)), input.InvocationConfiguration.Output);
        var trace = input.GetValue(Traces) ? output : null;
        if (trace is not null && seeds.Count > 1)
            return CommandLine.Reject("--trace needs a single seed, such as --seeds 42", input.InvocationConfiguration.Error);

        var watch = Stopwatch.StartNew();
        var swarm = new NetworkSwarm(seeds, TextWriter.Synchronized(output)) { StopsAtFailure = input.GetValue(StopsEarly), Trace = trace };
        swarm.Run(input.Find(Threads).IfNone(Environment.ProcessorCount));
        output.WriteLine($"hash of the traces {swarm.Hash:x16}, {(int)watch.Elapsed.TotalSeconds} s");
        output.WriteLine($"{swarm.Finished} seeds, {swarm.Failed} failed");
        return swarm.Failed == 0 ? ExitCode.Success : ExitCode.Failure;
    }
}
