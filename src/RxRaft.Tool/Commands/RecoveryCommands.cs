using System.CommandLine;
using System.Globalization;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>The commands that create a new cluster: from a backup, or from a survivor of a lost quorum.</summary>
internal static class RecoveryCommands
{
    public static Command CreateRestore()
    {
        var file = new Argument<string>("file") { Description = "A backup file, or the directory of a continuous backup." };
        var to = new Option<string>("--to")
        {
            HelpName = "index|time",
            Description = "The last entry to restore, or a time such as 2027-01-10T14:00:00Z. Default: all entries.",
        };
        var data = CreateDataOption("The empty data directory of one node.", isRequired: true);
        var node = new Option<string>("--node") { HelpName = "id", Description = "The id of that node.", Required = true };
        var cluster = new Option<string>("--cluster") { HelpName = "name", Description = "A new name. Default: as in the backup." };
        var addresses = CreateAddressOption("An address at which another node may still run, if the backup does not have it.");
        var noProbe = new Option<bool>("--no-probe") { Description = "Restore although something answers at the address of a node." };
        return new Command("restore", "Create a new cluster from a backup. Stop all nodes first, and run it for ONE node only.")
        {
            file, to, data, node, cluster, addresses, noProbe,
        }.WithAction(async (input, output, cancellationToken) =>
        {
            var path = BackupCommands.RequireBackup(input.GetRequiredValue(file));
            var options = new RestoreOptions
            {
                To = ParsePoint(input.GetValue(to)),
                Cluster = input.GetValue(cluster) is { } name ? new ClusterName(name) : null,
                Addresses = ParseAddresses(input.GetValue(addresses)),
                SkipsProbe = input.GetValue(noProbe),
            };
            var report = await DataDirectory.RestoreAsync(
                path, input.GetRequiredValue(data), ParseId(input.GetRequiredValue(node)), options,
                output.TrackBytes("Restoring", File.Exists(path) ? new FileInfo(path).Length : null), cancellationToken);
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
        var addresses = CreateAddressOption("An address at which another node may still run, if the log does not have it.");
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
                Addresses = ParseAddresses(input.GetValue(addresses)),
                DryRun = input.GetValue(dryRun),
            };
            var progress = output.TrackBytes("Reading");
            var directories = SortByLog(input.GetRequiredValue(data), progress, cancellationToken);
            var report = await DataDirectory.RecoverAsync(
                directories[0], options with { SurvivorDirectories = directories[1..] }, progress, cancellationToken);
            return Print(report, options.DryRun, output);
        });
    }

    private static BackupPoint ParsePoint(string? argument)
    {
        if (argument?.Trim() is not { } text) return new BackupPoint.Latest();
        if (ulong.TryParse(text.TrimStart('#'), NumberStyles.None, provider: null, out var index))
            return new BackupPoint.AtIndex(new(index));

        // The order of day and month, and the zone of the machine, differ between an operator's laptop and a container.
        var hasDate = text.Length > 10 && DateOnly.TryParseExact(text[..10], "yyyy-MM-dd", out _);
        if (!hasDate || !DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind, out var time))
            throw new ToolException(ExitCode.Usage, $"--to is '{text}': write the index of an entry, or a time like 2027-01-10T14:00:00Z");

        return time.Kind == DateTimeKind.Unspecified
            ? throw new ToolException(ExitCode.Usage, $"--to is '{text}', which has no zone: add Z for UTC, or an offset such as +01:00")
            : new BackupPoint.AtTime(DateTimeOffset.Parse(text, CultureInfo.InvariantCulture));
    }

    private static Option<string[]> CreateAddressOption(string description) =>
        new("--address") { HelpName = "id=host:port", Description = description };

    private static Dictionary<ulong, string> ParseAddresses(string[]? values) => SplitValues(values).Select(ParseAddress).ToDictionary();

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
            .. isDryRun ? ["Nothing was changed."] : DescribeNextSteps(report.Node),
        ]);
        return ExitCode.Success;
    }

    /// <remarks>A node that was added later is usually missing in the lists of the others.</remarks>
    private static string[] DescribeNextSteps(ulong node) =>
    [
        $"Start S{node}, and the other nodes with empty directories: they join by themselves.",
        $"Each must have S{node}, at its current address, in Peers: otherwise they do not find the cluster.",
        $"The cluster serves when a majority of the Peers of S{node} has joined, or after rxraft confirm.",
    ];

    private static Survivor ParseSurvivor(string text) =>
        text.Split('=', ':') is [var id, var termText, var indexText]
        && ulong.TryParse(termText, out var term) && ulong.TryParse(indexText, out var index)
            ? new(ParseId(id).Value, term, index)
            : throw new ToolException(ExitCode.Usage, $"--survivor is '{text}': write id=term:index, such as 2=7:1500");

    private static (ulong Id, string Address) ParseAddress(string text) => text.Split('=') is [var id, var address]
        ? (ParseId(id).Value, address)
        : throw new ToolException(ExitCode.Usage, $"--address is '{text}': write id=host:port, such as 2=db-2:7000");
}
