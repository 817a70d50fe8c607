using System.CommandLine;
using System.Net;
using System.Text;

namespace RxRaft.Tool;

/// <summary>Passes the dashboard of a node to a browser on this machine, which then needs no certificate or token.</summary>
internal static class DashboardCommand
{
    private const int DefaultPort = 5099;

    public static Command Create()
    {
        var port = new Option<ushort>("--port") { Description = "The port on this machine.", DefaultValueFactory = _ => DefaultPort };
        return new Command("dashboard", "Show the dashboard of a node in your browser, until Ctrl+C.") { port }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var node = (await client.AskAllAsync(cancellationToken)).RequireOneCluster()[0].Url;

                // The secret path keeps out other users of this machine, and foreign pages in the browser.
                var root = new Uri($"http://127.0.0.1:{input.GetValue(port)}/{Guid.NewGuid():N}/");
                using var listener = Listen(root);
                output.Print(new { Url = root }, $"Open {root}");
                while (true)
                    _ = ForwardAsync(await listener.GetContextAsync().WaitAsync(cancellationToken), client, node, cancellationToken);
            });
    }

    private static HttpListener Listen(Uri root)
    {
        var listener = new HttpListener();
        try
        {
            listener.Prefixes.Add($"{root}");
            listener.Start();
            return listener;
        }
        catch (HttpListenerException failure)
        {
            throw new ToolException(ExitCode.Usage, $"Cannot listen at the port {root.Port} ({failure.Message}): choose another --port");
        }
    }

    /// <remarks>It only reads, and only below the dashboard: <see cref="Uri"/> has already resolved each <c>..</c> in the path.</remarks>
    private static async Task ForwardAsync(HttpListenerContext browser, ClusterClient client, Uri node, CancellationToken cancellationToken)
    {
        using var response = browser.Response;
        try
        {
            var file = string.Concat(browser.Request.Url!.Segments.Skip(2));
            using var answer = await client.DownloadAsync(node, $"dashboard/{file}", cancellationToken);
            response.ContentType = answer.Content.Headers.ContentType?.ToString();
            foreach (var (name, values) in answer.Headers.Where(header => header.Key is "Content-Security-Policy" or "Cache-Control"))
                response.AddHeader(name, string.Join(", ", values));
            await answer.Content.CopyToAsync(response.OutputStream, cancellationToken);
        }
        catch (ToolException failure)
        {
            response.StatusCode = (int)HttpStatusCode.BadGateway;
            response.ContentType = "text/plain; charset=utf-8";
            await response.OutputStream.WriteAsync(Encoding.UTF8.GetBytes(failure.Message), cancellationToken);
        }
    }
}
