using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>The subcommand <c>drills</c>: runs each <see cref="Drill"/> in a directory of its own.</summary>
internal static class DrillsCommand
{
    private const string Description = """
        Rehearses the procedures of the manual with real processes and the tool rxraft. A drill fails if a command does not do what
        its page says, an acknowledged write is lost, or a node raises an alarm that no step explains. Takes several minutes.
        """;

    private static readonly (string Name, Func<DrillSite, Drill> Create)[] All =
    [
        ("staging-clone", site => new StagingCloneDrill(site)),
        ("restore-at-each-node", site => new RestoreDrill(site)),
        ("damaged-snapshot", site => new DamagedSnapshotDrill(site)),
        ("wrong-certificate", site => new WrongCertificateDrill(site)),
        ("five-to-three", site => new ScalingDrill(site)),
        ("preferred-leader", site => new PreferredLeaderDrill(site)),
        ("silo-without-quorum", site => new SiloBootstrapDrill(site)),
    ];

    public static Cli.Command Create()
    {
        var names = string.Join(", ", All.Select(drill => drill.Name));
        var only = CommandOptions.Create(
            "--only NAME", $"Run one drill: {names}.", text => Some(text).Filter(name => All.Any(drill => drill.Name == name)),
            $"one of {names}");
        var noBuild = CommandOptions.CreateFlag("--no-build", "Use the service and the tool as they were last built in Release.");
        var keep = CommandOptions.CreateFlag("--keep", "Also keep the logs and the data of the drills that pass.");
        var command = new Cli.Command("drills", Description) { only, noBuild, keep };
        command.SetAction(input =>
            RunAsync(input.Find(only), build: !input.GetValue(noBuild), input.GetValue(keep)).GetAwaiter().GetResult());
        return command;
    }

    private static async Task<int> RunAsync(Option<string> only, bool build, bool keep)
    {
        string service, tool;
        try
        {
            service = DeployCommand.PrepareProgram(DeployCommand.ServiceFolder, build);
            tool = DeployCommand.PrepareProgram("src/RxRaft.Tool", build);
        }
        catch (DeployException failure)
        {
            Console.WriteLine($"FAILED: {failure.Message}");
            return ExitCode.Failure;
        }

        var selected = All.Where(drill => only.ForAll(name => name == drill.Name)).ToList();
        var failed = 0;
        foreach (var (name, create) in selected)
        {
            var directory = Directory.CreateTempSubdirectory($"rxraft-{name}-").FullName;
            var hasPassed = await RunDrillAsync(name, create, new(service, tool, directory));
            if (!hasPassed) failed++;
            if (hasPassed && !keep) Directory.Delete(directory, recursive: true);
            else Console.WriteLine($"The logs and the data of the nodes are in {directory}");
            Console.WriteLine();
        }

        Console.WriteLine($"{selected.Count} drills, {failed} failed");
        return failed == 0 ? ExitCode.Success : ExitCode.Failure;
    }

    public static async Task<bool> RunDrillAsync(string name, Func<DrillSite, Drill> create, DrillSite site)
    {
        Console.WriteLine($"== {name}");
        var elapsed = Stopwatch.StartNew();
        try
        {
            using (site) await create(site).RunAsync();
        }
        catch (Exception failure)
        {
            Console.WriteLine($"FAILED: {name}: {(failure is DeployException ? failure.Message : failure)}");
            return false;
        }

        Console.WriteLine($"{name} passed in {elapsed.Elapsed.TotalSeconds:0} s");
        return true;
    }
}
