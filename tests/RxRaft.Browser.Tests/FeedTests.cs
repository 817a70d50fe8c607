using System.IO;
using System.Net.Http;
using System.Net.ServerSentEvents;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Browser;

/// <summary>The feed of the order service, in processes of its own. Not a <see cref="PageTest"/>, because requests must fail.</summary>
[Collection(nameof(PublishedSite))]
public sealed class FeedTests(PublishedSite site) : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private readonly int basePort = FreePorts.GetConsecutivePorts(7).Head;       // the proxy has this one
    private readonly string folder = site.CreateFolder();
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly CompositeDisposable resources = [];

    private string ProxyUrl => $"http://127.0.0.1:{basePort}";

    public void Dispose()
    {
        resources.Dispose();
        http.Dispose();
    }

    [Fact]
    public async Task Page_and_snippet_continue_without_a_gap_after_haproxy_has_answered_with_errors()
    {
        SetDefaultExpectTimeout((float)MaxWait.TotalMilliseconds);
        var replicas = await Task.WhenAll(StartReplicaAsync(1), StartReplicaAsync(2), StartReplicaAsync(3));
        await StartProxyAsync();
        await using var browser = await site.Browser.NewContextAsync();
        var page = await browser.NewPageAsync();
        await page.GotoAsync(ProxyUrl);
        await page.EvaluateAsync($$"""
            () => {
              const output = document.body.appendChild(document.createElement("output"));
              const showBalance = data => output.append(`${data.item ?? "reset"};`);
              const addToBalance = showBalance;
              {{ReadSnippet()}}
            }
            """);
        await Expect(page.Locator("#connection")).ToHaveTextAsync("live");
        await Expect(page.Locator("output")).ToHaveTextAsync("reset;");
        await PlaceAsync(replica: 1, "tea");
        await Expect(page.Locator("output")).ToHaveTextAsync("reset;tea;");

        var errors = Task.WhenAll(WaitForErrorAsync("/events"), WaitForErrorAsync("/accounts/ada/events"));
        replicas[0].Kill();
        await errors;
        await PlaceAsync(replica: 2, "milk");
        await StartReplicaAsync(1);

        await Expect(page.Locator("output")).ToHaveTextAsync("reset;tea;milk;");
        await Expect(page.Locator("#events td:first-child")).ToHaveTextAsync(["milk", "tea", "0 orders"]);
        await Expect(page.Locator("#connection")).ToHaveTextAsync("live");

        Task WaitForErrorAsync(string path) =>
            page.WaitForResponseAsync(response => response.Status == 503 && new Uri(response.Url).AbsolutePath == path);
    }

    [Fact]
    public async Task Replica_that_is_short_of_descriptors_refuses_new_browsers_and_serves_the_others()
    {
        const int Descriptors = 600;
        var replicas = await Task.WhenAll(StartReplicaAsync(1, Descriptors), StartReplicaAsync(2), StartReplicaAsync(3));
        await PlaceAsync(replica: 1, "tea");
        await using var first = (await OpenFeedAsync()).EnumerateAsync().GetAsyncEnumerator();
        Assert.True(await first.MoveNextAsync());

        var served = 0;
        for (var browser = 0; browser < Descriptors; browser++)
            if (await (await OpenFeedAsync()).EnumerateAsync().AnyAsync()) served++;
        await PlaceAsync(replica: 1, "milk");

        Assert.InRange(served, 50, Descriptors - 128);
        await replicas[0].WaitForLine("refuses a browser.*short of file descriptors");
        while (!first.Current.Data.Contains("milk", StringComparison.Ordinal)) Assert.True(await first.MoveNextAsync());
    }

    private static string ReadSnippet()
    {
        var page = File.ReadAllText(Path.Combine(SourceTree.Root, "src/docs/guides/change-feed.md"));
        return Regex.Match(page, @"```js\s(.*?)```", RegexOptions.Singleline).Groups[1].Value;
    }

    private static async Task RepeatUntilServedAsync(Func<Task<HttpResponseMessage>> send) => await Observable.FromAsync(send)
        .Do(response => response.EnsureSuccessStatusCode())
        .RetryWhen(failures => failures.Delay(TimeSpan.FromMilliseconds(100)))
        .Timeout(MaxWait);

    private string GetUrl(int replica) => $"http://127.0.0.1:{basePort + replica}";

    private async Task<SseParser<string>> OpenFeedAsync()
    {
        var stream = await http.GetStreamAsync($"{GetUrl(1)}/events");
        resources.Add(stream);
        return SseParser.Create(stream);
    }

    private Task PlaceAsync(int replica, string item)
    {
        var url = $"{GetUrl(replica)}/orders/{Guid.NewGuid()}?item={item}&seconds=3600";
        return RepeatUntilServedAsync(() => http.PutAsync(url, content: null));
    }

    private async Task<TestProcess> StartReplicaAsync(int id, int descriptors = 1_024)
    {
        var process = new TestProcess(Programs.Create(
            "sh", "-c", $"ulimit -n {descriptors} && exec \"$0\" \"$@\"", Programs.Dotnet().TargetFilePath,
            Path.Combine(AppContext.BaseDirectory, "RxRaft.Samples.Orders.dll"),
            $"--Replica={id}", $"--Port={basePort}", $"--Data={folder}", "--StopWithParent=true"));
        resources.Add(process);
        await RepeatUntilServedAsync(() => http.GetAsync($"{GetUrl(id)}/orders"));
        return process;
    }

    /// <summary>The proxy knows only the first replica, so that the other two can take an order while the browser is away.</summary>
    private async Task StartProxyAsync()
    {
        var file = Path.Combine(folder, "haproxy.cfg");
        await File.WriteAllTextAsync(file, $$"""
            global
              maxconn 100
            listen orders
              mode http
              bind 127.0.0.1:{{basePort}}
              retries 0
              timeout connect 10s
              timeout client 1m
              timeout server 1m
              http-request set-path /events if { path /accounts/ada/events }
              server first 127.0.0.1:{{basePort + 1}}

            """);
        var program = File.Exists("/usr/sbin/haproxy") ? "/usr/sbin/haproxy" : "haproxy";       // on Debian only root has it on the PATH
        resources.Add(new TestProcess(Programs.Create(program, "-db", "-f", file), package: "haproxy"));
        await RepeatUntilServedAsync(() => http.GetAsync(ProxyUrl));
    }
}
