using System.CommandLine;

namespace RxRaft.Tool;

/// <summary>The commands that write and check backup files.</summary>
internal static class BackupCommands
{
    public static Command CreateBackup()
    {
        var file = new Argument<string>("file") { Description = "The file to create. It appears only when it is complete and checked." };
        var data = CommandExtensions.CreateDataOption();
        var stale = new Option<bool>("--stale") { Description = "Do not require a leader: use the node with the latest log." };
        var force = new Option<bool>("--force") { Description = "Replace an existing file." };
        var keep = new Option<ulong?>("--keep")
        {
            HelpName = "count",
            Description = "Treat the argument as a directory, name the backup by its date, and keep this many of this cluster there.",
            CustomParser = CommandExtensions.ParseNumber,
        };
        return new Command("backup", "Save the state of the cluster in one file.") { file, stale, force, keep, data }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                var series = input.GetValue(keep) is { } count ? new BackupSeries(input.GetRequiredValue(file), count) : null;
                var path = series?.CreatePath(DateTime.UtcNow) ?? input.GetRequiredValue(file);
                RequireDestination(path, input.GetValue(force));
                var info = input.GetDirectory(data) is { } directory
                    ? await Save(destination => ReadDirectoryAsync(directory, destination, output, cancellationToken))
                    : await SaveFromBestNodeAsync(input, input.GetValue(stale), Save, output, cancellationToken);
                series?.DeleteOld(path, info, cancellationToken);
                output.Print(info, $"Saved {path}: {Describe(info)}");
                return ExitCode.Success;

                Task<BackupInfo> Save(Func<Stream, Task> write) => SaveAsync(path, input.GetValue(force), output, write, cancellationToken);
            });
    }

    public static Command CreateVerify()
    {
        var file = new Argument<string>("file") { Description = "A backup." };
        return new Command("verify", "Check the length and the checksum of a backup.") { file }
            .WithAction((input, output, cancellationToken) =>
            {
                var path = RequireFile(input.GetRequiredValue(file));
                var info = BackupFile.Verify(path, output.TrackBytes("Checking", new FileInfo(path).Length), cancellationToken);
                output.Print(info, $"{path} is intact: {Describe(info)}");
                return ExitCode.Success;
            });
    }

    /// <summary>Keeps a mistyped name from looking like a damaged backup.</summary>
    public static string RequireFile(string path)
    {
        if (File.Exists(path)) return path;

        var others = string.Join(", ", BackupSeries.List(GetFolder(path)).Take(5).Select(Path.GetFileName));
        throw new ToolException(ExitCode.Usage, $"There is no file '{path}': name a backup{(others == "" ? "" : $", such as {others}")}");
    }

    private static string Describe(BackupInfo info) =>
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
                var info = await save(destination => DownloadAsync(client, url, allowStale, destination, output, cancellationToken));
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

    /// <summary>Writes beside the file and renames, so that a failure never leaves half a backup, or destroys the previous one.</summary>
    private static async Task<BackupInfo> SaveAsync(
        string path, bool mayReplace, Output output, Func<Stream, Task> write, CancellationToken cancellationToken)
    {
        var unfinished = $"{path}.{Guid.NewGuid():N}.part";
        try
        {
            await using (var file = OwnerOnly.OpenFile(unfinished, FileMode.CreateNew, FileAccess.Write, FileShare.Read))
            {
                await write(file);
                if (OperatingSystem.IsWindows()) file.Flush(flushToDisk: true); else Libc.Sync(file.SafeFileHandle, path);
            }

            var info = BackupFile.Verify(unfinished, output.TrackBytes("Checking"), cancellationToken);
            FileSharing.RetryChange(() => File.Move(unfinished, path, mayReplace));
            DirectorySync.Flush(GetFolder(path)!);
            return info;
        }
        finally
        {
            FileSharing.RetryChange(() => File.Delete(unfinished));
        }
    }

    private static async Task DownloadAsync(
        ClusterClient client, Uri url, bool allowStale, Stream destination, Output output, CancellationToken cancellationToken)
    {
        using var response = await client.DownloadAsync(url, allowStale ? "backup?stale=true" : "backup", cancellationToken);
        await using var source = await response.Content.ReadAsStreamAsync(cancellationToken);
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var progress = output.TrackBytes("Downloading", response.Content.Headers.ContentLength);
        var buffer = new byte[1 << 20];
        while (await ReadAsync() is > 0 and var count)
        {
            await destination.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            progress.Report(destination.Position);
        }

        async Task<int> ReadAsync()
        {
            try
            {
                silence.CancelAfter(client.MaxWait);
                return await source.ReadAsync(buffer, silence.Token);
            }
            catch (Exception failure) when (failure is IOException || (failure is OperationCanceledException && !IsInterrupted()))
            {
                throw new ToolException(ExitCode.Unavailable,
                    $"The download stopped after {Output.FormatBytes(destination.Position)}: see the log of {url.Authority}");
            }
        }

        bool IsInterrupted() => cancellationToken.IsCancellationRequested;
    }
}
