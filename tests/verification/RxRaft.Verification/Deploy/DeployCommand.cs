using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>The subcommand <c>deploy</c>: runs the <see cref="DeployScenario"/> with real processes, disks and connections.</summary>
internal static class DeployCommand
{
    public const string ServiceFolder = "tests/apps/RxRaft.Verification.Service";

    private const string Description = """
        Starts three processes of a web service, and replaces them one by one by version 2 under load. Then sends a command
        that throws, freezes the leader's state machine, and silently blocks a connection. Fails if a write is lost or applied
        twice, the nodes differ, an answer takes more than 10 s, or the logs do not name a problem. Takes about half a minute.
        """;

    private static readonly TimeSpan MaxAnswerTime = TimeSpan.FromSeconds(10);

    public static Cli.Command Create()
    {
        var noBuild = CommandOptions.CreateFlag("--no-build", "Use the service as it was last built in the configuration Release.");
        var command = new Cli.Command("deploy", Description) { noBuild };
        command.SetAction(input => Run(ServiceFolder, build: !input.GetValue(noBuild), RunScenarioAsync));
        return command;
    }

    /// <summary>Prepares a program, and gives it to a scenario, which returns whether it has passed.</summary>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static int Run(string folder, bool build, Func<string, Task<bool>> runScenario)
    {
        try
        {
            var program = PrepareProgram(folder, build);
            return runScenario(program).GetAwaiter().GetResult() ? ExitCode.Success : ExitCode.Failure;
        }
        catch (DeployException failure)
        {
            Console.WriteLine($"FAILED: {failure.Message}");
            return ExitCode.Failure;
        }
    }

    /// <summary>Returns the assembly of a project. With a project reference, each planted defect would have to build it, too.</summary>
    /// <param name="folder">Relative to the repository.</param>
    /// <exception cref="DeployException">It cannot be built, or was never built.</exception>
    public static string PrepareProgram(string folder, bool build)
    {
        var (project, name) = (Path.Combine(SourceTree.Root, folder), Path.GetFileName(folder));
        if (build)
        {
            Console.WriteLine($"Building {name}");
            using var compiler = new TestProcess(Programs.Dotnet("build", project, "-c", "Release", "-v:q", "--disable-build-servers"));
            if (compiler.WaitForExit().GetAwaiter().GetResult() != 0)
                throw new DeployException($"{name} cannot be built:\n{compiler.GetText()}");
        }

        var program = Path.Combine(project, "bin", "Release", "net11.0", $"{name}.dll");
        return File.Exists(program) ? program : throw new DeployException($"{program} does not exist: run without --no-build");
    }

    private static async Task<bool> RunScenarioAsync(string program)
    {
        var cluster = new ProcessCluster();
        var nodes = Enumerable.Range(1, 3).Select(id => new ServiceNode(id, program, cluster)).ToList();
        var (clients, hasPassed) = (new LedgerClients(nodes, TimeSpan.FromMilliseconds(20), maxRetryTime: MaxAnswerTime * 2), false);
        LedgerAudit audit;
        try
        {
            audit = await new DeployScenario(nodes, clients).RunAsync();
            hasPassed = audit.IsClean && clients.SlowestAnswer <= MaxAnswerTime;
        }
        finally
        {
            foreach (var node in nodes) node.Dispose();
            cluster.KeepsFiles = !hasPassed;
            cluster.Dispose();
        }

        Console.WriteLine(
            $"{clients.Acknowledged.Count} writes acknowledged, {audit.Duplicated} duplicated, {audit.Unexpected} unexpected, "
            + (audit.AreReplicasEqual ? "all replicas equal" : "the replicas differ"));
        Console.WriteLine($"{(hasPassed ? "" : "FAILED: ")}{audit.Lost} lost, slowest answer {clients.SlowestAnswer.TotalSeconds:0.0} s");
        return hasPassed;
    }
}
