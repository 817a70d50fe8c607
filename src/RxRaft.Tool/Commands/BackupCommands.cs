using System.CommandLine;

namespace RxRaft.Tool;

/// <summary>The command that writes backups, and what those that read them share.</summary>
internal static class BackupCommands
{
    public static Command CreateBackup()
    {
        var file = new Argument<string>("file")
        {
            Description = "The file to create. It appears only when it is complete and checked. With --keep or --follow, a directory.",
        };
        var data = CommandExtensions.CreateDataOption();
        var stale = new Option<bool>("--stale") { Description = "Do not require a leader: use the node with the latest log." };
        var force = new Option<bool>("--force") { Description = "Replace an existing file." };
        var keep = new Option<ulong?>("--keep")
        {
            HelpName = "count",
            Description = "Treat the argument as a directory, name the backup by its date, and keep this many of this cluster there.",
            CustomParser = CommandExtensions.ParseNumber,
        };
        var follow = new Option<bool>("--follow") { Description = "Keep running, and save each committed entry within about a second." };
        var days = new Option<ulong?>("--keep-days")
        {
            HelpName = "days",
            Description = $"With --follow: for how long each point can be restored. Default: {ContinuousBackup.DefaultDays}.",
            CustomParser = CommandExtensions.ParseNumber,
        };
        return new Command("backup", "Save the state of the cluster in one file, or continuously in a directory.")
        {
            file, stale, force, keep, data, follow, days,
        }.WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                Option[] unusable = input.GetValue(follow) ? [stale, force, keep, data] : [days];
                if (Array.Find(unusable, option => input.GetResult(option) is { Implicit: false }) is { } wrong)
                    throw new ToolException(ExitCode.Usage, wrong == days
                        ? "--keep-days needs --follow. For separate backups, use --keep"
                        : $"{wrong.Name} does not work with --follow: leave it out{(wrong == keep ? ", or use --keep-days" : "")}");

                var target = input.GetRequiredValue(file);
                if (input.GetValue(follow))
                    return await FollowCommand.RunAsync(input, target, input.GetValue(days), output, cancellationToken);

                var series = input.GetValue(keep) is { } count ? new BackupSeries(target, count) : null;
                var path = series?.CreatePath(DateTime.UtcNow) ?? target;
                RequireDestination(path, input.GetValue(force));
                var info = input.GetDirectory(data) is { } directory
                    ? await Save(destination => ReadDirectoryAsync(directory, destination, output, cancellationToken))
                    : await SaveFromBestNodeAsync(input, input.GetValue(stale), Save, output, cancellationToken);
                series?.DeleteOld(path, info, cancellationToken);
                output.Print(info, $"Saved {path}: {Describe(info)}");
                return ExitCode.Success;

                Task<BackupInfo> Save(Func<Stream, Task> write) =>
                    BackupSaver.SaveAsync(path, write, _ => path, input.GetValue(force), output.TrackBytes("Checking"), cancellationToken);
            });
    }

    /// <summary>Keeps a mistyped name from looking like a damaged backup.</summary>
    /// <returns>The path of a file, or of a directory with a continuous backup.</returns>
    public static string RequireBackup(string path)
    {
        var isDirectory = Directory.Exists(path);
        if (isDirectory ? BackupDirectory.ListChains(path) is not [] : File.Exists(path)) return path;

        var others = string.Join(", ", BackupSeries.List(isDirectory ? path : GetFolder(path)).Take(5).Select(Path.GetFileName));
        var problem = isDirectory ? $"The directory '{path}' has no base of a continuous backup" : $"There is no file '{path}'";
        throw new ToolException(ExitCode.Usage, $"{problem}: name a backup{(others == "" ? "" : $", such as {others}")}");
    }

    /// <summary>Returns a receiver for the number of bytes of a backup that have been read. It also ends the work at Ctrl+C.</summary>
    public static Action<long> TrackReading(Output output, CancellationToken cancellationToken)
    {
        var progress = output.TrackBytes("Reading");
        return bytes =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            progress.Report(bytes);
        };
    }

    public static string Describe(BackupInfo info) =>
        $"cluster {info.Cluster} up to entry {info.LastIndex}, {Output.FormatBytes(info.FileBytes)}, "
        + $"from S{info.Node} at {info.CreatedAt:u}"
        + (info.MayBeStale ? ". It lacks any writes that had not reached this node." : ".");

    private static void RequireDestination(string path, bool mayReplace)
    {
        var folder = path == "-" || Directory.Exists(path) ? null : GetFolder(path);
        if (!Directory.Exists(folder) || folder == "/dev")
            throw new ToolException(ExitCode.Usage, $"Cannot create '{path}': name a file in an existing directory");
        if (File.Exists(path) && !mayReplace) throw new ToolException(ExitCode.Refused, $"{path} exists: use another name, or --force");
    }

    private static string? GetFolder(string path) => Path.GetDirectoryName(Path.GetFullPath(path));

    private static async Task ReadDirectoryAsync(string directory, Stream destination, Output output, CancellationToken cancellationToken)
    {
        using var backup = DataDirectory.CreateBackup(directory, output.TrackBytes("Reading"), cancellationToken);
        await backup.WriteToAsync(destination, output.TrackBytes("Writing", backup.Info.FileBytes), cancellationToken);
    }

    /// <summary>Tries the nodes from the best to the worst. For a stale backup, the best has the latest log (§3.6.1).</summary>
    private static async Task<BackupInfo> SaveFromBestNodeAsync(
        ParseResult input, bool allowStale, Func<Func<Stream, Task>, Task<BackupInfo>> save, Output output,
        CancellationToken cancellationToken)
    {
        using var client = input.Connect();
        var nodes = (await client.AskAllAsync(cancellationToken)).RequireOneCluster();
        NodeAnswer[] sources = allowStale
            ? [.. nodes.OrderByDescending(node => (node.Status?.Node.LastTerm, node.Status?.Node.LastIndex))]
            : [.. nodes.OrderByDescending(node => node.Status?.Leader is not null)];
        for (var i = 0; ; i++)
            try
            {
                var url = sources[i].Url;
                var info = await save(destination => BackupDownload.RunAsync(
                    client, url, allowStale, destination, total => output.TrackBytes("Downloading", total), cancellationToken));
                if (sources[i].Status is { } source) WarnAboutSource(info, source, nodes, output);
                return info;
            }
            catch (Exception failure) when (i < sources.Length - 1 && ExitCodes.Find(failure) is ExitCode.Unavailable or ExitCode.Damaged)
            {
                output.Warn($"No backup from {sources[i].Url.Authority}, so the next node is tried: {failure.Message}");
            }
    }

    /// <remarks>The nodes also report on members and other clusters whose HTTP addresses were not given.</remarks>
    private static void WarnAboutSource(BackupInfo info, ClusterStatus source, IEnumerable<NodeAnswer> nodes, Output output)
    {
        if (source.Node.Alarms.Any(alarm => alarm is nameof(AlarmKind.IdentityRejected) or nameof(AlarmKind.RestoreUnconfirmed)))
            output.Warn($"S{info.Node} may belong to one of several clusters: run rxraft status with the addresses of all nodes");
        if (source.Node.Alarms.Contains(nameof(AlarmKind.StateDiverged)))
            output.Warn($"The state of S{info.Node} differs from that of another node: keep a backup of each until you know the right one");
        if (!info.MayBeStale) return;

        var reports = nodes.SelectMany(node => node.Status?.Members ?? []).Select(member => member.Node).OfType<NodeReport>();
        if (reports.MaxBy(node => (node.LastTerm, node.LastIndex)) is { } latest
            && (latest.LastTerm, latest.LastIndex).CompareTo((info.LastTerm, info.LastIndex)) > 0)
            output.Warn($"S{latest.Id} has a later log, up to entry {latest.LastIndex}: take the backup from its address or its directory");
    }
}
