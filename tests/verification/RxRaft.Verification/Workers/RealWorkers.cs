using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification.Workers;

/// <summary>Runs the <see cref="WorkersScenario"/>, and prints the verdict of its store as the last line.</summary>
internal static class RealWorkers
{
    /// <returns>An <see cref="ExitCode"/>.</returns>
    /// <remarks>In one cluster, the kills of several rounds would be a crash loop, whose partitions wait for up to six minutes.</remarks>
    public static int Run(int rounds, bool build) => DeployCommand.Run(DeployCommand.ServiceFolder, build, async program =>
    {
        for (var round = 0; round < rounds; round++)
            if (!await RunRoundAsync(program)) return false;
        return true;
    });

    private static async Task<bool> RunRoundAsync(string program)
    {
        var cluster = new ProcessCluster();
        var processes = Enumerable.Range(1, 6).Select(id => new ServiceNode(id, program, cluster)).ToArray();
        var (voters, clients) = (processes[..3], processes[3..]);
        var clock = Stopwatch.StartNew();
        var store = new FencedStore(() => clock.Elapsed);
        using var server = new StoreServer(store);
        using var firewall = new Firewall(voters);
        var (hasEnded, disks) = (false, new List<string>());
        try
        {
            foreach (var voter in Environment.IsPrivilegedProcess ? voters : []) disks.Add(await MountDiskAsync(voter.DataDirectory));
            await new WorkersScenario(voters, clients, firewall, store, server.Url).RunAsync();
            hasEnded = true;
        }
        catch (DeployException failure)
        {
            Console.WriteLine(failure.Message);
        }
        finally
        {
            foreach (var process in processes) process.Dispose();
            foreach (var disk in disks) await Programs.Create("umount", "--lazy", disk).RunAsync();
            cluster.KeepsFiles = !hasEnded || !store.Audit.IsClean;
            cluster.Dispose();
        }

        var audit = store.Audit;
        var hasPassed = hasEnded && audit.IsClean;
        foreach (var problem in audit.Overlaps.Concat(audit.StaleSettings).Take(10)) Console.WriteLine(problem);
        Console.WriteLine($"{(hasPassed ? "" : "FAILED: ")}{audit}");
        return hasPassed;
    }

    /// <summary>A file system in memory, which the scenario can fill without harm. Its data ends with it.</summary>
    private static async Task<string> MountDiskAsync(string path)
    {
        Directory.CreateDirectory(path);
        await Programs.Create("mount", "-t", "tmpfs", "-o", "size=512m", "tmpfs", path).RunAsync();
        return path;
    }
}
