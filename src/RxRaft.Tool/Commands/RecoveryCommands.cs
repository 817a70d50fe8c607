using System.CommandLine;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>The commands that create a new cluster: from a backup, or from a survivor of a lost quorum.</summary>
internal static class RecoveryCommands
{
    public static Command CreateRestore()
    {
        var file = new Argument<string>("file") { Description = "A backup." };
        var data = CreateDataOption("The empty data directory of one node.", isRequired: true);
        var node = new Option<string>("--node") { HelpName = "id", Description = "The id of that node.", Required = true };
        var cluster = new Option<string>("--cluster") { HelpName = "name", Description = "A new name. Default: that in the backup." };
        return new Command("restore", "Create a new cluster from a backup. Run it for ONE node only.") { file, data, node, cluster }
            .WithAction((input, output, cancellationToken) =>
            {
                var path = BackupCommands.RequireFile(input.GetRequiredValue(file));
                var report = DataDirectory.Restore(
                    path, input.GetRequiredValue(data), ParseId(input.GetRequiredValue(node)),
                    input.GetValue(cluster) is { } name ? new ClusterId(name) : null,
                    output.TrackBytes("Restoring", new FileInfo(path).Length), cancellationToken);
                return Print(report, isDryRun: false, output);
            });
    }

    public static Command CreateRecover()
    {
        var data = new Option<string[]>("--data")
        {
            HelpName = "directory",
            Description = "The directory of a survivor. Repeat it for several: the one with the latest log is taken.",
            Required = true,
        };
        var lost = new Option<string[]>("--lost") { HelpName = "ids", Description = "The nodes whose data is gone, such as 2,3." };
        var survivors = new Option<string[]>("--survivor")
        {
            HelpName = "id=term:index",
            Description = "A survivor on another machine, with the last entry that 'status --data' shows there.",
        };
        var addresses = new Option<string[]>("--address")
        {
            HelpName = "id=host:port",
            Description = "Where another node could still run, if the log does not say.",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Make all checks, but change nothing." };
        return new Command("recover", "Create a new cluster from a survivor, after most disks were lost. Stop all nodes first.")
        {
            data, lost, survivors, addresses, dryRun,
        }.WithAction(async (input, output, cancellationToken) =>
        {
            var options = new RecoveryOptions
            {
                Lost = [.. SplitValues(input.GetValue(lost)).Select(id => ParseId(id).Value)],
                Survivors = [.. SplitValues(input.GetValue(survivors)).Select(ParseSurvivor)],
                Addresses = SplitValues(input.GetValue(addresses)).Select(ParseAddress).ToDictionary(),
                DryRun = input.GetValue(dryRun),
            };
            var progress = output.TrackBytes("Reading");
            var directories = SortByLog(input.GetRequiredValue(data), progress, cancellationToken);
            var report = await DataDirectory.RecoverAsync(
                directories[0], options with { SurvivorDirectories = directories[1..] }, progress, cancellationToken);
            return Print(report, options.DryRun, output);
        });
    }

    /// <summary>Puts the directory first that <see cref="DataDirectory.RecoverAsync"/> accepts as the best.</summary>
    private static string[] SortByLog(string[] directories, IProgress<long> progress, CancellationToken cancellationToken) =>
        directories.Length == 1 ? directories :
        [
            .. from directory in directories
               let report = DataDirectory.Inspect(directory, progress, cancellationToken).Report
               orderby report.LastTerm descending, report.LastIndex descending, report.Node
               select directory,
        ];

    private static ExitCode Print(NewClusterReport report, bool isDryRun, Output output)
    {
        output.Print(report,
        [
            $"S{report.Node} {(isDryRun ? "would become" : "is now")} the only member of a new cluster {report.Cluster}, "
                + $"with all entries up to {report.LastIndex}.",
            .. report.Warnings.Select(warning => $"Warning: {warning}."),
            isDryRun ? "Nothing was changed."
                : $"Start S{report.Node}, and the other nodes with empty directories: they join by themselves.",
            .. isDryRun ? [] : new[] { DescribePeers(report.Node) },
        ]);
        return ExitCode.Success;
    }

    /// <remarks>A node that was added later is usually missing there, and blank nodes that all answer each other bootstrap.</remarks>
    private static string DescribePeers(ulong node) =>
        $"Each must have S{node}, at its current address, in Peers: otherwise they may create a second, empty cluster.";

    private static Survivor ParseSurvivor(string text) =>
        text.Split('=', ':') is [var id, var termText, var indexText]
        && ulong.TryParse(termText, out var term) && ulong.TryParse(indexText, out var index)
            ? new(ParseId(id).Value, term, index)
            : throw new ToolException(ExitCode.Usage, $"--survivor is '{text}': write id=term:index, such as 2=7:1500");

    private static (ulong Id, string Address) ParseAddress(string text) => text.Split('=') is [var id, var address]
        ? (ParseId(id).Value, address)
        : throw new ToolException(ExitCode.Usage, $"--address is '{text}': write id=host:port, such as 2=db-2:7000");
}
