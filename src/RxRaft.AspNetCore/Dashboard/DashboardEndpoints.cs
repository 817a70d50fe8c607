using System.Collections.Frozen;
using System.Collections.Generic;
using System.IO;
using System.Security.Cryptography;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;

namespace RxRaft.AspNetCore;

/// <summary>Serves the dashboard: a page that is rendered on the server, and the files that are embedded in this assembly.</summary>
internal static class DashboardEndpoints
{
    /// <summary>The last segment of the page's path.</summary>
    public const string Segment = "dashboard";

    private const int MaxRows = 100;

    private const string SecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; "
        + "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'self'";

    private static readonly FrozenDictionary<string, IResult> Files = typeof(DashboardEndpoints).Assembly.GetManifestResourceNames()
        .ToFrozenDictionary(name => name.Replace('\\', '/'), LoadFile);

    /// <exception cref="RaftRequestException">The node has not started.</exception>
    public static async Task<IResult> GetPage(
        IServiceProvider nodeServices, Func<HttpContext, Task<bool>> maySeeData, HttpContext http, CancellationToken aborted)
    {
        var node = nodeServices.GetRequiredService<HostedOperators>().Handler;
        var (status, history) = await node.Status.CollectWithHistoryAsync(aborted).ConfigureAwait(false);
        var showsData = await maySeeData(http).ConfigureAwait(false);
        var model = new DashboardModel(status, history, DateTimeOffset.UtcNow)
        {
            Tables = showsData ? TableReports.Create(node.Node, MaxRows) : null,
            Jobs = showsData ? [.. RaftJobOperations.GetJobs(node.Node)] : [],
            End = node.Node.Completion switch { { IsFaulted: true } => "halted", { IsCompleted: true } => "stopped", _ => null },

            // Relative, so that it also works behind a proxy that removes a prefix.
            FilePrefix = http.Request.Path.Value?.EndsWith('/') == true ? "" : Segment + "/",
        };

        http.Response.Headers.Append(HeaderNames.ContentSecurityPolicy, SecurityPolicy);
        return Results.Content(await RenderAsync(model, http.RequestServices).ConfigureAwait(false), "text/html; charset=utf-8");
    }

    public static IResult GetFile(string file, HttpResponse response)
    {
        response.Headers.CacheControl = "private, no-cache";        // the browser asks with the ETag, so it notices an upgrade
        return Files.TryGetValue(file, out var result) ? result : Results.NotFound();
    }

    /// <remarks>A parameter of a component must be public, but a cascading one need not. So the model can stay internal.</remarks>
    private static async Task<string> RenderAsync(DashboardModel model, IServiceProvider services)
    {
        RenderFragment page = builder =>
        {
            builder.OpenComponent<DashboardPage>(0);
            builder.CloseComponent();
        };
        var parameters = ParameterView.FromDictionary(
            new Dictionary<string, object?> { ["Value"] = model, ["ChildContent"] = page });

        var renderer = new HtmlRenderer(services, services.GetRequiredService<ILoggerFactory>());
        await using var disposal = renderer.ConfigureAwait(false);
        return await renderer.Dispatcher.InvokeAsync(async () =>
            (await renderer.RenderComponentAsync<CascadingValue<DashboardModel>>(parameters).ConfigureAwait(true)).ToHtmlString())
            .ConfigureAwait(false);
    }

    private static IResult LoadFile(string name)
    {
        using var stream = typeof(DashboardEndpoints).Assembly.GetManifestResourceStream(name)!;
        var bytes = new BinaryReader(stream).ReadBytes((int)stream.Length);
        new FileExtensionContentTypeProvider().TryGetContentType(name, out var type);
        return Results.Bytes(bytes, type, entityTag: new($"\"{Convert.ToHexString(SHA256.HashData(bytes), 0, 8)}\""));
    }
}
