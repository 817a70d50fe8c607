using System.IO;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>The subcommand <c>native</c>: runs the <see cref="NativeDrill"/>.</summary>
internal static class NativeCommand
{
    public static Cli.Command Create()
    {
        var assembly = new Cli.Argument<string>("assembly") { Description = "RxRaft.Verification.Native, built for the JIT compiler." };
        var program = new Cli.Argument<string>("program") { Description = "The same service, published natively." };
        var command = new Cli.Command("native", "Runs a cluster of native and JIT nodes. .ci/aot builds them.") { assembly, program };
        command.SetAction(input => DeployCommand.Run("src/RxRaft.Tool", build: false, tool =>
            RunAsync(Path.GetFullPath(input.GetRequiredValue(assembly)), Path.GetFullPath(input.GetRequiredValue(program)), tool)));
        return command;
    }

    private static Task<bool> RunAsync(string assembly, string program, string tool) =>
        DrillsCommand.RunDrillAsync("native", site => new NativeDrill(site, program), new(assembly, tool));
}
