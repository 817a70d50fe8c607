namespace RxRaft.Tool;

/// <summary>Downloads a backup from one node.</summary>
internal static class BackupDownload
{
    /// <param name="trackBytes">Gets the length of the backup, and returns a receiver for the number of bytes that have arrived.</param>
    public static async Task RunAsync(
        ClusterClient client, Uri url, bool allowStale, Stream destination, Func<long?, IProgress<long>?> trackBytes,
        CancellationToken cancellationToken)
    {
        using var response = await client.DownloadAsync(url, allowStale ? "backup?stale=true" : "backup", cancellationToken);
        await using var source = await response.Content.ReadAsStreamAsync(cancellationToken);
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var progress = trackBytes(response.Content.Headers.ContentLength);
        var buffer = new byte[1 << 20];
        while (await ReadAsync() is > 0 and var count)
        {
            await destination.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            progress?.Report(destination.Position);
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
