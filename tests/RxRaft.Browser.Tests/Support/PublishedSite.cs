using System.IO;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Extensions.Logging;

namespace RxRaft.Browser;

/// <summary>Publishes the playground, serves its files below a folder as a static host would, and starts Chromium.</summary>
/// <remarks><c>RXRAFT_SITE</c> names a <c>wwwroot</c> that is already published, and <c>RXRAFT_CHROMIUM</c> the browser.</remarks>
public sealed class PublishedSite : IAsyncLifetime
{
    private static readonly string[] BrowserNames = ["chromium", "google-chrome", "chromium-browser"];
    private static readonly string Manual = Path.Combine(SourceTree.Root, "artifacts", "site");
    private static readonly string? Published = Environment.GetEnvironmentVariable("RXRAFT_SITE");

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-browser-");
    private WebApplication? server;
    private IPlaywright? playwright;

    public IBrowser Browser { get; private set; } = null!;

    public string Url => server!.Urls.Single() + "/playground/";

    /// <summary>Returns the address of the manual in <c>artifacts/site</c>. Builds it, unless a published site is named.</summary>
    public async Task<string> GetManualUrlAsync()
    {
        if (Published is null || !Directory.Exists(Manual))
            await Programs.Create(Path.Combine(SourceTree.Root, ".ci/site"), "--without-playground").RunAsync();
        return server!.Urls.Single() + "/manual/";
    }

    public string CreateFolder() => directory.CreateSubdirectory(Path.GetRandomFileName()).FullName;

    public async ValueTask InitializeAsync()
    {
        playwright = await Playwright.CreateAsync();
        Browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = FindChromium() });

        var root = Published ?? await PublishAsync();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        server = builder.Build();
        server.Urls.Add("http://127.0.0.1:0");
        server.MapGet("/playground/{**path}", (string? path, HttpResponse response) => Serve(root, path ?? "index.html", response));
        server.MapGet("/manual/{**path}", (string? path, HttpResponse response) => Serve(Manual, path ?? "index.html", response));
        await server.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (Browser is not null) await Browser.DisposeAsync();
        playwright?.Dispose();
        if (server is not null) await server.DisposeAsync();
        directory.Delete(recursive: true);
    }

    /// <summary>Sends the Brotli file that <c>dotnet publish</c> has put beside a file, if there is one.</summary>
    private static IResult Serve(string root, string path, HttpResponse response)
    {
        var file = Path.GetFullPath(path, root);
        if (!file.StartsWith(root, StringComparison.Ordinal) || !File.Exists(file)) return Results.NotFound();

        new FileExtensionContentTypeProvider().TryGetContentType(file, out var type);
        if (!File.Exists(file + ".br")) return Results.File(file, type);

        response.Headers.ContentEncoding = "br";
        return Results.File(file + ".br", type);
    }

    private async Task<string> PublishAsync()
    {
        var output = CreateFolder();
        await Programs.Dotnet("publish", "samples/RxRaft.Samples.Playground", "-o", output, "--disable-build-servers")
            .WithWorkingDirectory(SourceTree.Root).RunAsync();
        return Path.Combine(output, "wwwroot");
    }

    private static string FindChromium() =>
        Environment.GetEnvironmentVariable("RXRAFT_CHROMIUM")
        ?? BrowserNames
            .SelectMany(_ => Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator), (name, dir) => Path.Combine(dir, name))
            .FirstOrDefault(File.Exists)
        ?? throw new InvalidOperationException("Chromium is not on the PATH: install it, or set RXRAFT_CHROMIUM to its file.");
}

[CollectionDefinition(nameof(PublishedSite))]
public sealed class PublishedSiteCollection : ICollectionFixture<PublishedSite>;
