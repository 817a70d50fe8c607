using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RxRaft.Storage;

namespace RxRaft.AspNetCore;

/// <summary>Serves <c>rxraft backup --follow</c>.</summary>
internal sealed class BackupEndpoints(RaftOperations operations)
{
    public async Task<IResult> GetEntries(string? after, HttpResponse response, CancellationToken aborted)
    {
        ClusterPosition? start = after is null ? null
            : FeedPosition.TryParse(after, out var position) ? new(position.History, position.Entry)
            : throw new BadHttpRequestException($"after is '{after}': it must be a position, as in the change feed");

        RaftEndpoints.AbortWhenHostStops(response);
        response.HttpContext.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        var blocks = operations.BackupSource.ReadEntriesAsync(start, aborted).GetAsyncEnumerator(aborted);
        response.RegisterForDisposeAsync(blocks);

        // Before the response begins, so that a node without a leader answers with a problem.
        await blocks.MoveNextAsync().ConfigureAwait(false);
        return Results.Stream(body => WriteAsync(blocks, body, aborted), "application/octet-stream");
    }

    public async Task<IResult> ReportProgress(string unixMilliseconds, CancellationToken aborted)
    {
        if (!long.TryParse(unixMilliseconds, NumberStyles.None, CultureInfo.InvariantCulture, out var time)
            || time > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            throw new BadHttpRequestException($"The time is '{unixMilliseconds}': it must be the number of milliseconds since 1970");

        await operations.BackupSource.ReportAsync(DateTimeOffset.FromUnixTimeMilliseconds(time), aborted).ConfigureAwait(false);
        return Results.NoContent();
    }

    private static async Task WriteAsync(IAsyncEnumerator<EntryBlock> blocks, Stream body, CancellationToken aborted)
    {
        try
        {
            do
            {
                await body.WriteAsync(blocks.Current.Encode(), aborted).ConfigureAwait(false);
                await body.FlushAsync(aborted).ConfigureAwait(false);
            }
            while (await blocks.MoveNextAsync().ConfigureAwait(false));
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException or OperationCanceledException)
        {
            // The backup has gone, or continues at another node.
        }
    }
}
