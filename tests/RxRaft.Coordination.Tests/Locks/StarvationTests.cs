using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.DistributedLock;

/// <summary>A holder in another process, in which no work item of the thread pool ever runs again. All connections use TLS.</summary>
/// <remarks>In a voter, a caller also keeps the thread on which it has continued.</remarks>
[Trait(Category.Name, Category.Slow)]
public sealed class StarvationTests
{
    [Fact]
    public async Task Client_without_a_thread_pool_renews_its_lock_and_connects_again()
    {
        await using var hosts = CreateHosts(voters: 1);
        var address = hosts.Options["Peers:1"] = hosts.GetAddress(S1).Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        using var holder = hosts.StartHolder(hosts.GetClientArguments($"Addresses:0={address}"));
        await hosts.Start(S1);
        Assert.Equal("held", await holder.ReadLineAsync());
        await hosts.ShutDown(S1);

        await hosts.Start(S1);

        Assert.Equal("renewed", await AskAsync(holder));
    }

    /// <remarks>With two voters, nothing is committed unless the starved one has connections in both directions.</remarks>
    [Fact]
    public async Task Voter_without_a_thread_pool_renews_its_lock_while_it_takes_over_from_a_leader_that_restarts()
    {
        await using var hosts = CreateHosts(voters: 2);
        using var holder = hosts.StartHolder(hosts.GetNodeArguments(S1));
        await hosts.Start(S2);
        Assert.Equal("held", await holder.ReadLineAsync());
        await hosts.ShutDown(S2);

        var restarted = await hosts.Start(S2);

        Assert.Equal("renewed", await AskAsync(holder));
        Assert.Null(await restarted.Services.GetRequiredService<RaftLockProvider>().CreateLock("a").TryAcquireAsync());
    }

    [Fact]
    public async Task Voter_without_a_thread_pool_serves_new_clients_and_their_waiters()
    {
        await using var hosts = CreateHosts(voters: 1);
        using var holder = hosts.StartHolder(hosts.GetNodeArguments(S1));
        Assert.Equal("held", await holder.ReadLineAsync());
        var client = await hosts.StartClient();
        var other = client.Services.GetRequiredService<RaftLockProvider>().CreateLock("b");

        var first = await other.AcquireAsync(MaxWait);
        var waiter = other.AcquireAsync(MaxWait);
        Assert.Null(await other.TryAcquireAsync());
        await first.DisposeAsync();

        await using var second = await waiter;
    }

    /// <remarks>The other leases are so long that no renewal reminds the leader of its timer.</remarks>
    [Fact]
    public async Task Leader_without_a_thread_pool_frees_the_lock_of_a_holder_that_has_died()
    {
        await using var hosts = new LockHosts(voters: 1);
        using var leader = hosts.StartHolder(hosts.GetNodeArguments(S1));
        Assert.Equal("held", await leader.ReadLineAsync());
        await using var survivor = hosts.Connect(expiry: TimeSpan.FromHours(1));
        RaftLockHandle abandoned;
        await using (var dying = hosts.Connect(expiry: TimeSpan.FromSeconds(1)))
            abandoned = await dying.CreateLock("b").AcquireAsync(MaxWait);

        await using var next = await survivor.CreateLock("b").AcquireAsync(TimeSpan.FromSeconds(30));

        Assert.True(next.FencingToken > abandoned.FencingToken);
    }

    [Fact]
    public async Task Holder_without_a_thread_pool_learns_that_its_lock_is_lost()
    {
        await using var hosts = CreateHosts(voters: 1);
        hosts.Lifetime = TimeSpan.FromSeconds(1);
        using var holder = hosts.StartHolder(hosts.GetClientArguments());
        var voter = await hosts.Start(S1);
        Assert.Equal("held", await holder.ReadLineAsync());

        await voter.StopAsync();

        Assert.Equal("lost", await AskAsync(holder));
    }

    private static LockHosts CreateHosts(int voters)
    {
        var hosts = new LockHosts(voters) { Lifetime = TimeSpan.FromSeconds(10), Options = { ["MinElectionTimeout"] = "00:00:00.300" } };
        hosts.UseTls();
        return hosts;
    }

    private static Task<string?> AskAsync(TestProcess holder)
    {
        holder.SendLine("");
        return holder.ReadLineAsync();
    }
}
