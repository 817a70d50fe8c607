using System.Collections.Concurrent;
using System.IO;
using System.Net.Http;
using System.Net.ServerSentEvents;
using System.Reactive.Linq;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>Reads the server-sent events as a browser behind a load balancer would: after a failure, at the next replica.</summary>
/// <remarks>Each order must be seen as unpaid, and then once with its final status. A reset may skip any of that.</remarks>
internal sealed class ShopBrowser(ShopProcesses shop, int firstReplica)
{
    private string? lastEventId;

    /// <summary>The latest status of each order.</summary>
    public ConcurrentDictionary<Guid, string> Orders { get; } = [];

    public int EventCount { get; private set; }

    /// <summary>The events that were repeated, or came without the one before.</summary>
    public int Gaps { get; private set; }

    /// <summary>The orders whose expiry arrived before their deadline, by this process's clock.</summary>
    public int Early { get; private set; }

    /// <summary>The resets, without the first load.</summary>
    public int Resets { get; private set; }

    public async Task RunAsync(CancellationToken stop)
    {
        for (var replica = firstReplica; !stop.IsCancellationRequested; replica = replica % ShopProcesses.Replicas.Length + 1)
        {
            try
            {
                await ReadAsync(replica, stop);
            }
            catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
            {
                await Observable.Timer(TimeSpan.FromMilliseconds(100));
            }
        }
    }

    private async Task ReadAsync(int replica, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, shop.GetUrl(replica, "events"));
        if (lastEventId is not null) request.Headers.Add("Last-Event-ID", lastEventId);
        using var response = await shop.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        response.EnsureSuccessStatusCode();
        await foreach (var item in SseParser.Create(await response.Content.ReadAsStreamAsync(stop)).EnumerateAsync(stop))
        {
            if (item.EventType == "reset") OnReset(JsonSerializer.Deserialize<ShopOrder[]>(item.Data, JsonSerializerOptions.Web)!);
            if (item.EventType == "applied") OnChange(JsonSerializer.Deserialize<ShopOrder>(item.Data, JsonSerializerOptions.Web)!);
            lastEventId = item.EventId ?? lastEventId;
        }
    }

    private void OnReset(ShopOrder[] orders)
    {
        if (lastEventId is not null) Resets++;
        Orders.Clear();
        foreach (var order in orders) Orders[order.Id] = order.Status;
    }

    private void OnChange(ShopOrder order)
    {
        EventCount++;
        var expectedBefore = order.Status == "Unpaid" ? null : "Unpaid";
        if ((Orders.TryGetValue(order.Id, out var before) ? before : null) != expectedBefore) Gaps++;
        if (order.Status == "Expired" && DateTimeOffset.UtcNow < order.PayBy) Early++;
        Orders[order.Id] = order.Status;
    }
}
