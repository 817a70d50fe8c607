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

        // An idle connection would keep the file descriptor of a browser that was refused.
        if (HttpProtocol.IsHttp11(response.HttpContext.Request.Protocol)) response.Headers.Connection = "close";
        response.HttpContext.Features.GetRequiredFeature<IHttpResponseBodyFeature>().DisableBuffering();
        WriteText("retry: 1000\n\n");
    }

    /// <summary>Writes an event. If its data cannot be serialized, this throws and writes nothing.</summary>
    /// <param name="type">The declared type of the data. By default its own class counts.</param>
    public void Write(string name, FeedPosition? position, object? data, Type? type = null) =>
        WriteEvent(name, position, JsonSerializer.SerializeToUtf8Bytes(data, json.GetTypeInfo(type ?? typeof(object))));

    /// <inheritdoc cref="Write" path="/summary"/>
    public void WriteJson(string name, Action<Utf8JsonWriter, JsonSerializerOptions> writeData)
    {
        var data = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(data, new() { Encoder = json.Encoder })) writeData(writer, json);
        WriteEvent(name, position: null, data.WrittenSpan.ToArray());
    }

    /// <summary>Writes a comment, which a browser ignores.</summary>
    public void WriteKeepAlive() => WriteText(":\n\n");

    /// <summary>Makes the browser wait longer before it reconnects, because the next attempt will probably fail too.</summary>
    public void DelayReconnection() => WriteText("retry: 5000\n\n");

    /// <summary>Waits until the connection has room again.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (unflushedBytes == 0) return;

        unflushedBytes = 0;
        await response.BodyWriter.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    private void WriteEvent(string name, FeedPosition? position, Span<byte> data)
    {
        // A line break would end the data. In JSON it can only be white space.
        data.Replace((byte)'\n', (byte)' ');
        data.Replace((byte)'\r', (byte)' ');

        // The id is last, because the SseParser of .NET 11 sets its LastEventId before the event is complete.
        WriteText($"event: {name}\ndata: ");
        response.BodyWriter.Write(data);
        unflushedBytes += data.Length;
        WriteText(position is null ? "\n\n" : $"\nid: {position}\n\n");
    }

    private void WriteText(string text) => unflushedBytes += Encoding.UTF8.GetBytes(text, response.BodyWriter);
}
