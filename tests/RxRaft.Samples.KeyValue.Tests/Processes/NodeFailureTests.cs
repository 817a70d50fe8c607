using System.Linq;
using System.Threading.Tasks;
using RxRaft.Testing;
using StackExchange.Redis;

namespace RxRaft.Samples.KeyValue;

/// <summary>The guarantees for clients while node processes are killed.</summary>
[Collection(RealTimeCollection.Name)]
[Trait(Category.Name, Category.Slow)]
public sealed class NodeFailureTests
{
    private const int KilledBySignal = 128 + 9;             // the exit code after SIGKILL

    [Fact]
    public async Task Killed_leaders_lose_no_acknowledged_write_and_history_is_linearizable()
    {
        using var cluster = new StoreCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.WaitForLeaderAsync(reportingNode: 1);
        await using var load = await ClientLoad.StartAsync(cluster, workerCount: 6);

        for (var kills = 0; kills < 2; kills++)
        {
            await load.WaitForRequestsAsync(150);
            var leader = await cluster.WaitForLeaderAsync(reportingNode: 1 + kills % 3);
            cluster[leader].Kill();
            Assert.Equal(KilledBySignal, await cluster[leader].WaitForExit());
            await load.WaitForRequestsAsync(150);           // served by the other two nodes
            await cluster.StartAsync(leader);
        }

        await load.WaitForRequestsAsync(150);
        await load.StopAsync();

        Assert.True(load.AcknowledgedWrites.Count > 50, $"only {load.AcknowledgedWrites.Count} writes were acknowledged");
        for (var id = 1; id <= 3; id++) Assert.Empty(await load.FindLostWritesAsync(cluster, id));
        var result = LinearizabilityChecker.Check(load.History, RegisterModel.Instance);
        Assert.True(result is LinearizabilityResult<RegisterCommand, string>.Linearizable, $"{result}");
    }

    [Fact]
    public async Task Errors_without_a_quorum_tell_whether_a_write_may_have_happened()
    {
        // The leader steps down one election timeout after it has lost its quorum. The timeout is long, so that the leader receives the
        // first write before that, even on a busy computer.
        using var cluster = new StoreCluster("--timeout", "1500", "--election-ms", "1000-1200");
        await cluster.StartAsync(1, 2, 3);
        var leader = await cluster.WaitForLeaderAsync(reportingNode: 1);
        await using var client = await cluster.ConnectAsync(leader);
        var database = client.GetDatabase();
        Assert.True(await database.StringSetAsync("k", "before"));

        foreach (var follower in Enumerable.Range(1, 3).Where(id => id != leader)) cluster[follower].Kill();
        var unknownOutcome = await Assert.ThrowsAsync<RedisServerException>(() => database.StringSetAsync("k", "maybe"));
        var rejectedWrite  = await Assert.ThrowsAsync<RedisServerException>(() => database.StringSetAsync("k", "never"));
        var rejectedRead   = await Assert.ThrowsAsync<RedisServerException>(() => database.StringGetAsync("k"));

        Assert.StartsWith(
            "UNKNOWN no answer within 1500 ms: the write may have been applied", unknownOutcome.Message, StringComparison.Ordinal);
        Assert.StartsWith(
            "TRYAGAIN no leader found within 1500 ms; nothing was written", rejectedWrite.Message, StringComparison.Ordinal);
        Assert.StartsWith("TRYAGAIN no answer within 1500 ms; nothing was read", rejectedRead.Message, StringComparison.Ordinal);

        await cluster.StartAsync(Enumerable.Range(1, 3).First(id => id != leader));
        Assert.Contains(await ReadAfterElectionAsync(database, "k"), (string[])["before", "maybe"]);
    }

    private static async Task<string?> ReadAfterElectionAsync(IDatabase database, string key)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await database.StringGetAsync(key);
            }
            catch (RedisServerException error) when (error.Message.StartsWith("TRYAGAIN", StringComparison.Ordinal) && attempt < 40)
            {
                // There was no leader during the whole timeout of the request.
            }
        }
    }
}
