using System.Diagnostics;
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
            if (!await RunDrillAsync(name, create, new(service, tool) { KeepsFiles = keep })) failed++;
            Console.WriteLine();
        }

        Console.WriteLine($"{selected.Count} drills, {failed} failed");
        return failed == 0 ? ExitCode.Success : ExitCode.Failure;
    }

    /// <param name="site">Is disposed of. It keeps its files if the drill fails.</param>
    public static async Task<bool> RunDrillAsync(string name, Func<DrillSite, Drill> create, DrillSite site)
    {
        Console.WriteLine($"== {name}");
        var elapsed = Stopwatch.StartNew();
        try
        {
            await create(site).RunAsync();
        }
        catch (Exception failure)
        {
            Console.WriteLine($"FAILED: {name}: {(failure is DeployException ? failure.Message : failure)}");
            site.KeepsFiles = true;
            return false;
        }
        finally
        {
            site.Dispose();
        }

        Console.WriteLine($"{name} passed in {elapsed.Elapsed.TotalSeconds:0} s");
        return true;
    }
}
