using System.Runtime.CompilerServices;

namespace RxRaft.Tool;

/// <summary>The endpoints of one node as the source of a continuous backup.</summary>
/// <param name="connect">Reads the token and the certificate again, because they are renewed while a backup runs.</param>
internal sealed class RemoteBackupSource(Uri url, Func<ClusterClient> connect) : IBackupSource
{
    /// <summary>A node sends twice a second. One that is cut off or frozen sends nothing.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(10);

    /// <summary>That of the entries that are being read.</summary>
    private ClusterClient? current;

    public async IAsyncEnumerable<EntryBlock> ReadEntriesAsync(
        ClusterPosition? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var client = current = connect();
        var query = after is var (cluster, entry) ? $"?after={new FeedPosition(cluster, entry)}" : "";
        using var response = await LimitAsync(token => client.DownloadAsync(url, $"backup/entries{query}", token), cancellationToken);
        await using var body = await response.Content.ReadAsStreamAsync(cancellationToken);
        while (true) yield return await LimitAsync(token => EntryBlock.ReadAsync(body, token), cancellationToken);
    }

    public async Task WriteBaseAsync(Stream destination, CancellationToken cancellationToken)
    {
        using var client = connect();
        await BackupDownload.RunAsync(client, url, allowStale: false, destination, trackBytes: _ => null, cancellationToken);
    }

    public Task ReportAsync(DateTimeOffset savedUntil, CancellationToken cancellationToken) => LimitAsync(async token =>
    {
        await current!.NotifyAsync(url, $"backup/progress/{savedUntil.ToUnixTimeMilliseconds()}", token);
        return true;
    }, cancellationToken);

    public override string ToString() => url.Authority;

    private async Task<T> LimitAsync<T>(Func<CancellationToken, Task<T>> wait, CancellationToken cancellationToken)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        silence.CancelAfter(MaxSilence);
        try
        {
            return await wait(silence.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ToolException(ExitCode.Unavailable, $"{this} has been silent for {MaxSilence.TotalSeconds} s");
        }
        catch (IOException)
        {
            throw new ToolException(ExitCode.Unavailable, $"{this} has stopped sending entries");
        }
    }
}
