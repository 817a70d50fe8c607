using System.Globalization;
using System.IO;
using System.Net;
using System.Threading.Tasks;

namespace RxRaft.Verification.Workers;

/// <summary>Serves a store over HTTP. A worker waits for each answer, so a late write belongs to work that still runs.</summary>
internal sealed class StoreServer : IDisposable
{
    private readonly HttpListener listener = new();

    public StoreServer(FencedStore store)
    {
        listener.Prefixes.Add(Url);
        listener.Start();
        _ = Task.Run(async () =>
        {
            while (true) Answer(await listener.GetContextAsync(), store);
        });
    }

    public string Url { get; } = $"http://{FreePorts.GetEndPoint()}/";

    public void Dispose() => listener.Close();

    private static void Answer(HttpListenerContext context, FencedStore store)
    {
        switch (context.Request.RawUrl?.Split('/'))
        {
            case [_, var process, "write", var resource, var token]: store.Write(process, resource, Parse(token)); break;
            case [_, var process, "settings", var value, var copy]: store.ReportSettings(process, Parse(value), Parse(copy)); break;
            default: context.Response.StatusCode = 404; break;
        }

        try
        {
            context.Response.ContentLength64 = 0;
            context.Response.Close();
        }
        catch (Exception failure) when (failure is HttpListenerException or IOException or ObjectDisposedException)
        {
            // The worker was killed.
        }
    }

    private static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);
}
