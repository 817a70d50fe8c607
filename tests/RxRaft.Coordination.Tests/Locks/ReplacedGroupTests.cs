using System.IO;
using System.Threading.Tasks;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.DistributedLock;

/// <summary>A real voter that loses its data while its clients keep running.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class ReplacedGroupTests : IAsyncLifetime
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(10);

    private readonly LockHosts hosts = new(voters: 1);

    public async ValueTask InitializeAsync()
    {
        await hosts.Start(S1);
        await GetTokenInNewProcess();
        await Restart(() => hosts.CopyDirectory(S1, "copy"));
    }

    public ValueTask DisposeAsync() => hosts.DisposeAsync();

    [Fact]
    public async Task Holder_loses_its_lock_in_a_loss_of_data_and_the_waiter_gets_a_higher_token()
    {
        await using var locks = hosts.Connect(Expiry);
        var holder = await locks.CreateLock("a").AcquireAsync(MaxWait);
        var waiter = locks.CreateLock("a").AcquireAsync(MaxWait);

        await Restart(ReturnToCopy);

        await using var next = await waiter;
        Assert.True(next.FencingToken > holder.FencingToken, $"{holder.FencingToken}, then {next.FencingToken}");
        Assert.True(holder.HandleLostToken.WaitHandle.WaitOne(MaxWait));
        await holder.DisposeAsync();
        Assert.Null(await locks.CreateLock("a").TryAcquireAsync());
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task New_process_gets_a_higher_token_after_a_wipe_and_after_each_return_to_an_old_copy()
    {
        foreach (var loseData in new[] { ReturnToCopy, ReturnToCopy, Wipe })
        {
            var before = await GetTokenInNewProcess();
            await Restart(loseData);
            Assert.InRange(await GetTokenInNewProcess(), before + 1, 1L << 53);
        }
    }

    [Fact]
    public async Task Group_whose_tokens_have_gone_back_refuses_a_witness_until_it_starts_above_them()
    {
        // The same as a clock that is far ahead.
        hosts.Options["MinTerm"] = "5000000000000";
        await Restart();
        await using var witness = hosts.Connect(Expiry);
        var highest = await GetToken(witness);
        hosts.Options.Remove("MinTerm");

        await Restart(ReturnToCopy);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => GetToken(witness));
        Assert.Contains($"has seen the fencing token {highest}", failure.Message, StringComparison.Ordinal);
        hosts.Options["MinTerm"] = failure.Message.Split(' ')[^1];
        await Restart();
        Assert.True(await GetToken(witness) > highest);
    }

    private static async Task<long> GetToken(RaftLockProvider locks)
    {
        await using var handle = await locks.CreateLock($"{Guid.NewGuid()}").AcquireAsync(MaxWait);
        return handle.FencingToken;
    }

    private async Task<long> GetTokenInNewProcess()
    {
        await using var locks = hosts.Connect(Expiry);
        return await GetToken(locks);
    }

    private async Task Restart(Action? meanwhile = null)
    {
        await hosts.ShutDown(S1);
        meanwhile?.Invoke();
        await hosts.Start(S1);
    }

    private void Wipe() => Directory.Delete(hosts.GetPath(S1), recursive: true);

    private void ReturnToCopy()
    {
        Wipe();
        hosts.CopyDirectory("copy", S1);
    }
}
