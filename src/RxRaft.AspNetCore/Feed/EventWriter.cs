using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RxRaft.AspNetCore;

/// <summary>Writes server-sent events, many with one flush. Not thread-safe.</summary>
internal sealed class EventWriter(HttpResponse response, JsonSerializerOptions json)
{
    private const int MaxUnflushedBytes = 32 << 10;

    private long unflushedBytes;

    /// <summary>Whether the events must be flushed before more are written, so that a slow browser costs little memory.</summary>
    public bool IsFull => unflushedBytes >= MaxUnflushedBytes;

    /// <summary>Begins the response. Its status is always 200, because an <c>EventSource</c> gives up for good after any other.</summary>
    public void Start()
    {
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-cache,no-store";
        response.Headers["X-Accel-Buffering"] = "no";       // for nginx
        response.HttpContext.Features.GetRequiredFeature<IHttpResponseBodyFeature>().DisableBuffering();
        WriteText("retry: 1000\n\n");
    }

    public void Write(string name, FeedPosition position, object? data)
    {
        // A line break would end the data. In JSON it can only be white space.
        var bytes = JsonSerializer.SerializeToUtf8Bytes(data, json);
        bytes.AsSpan().Replace((byte)'\n', (byte)' ');
        bytes.AsSpan().Replace((byte)'\r', (byte)' ');

        WriteText($"event: {name}\nid: {position}\ndata: ");
        response.BodyWriter.Write(bytes);
        unflushedBytes += bytes.Length;
        WriteText("\n\n");
    }

    /// <summary>Waits until the connection has room again.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (unflushedBytes == 0) return;

        unflushedBytes = 0;
        await response.BodyWriter.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    private void WriteText(string text) => unflushedBytes += Encoding.UTF8.GetBytes(text, response.BodyWriter);
}
