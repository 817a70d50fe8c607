using System.CommandLine;

namespace RxRaft.Tool;

/// <summary>Runs <c>rxraft backup --follow</c>, until it is interrupted.</summary>
internal static class FollowCommand
{
    public static async Task<ExitCode> RunAsync(
        ParseResult input, string directory, ulong? days, Output output, CancellationToken cancellationToken)
    {
        if (days is 0 or > ContinuousBackup.MaxDays)
            throw new ToolException(ExitCode.Usage, $"--keep-days is {days}: it must be 1 to {ContinuousBackup.MaxDays}");

        using var client = input.Connect();
        await RequirePermissionAsync(client, cancellationToken);

        IBackupSource[] sources = [.. client.Urls.Select(url => new RemoteBackupSource(url, () => input.Connect()))];
        var messages = new BackupMessages(Inform: text => output.Inform(AddTime(text) + "."), Warn: text => output.Warn(AddTime(text)));
        var retention = TimeSpan.FromDays((int)(days ?? ContinuousBackup.DefaultDays));
        try
        {
            await new ContinuousBackup(directory, sources, retention, messages, TimeProvider.System).RunAsync(cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // That is the only way to end it, and all that it has received is saved.
        }

        return ExitCode.Success;
    }

    private static string AddTime(string text) => $"{DateTimeOffset.UtcNow:u} {text.TrimEnd('.')}";

    /// <summary>Fails at once for a wrong token, and for addresses of several clusters. Nodes that are down are no reason.</summary>
    private static async Task RequirePermissionAsync(ClusterClient client, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await client.DownloadAsync("backup/entries", cancellationToken);
        }
        catch (ToolException failure) when (failure.Code == ExitCode.Unavailable)
        {
            // The backup reports that, and waits for them.
        }
    }
}
