using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>Steps with the ledger, under the load of its clients.</summary>
internal abstract class LedgerScenario(IReadOnlyList<ServiceNode> nodes, LedgerClients clients, TimeSpan maxWait)
    : ServiceScenario(nodes, maxWait)
{
    protected LedgerClients Clients => clients;

    protected override void ThrowIfFailed() => Clients.ThrowIfFailed();

    protected async Task<Booking[][]> ReadReplicasAsync(IEnumerable<ServiceNode> running) => await Task.WhenAll(running.Select(async node =>
        JsonSerializer.Deserialize<Booking[]>(await WaitForAnswerAsync(node, "/bookings", 200, ""), JsonSerializerOptions.Web)!));

    protected Task WaitForBookingsAsync()
    {
        var target = Clients.Acknowledged.Count + Clients.BookingsPerSecond;
        return WaitUntilAsync($"{target} bookings have succeeded", () => Task.FromResult(Clients.Acknowledged.Count >= target));
    }
}
