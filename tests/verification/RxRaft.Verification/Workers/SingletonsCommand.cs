using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification.Workers;

/// <summary>The subcommand that runs the <see cref="SingletonsScenario"/>.</summary>
internal static class SingletonsCommand
{
    private const string Description = """
        Takes unedited hosted services through a scale-out, cuts, a revocation, rollouts and an outage of the voters.
        They run in real processes under a supervisor, and a record outside them must show no overlap and no late successor.
        A round takes about three minutes, and needs Linux.
        Exit codes: 0 no failure, 1 a failure, 2 invalid arguments.
        """;

    private static readonly Cli.Option<int> Rounds =
        CommandOptions.CreateNumber("--rounds N", "How often it runs, each time with a new cluster (default: 1).", 1, 1_000);

    private static readonly Cli.Option<bool> Restart =
        CommandOptions.CreateFlag("--restart", "Declare wrongly that the services can restart. The command must fail then.");

    private static readonly Cli.Option<bool> NoBuild =
        CommandOptions.CreateFlag("--no-build", "Use the service as it was last built in the configuration Release.");

    public static Cli.Command Create()
    {
        var command = new Cli.Command("singletons", Description) { Rounds, Restart, NoBuild };
        command.SetAction(Run);
        return command;
    }

    private static int Run(Cli.ParseResult input) => OperatingSystem.IsLinux()
        ? DeployCommand.Run(DeployCommand.ServiceFolder, build: !input.GetValue(NoBuild), async program =>
        {
            for (var round = 0; round < input.Find(Rounds).IfNone(1); round++) await RunRoundAsync(program, input.GetValue(Restart));
            return true;
        })
        : CommandLine.Reject("The faults of real processes need Linux: use the command 'system' here", input.InvocationConfiguration.Error);

    private static async Task RunRoundAsync(string program, bool canRestart)
    {
        using var cluster = new ProcessCluster { KeepsFiles = true };
        var processes = Enumerable.Range(1, 7).Select(id => new ServiceNode(id, program, cluster)).ToArray();
        var (voters, replicas) = (processes[..3], processes[3..]);
        using var server = new RecordServer();
        using var firewall = new Firewall(voters);
        try
        {
            await new SingletonsScenario(voters, replicas, firewall, server, canRestart).RunAsync();
            cluster.KeepsFiles = false;
        }
        finally
        {
            foreach (var process in processes) process.Dispose();
        }
    }
}
