using System.IO;
using System.Linq;

namespace RxRaft.Verification;

/// <summary>Runs the subcommand that the first argument names.</summary>
internal static class Program
{
    private static readonly Subcommand[] Subcommands =
    [
        new("check", "explores every state of a small cluster within bounds (model checker)", CheckCommand.Run),
        new("swarm", "simulates whole clusters with random faults, one run for each seed", SwarmCommand.Run),
        new("deploy", "upgrades three processes of a web service under load, and injects faults", DeployCommand.Run),
        new("fuzz", "reads damaged frames (fuzz transport) or damaged log files (fuzz storage)", FuzzCommand.Run),
        new("defects", "plants defects in a copy of the sources and reports which tests detect them", DefectsCommand.Run),
        new("write-storage", "writes log entries until the process is killed, for tests of the storage", WriteStorageCommand.Run),
        new("help", "lists the subcommands; help NAME explains the options of one", ShowHelp),
    ];

    private static int Main(string[] args)
    {
        LanguageExtStartup.SkipTypeScan();
        return Run(args);
    }

    private static int Run(string[] args)
    {
        if (args is ["--help" or "-h"]) return ShowHelp([]);
        if (args is [var name, .. var rest] && Subcommands.FirstOrDefault(each => each.Name == name) is { } subcommand)
            return subcommand.Run(rest);

        Console.Error.WriteLine(args.Length == 0 ? "No subcommand" : $"Unknown subcommand '{args[0]}'");
        ListSubcommands(Console.Error);
        return ExitCode.InvalidArguments;
    }

    private static int ShowHelp(string[] args)
    {
        if (args is [not "help", ..]) return Run([args[0], "--help"]);

        ListSubcommands(Console.Out);
        return ExitCode.Success;
    }

    private static void ListSubcommands(TextWriter output)
    {
        output.WriteLine("Usage: dotnet run -c Release --project tests/RxRaft.Verification -- SUBCOMMAND [options]");
        foreach (var subcommand in Subcommands) output.WriteLine($"  {subcommand.Name,-14} {subcommand.Summary}");
    }

    /// <param name="Name">The first argument.</param>
    /// <param name="Summary">What the subcommand does, in one line.</param>
    /// <param name="Run">Runs it with the remaining arguments and returns an <see cref="ExitCode"/>.</param>
    private sealed record Subcommand(string Name, string Summary, Func<string[], int> Run);
}
