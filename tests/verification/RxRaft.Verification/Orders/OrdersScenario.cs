using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Http;
using System.Net.Http.Json;
using System.Reactive.Linq;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>Places and pays orders all the time, while the leadership is handed over and processes are killed.</summary>
internal sealed class OrdersScenario(ShopProcesses shop)
{
    private const int Customers = 6;
    private const int Domains = 16;
    private const int Rounds = 3;

    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan Uptime = TimeSpan.FromSeconds(1.5);

    /// <summary>Only a failed run waits that long.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly ConcurrentQueue<(Guid, string)> acknowledged = [];
    private readonly List<string> problems = [];
    private readonly ShopBrowser[] browsers = [.. ShopProcesses.Replicas.Select(replica => new ShopBrowser(shop, replica))];

    public async Task<OrdersAudit> RunAsync()
    {
        int[] all = [ShopProcesses.Projection, .. ShopProcesses.Replicas];
        shop.SetDeadServer(isDead: true);
        foreach (var process in all) shop.Start(process);
        await WaitForReplicasAsync();

        using var stopCustomers = new CancellationTokenSource();
        using var stopBrowsers = new CancellationTokenSource();
        var browsing = Task.WhenAll(browsers.Select(browser => browser.RunAsync(stopBrowsers.Token)));
        var buying = Task.WhenAll(Enumerable.Range(0, Customers).Select(_ => BuyAsync(stopCustomers.Token)));
        try
        {
            await HandOverAsync();
            var metrics = await RepeatAsync(_ => shop.Http.GetStringAsync(shop.GetUrl(ShopProcesses.Preferred, "metrics")));
            problems.AddRange(OutboxAudit.FindProblems(await ReadOrdersAsync(), metrics, shop));
            shop.SetDeadServer(isDead: false);

            for (var round = 0; round < Rounds - 1; round++) await KillOneOfEachAsync();

            var resetsBefore = OrdersAudit.CountResets(shop, browsers);
            await KillAndRestartAsync("everything", all);
            var allowedResets = OrdersAudit.CountResets(shop, browsers) - resetsBefore;
            await KillOneOfEachAsync();

            await stopCustomers.CancelAsync();
            await buying;
            return await AuditAsync(allowedResets);
        }
        finally
        {
            await Task.WhenAll(stopCustomers.CancelAsync(), stopBrowsers.CancelAsync());
            await browsing;
        }
    }

    private async Task HandOverAsync()
    {
        await WaitForLeaderAsync(ShopProcesses.Preferred);
        Console.WriteLine($"Stopping the leader S{ShopProcesses.Preferred} with SIGTERM, and letting it return as the preferred leader");
        await shop.TerminateAsync(ShopProcesses.Preferred);
        shop.Start(ShopProcesses.Preferred);
        await WaitForLeaderAsync(ShopProcesses.Preferred);

        foreach (var target in new[] { ShopProcesses.Preferred + 1, ShopProcesses.Preferred })
        {
            Console.WriteLine($"Transferring the leadership to S{target}");
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });       // a drain outlasts the customers' timeout
            using var response = await http.PutAsJsonAsync(shop.GetUrl(target, "raft/leader"), new { id = target });
            if (!response.IsSuccessStatusCode) throw new DeployException($"No transfer: {await response.Content.ReadAsStringAsync()}");
            await WaitForLeaderAsync(target);
        }
    }

    /// <summary>Waits until a replica is the leader, and has had time for the mails that the hand-over has held up.</summary>
    private async Task WaitForLeaderAsync(int replica)
    {
        await RepeatAsync(async _ => await FindLeaderAsync() == replica ? replica : throw new IOException($"S{replica} is not the leader"));
        await Observable.Timer(4 * Uptime);
    }

    private async Task<ShopOrder[]> ReadOrdersAsync() =>
        (await RepeatAsync(replica => shop.Http.GetFromJsonAsync<ShopOrder[]>(shop.GetUrl(replica, "orders"))))!;

    private async Task KillOneOfEachAsync()
    {
        var leader = await FindLeaderAsync();
        await KillAndRestartAsync($"the leader S{leader}", leader);

        var follower = await FindLeaderAsync() % ShopProcesses.Replicas.Length + 1;
        await KillAndRestartAsync($"the follower S{follower} and the projection", follower, ShopProcesses.Projection);
    }

    private async Task KillAndRestartAsync(string name, params int[] processes)
    {
        Console.WriteLine($"Killing {name}, after {acknowledged.Count} changes");
        foreach (var process in processes) shop.Kill(process);
        await Observable.Timer(Downtime);
        foreach (var process in processes) shop.Start(process);
        await WaitForReplicasAsync();
        await Observable.Timer(Uptime);
    }

    /// <summary>Repeats the audit until the last timers, mails, events and rows have had their time.</summary>
    private async Task<OrdersAudit> AuditAsync(int allowedResets)
    {
        for (var watch = Stopwatch.StartNew(); ; await Observable.Timer(TimeSpan.FromSeconds(1)))
        {
            var orders = await ReadOrdersAsync();
            var otherResets = OrdersAudit.CountResets(shop, browsers) - allowedResets;
            var audit = new OrdersAudit(orders, acknowledged, shop, browsers, otherResets, problems);
            if (!audit.IsClean && watch.Elapsed < Patience / 2) continue;

            Console.WriteLine(
                $"{orders.Length} orders, {orders.Count(order => order.Status == "Expired")} expired; {shop.ReadMails().Count} mails, "
                + $"{shop.ReadRows().Count} rows, {browsers.Sum(browser => browser.EventCount)} events in {browsers.Length} browsers");
            return audit;
        }
    }

    private async Task BuyAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var id = Guid.NewGuid();
            var domain = Random.Shared.Next(Domains) is > 0 and var number ? $"server{number}.example" : ShopProcesses.DeadDomain;
            await SendAsync(HttpMethod.Put, $"orders/{id}?item=tea&seconds={Random.Shared.Next(1, 5)}&email=a@{domain}");
            acknowledged.Enqueue((id, "Unpaid"));
            await Observable.Timer(TimeSpan.FromMilliseconds(Random.Shared.Next(60)));
            if (Random.Shared.Next(2) == 0 && await SendAsync(HttpMethod.Post, $"orders/{id}/payment")) acknowledged.Enqueue((id, "Paid"));
        }
    }

    /// <returns>False if the order has expired.</returns>
    private async Task<bool> SendAsync(HttpMethod method, string path) => HttpStatusCode.Conflict != await RepeatAsync(async replica =>
    {
        using var response = await shop.Http.SendAsync(new(method, shop.GetUrl(replica, path)));
        return response.StatusCode == HttpStatusCode.Conflict ? response.StatusCode : response.EnsureSuccessStatusCode().StatusCode;
    });

    private Task<int> FindLeaderAsync() => RepeatAsync(async replica =>
    {
        var status = await shop.Http.GetFromJsonAsync<JsonElement>(shop.GetUrl(replica, "raft"));
        return status.GetProperty("leader") is { ValueKind: JsonValueKind.Number } leader
            ? leader.GetInt32()
            : throw new HttpRequestException("there is no leader");
    });

    private Task<string[]> WaitForReplicasAsync() => Task.WhenAll(ShopProcesses.Replicas.Select(replica =>
        RepeatAsync(_ => shop.Http.GetStringAsync(shop.GetUrl(replica, "orders")))));

    /// <summary>Repeats a request at random replicas until one answers.</summary>
    private static async Task<T> RepeatAsync<T>(Func<int, Task<T>> request)
    {
        for (var watch = Stopwatch.StartNew(); ; await Observable.Timer(TimeSpan.FromMilliseconds(100)))
        {
            try
            {
                return await request(Random.Shared.GetItems(ShopProcesses.Replicas, 1)[0]);
            }
            catch (Exception failure) when (failure is HttpRequestException or IOException or TaskCanceledException)
            {
                if (watch.Elapsed > Patience) throw new DeployException($"No answer for {Patience.TotalSeconds} s: {failure.Message}");
            }
        }
    }
}
