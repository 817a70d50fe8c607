using System.IO;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;
using static RxRaft.DistributedLock.LockHosts;

namespace RxRaft.DistributedLock;

/// <summary>A real voter that loses its data while its clients keep running.</summary>
public sealed class ReplacedGroupTests : IDisposable
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(10);

    private readonly LockHosts hosts = new(voters: 1) { Settings = { ["MinElectionTimeout"] = "00:00:00.150" } };
    private IHost? voter;

    public void Dispose()
    {
        voter?.Dispose();
        hosts.Dispose();
    }

    [Fact]
    public async Task Holder_loses_its_lock_in_a_loss_of_data_and_the_waiter_gets_a_higher_token()
    {
        await StartAndCopy();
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
        await StartAndCopy();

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
        await StartAndCopy();

        // The same as a clock that is far ahead.
        hosts.Settings["MinTerm"] = "5000000000000";
        await Restart();
        await using var witness = hosts.Connect(Expiry);
        var highest = await GetToken(witness);
        hosts.Settings.Remove("MinTerm");

        await Restart(ReturnToCopy);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => GetToken(witness));
        Assert.Contains($"has seen the fencing token {highest}", failure.Message, StringComparison.Ordinal);
        hosts.Settings["MinTerm"] = failure.Message.Split(' ')[^1];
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

    private async Task StartAndCopy()
    {
        await Restart();
        await GetTokenInNewProcess();
        await Restart(() => CopyDirectory("voter-1", "copy"));
    }

    private async Task Restart(Action? meanwhile = null)
    {
        if (voter is not null) await voter.StopAsync();
        voter?.Dispose();
        meanwhile?.Invoke();
        voter = hosts.CreateHost("voter-1");
        await voter.StartAsync();
    }

    private void Wipe() => Directory.Delete(hosts.GetPath("voter-1"), recursive: true);

    private void ReturnToCopy()
    {
        Wipe();
        CopyDirectory("copy", "voter-1");
    }

    private void CopyDirectory(string from, string to)
    {
        Directory.CreateDirectory(hosts.GetPath(to));
        foreach (var file in Directory.GetFiles(hosts.GetPath(from)))
            File.Copy(file, Path.Combine(hosts.GetPath(to), Path.GetFileName(file)));
    }
}
