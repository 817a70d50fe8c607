using System.Reactive.Linq;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using RxRaft.Releases.Domain;

namespace RxRaft.Releases.Writer;

/// <summary>Reads all that a cluster stores through the public API, as JSON. No value depends on the time at which it is read.</summary>
/// <remarks>The files of earlier releases have these names, so only add to them. Dictionaries become lists, whose lengths count.</remarks>
public static class StoredValues
{
    private static readonly JsonSerializerOptions Json = new()
    {
        Converters = { new JsonStringEnumConverter() },
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        IncludeFields = true,
        WriteIndented = true,
    };

    private static IAsyncEnumerable<int> Rounds => AsyncEnumerable.Range(1, ShopHistory.Rounds);

    public static async Task<JsonObject> ReadAsync(ShopNode node)
    {
        var workers = node.Services.GetRequiredService<RaftWorkers>();
        var settings = await node.Services.GetRequiredService<RaftSettings>().ReadAsync();
        await using var orleans = new OrleansTables(node.Address);
        return new()
        {
            // The keys come first, so that the states show a command that is applied again.
            ["Keys"] = ToJson(await ReadRoundsAsync(round => ShopHistory.ProposeKeyedAsync(node, round))),
            ["Stream"] = await ReadStreamPositionAsync(node),
            ["Shop"] = Describe(await node.Shop.ReadStateAsync()),
            ["Tickets"] = ToJson(await node.Tickets.ReadStateAsync()),
            ["Locks"] = await ReadLockRequestsAsync(node),
            ["Workers"] = ToJson(await workers.ObserveMembers(ShopClient.Group).FirstAsync()),
            ["Partitions"] = ToJson(await workers.ObserveOwners(ShopClient.Group).FirstAsync()),
            ["Jobs"] = ToJson(await node.Operations.GetJobsAsync()),
            ["Settings"] = ToJson(settings.OrderBy(setting => setting.Key, StringComparer.Ordinal)),
            ["SettingsHistory"] = await node.GetAsync("settings/history"),
            ["Silos"] = ToJson(await orleans.ReadSilosAsync()),
            ["Grains"] = ToJson(await ReadRoundsAsync(orleans.ReadGrainAsync)),
            ["Cluster"] = await ReadClusterAsync(node),
        };
    }

    public static JsonNode Describe(ShopState state) => ToJson(new
    {
        Values = state.Values.ToList(),
        Orders = state.Orders.Values.OrderBy(order => order.Id),
        Customers = state.Customers.Order(StringComparer.Ordinal),
        state.Receipts,
        state.Revenue,
    });

    public static JsonNode ToJson<T>(T value) => JsonSerializer.SerializeToNode(value, Json)!;

    /// <summary>Returns the holders of all locks with their fencing tokens, and the waiters with the token 0.</summary>
    public static async Task<JsonArray> ReadLockRequestsAsync(ShopNode node)
    {
        var state = await node.GetAsync("state?stateMachine=locks");
        return state["Requests"]!.DeepClone().AsArray();
    }

    internal static string Format(JsonNode values) => values.ToJsonString(Json) + "\n";

    private static async Task<List<T>> ReadRoundsAsync<T>(Func<int, Task<T>> read) =>
        await Rounds.Select(async (int round, CancellationToken _) => await read(round)).ToListAsync();

    private static async Task<long> ReadStreamPositionAsync(ShopNode node)
    {
        var position = 0L;
        try
        {
            await node.Shop.ProposeResumable(ShopHistory.Stream, GetRemaining).CountAsync();
            return position;
        }
        catch (CommandStreamException failure) when (failure.InnerException is RaftRequestException { Failure: RequestFailure.Rejected })
        {
            return position + 1;        // from library level 2, the stream asks for its last command again
        }

        IAsyncEnumerable<ICommand<ShopState>> GetRemaining(long applied)
        {
            position = applied;
            return AsyncEnumerable.Empty<ICommand<ShopState>>();
        }
    }

    private static async Task<JsonNode> ReadClusterAsync(ShopNode node)
    {
        var status = await node.Operations.GetStatusAsync();
        var members = status.Members.Select(member => new { member.Id, member.IsVoter });
        return ToJson(new { status.Cluster, status.Node.ClusterIdentity, status.FeatureLevel, Members = members });
    }
}
