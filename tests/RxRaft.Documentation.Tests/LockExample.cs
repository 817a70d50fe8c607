using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.DistributedLock;

namespace Examples;

public sealed class LockExample
{
    [Fact]
    public async Task Holder_of_a_lock_writes_with_its_fencing_token()
    {
        var (store, directory) = (new InvoiceStore(), Directory.CreateTempSubdirectory("rxraft-"));
        var address = FreeAddresses.Take(1)[0];
        string[] settings =
        [
            "Cluster=shop", "Id=1", $"Listen={address}", $"Peers:1={address}",
            $"DataDirectory={directory.FullName}", "MinElectionTimeout=00:00:00.100", "Storage:SegmentBytes=1048576",
        ];
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [.. settings.Select(setting => $"--Raft:{setting}")] });

        // begin-snippet: locks-example
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddLocks();
        // end-snippet

        using (var host = builder.Build())
        {
            await host.StartAsync();
            var locks = host.Services.GetRequiredService<RaftLockProvider>();

            // begin-snippet: locks-example-2
            await using (var handle = await locks.CreateLock("invoices").AcquireAsync(TimeSpan.FromSeconds(30)))
            {
                await store.WriteAsync("next invoice", handle.FencingToken, handle.HandleLostToken);
            }
            // end-snippet

            await host.StopAsync();
        }

        directory.Delete(recursive: true);
        Assert.True(store.Tokens["next invoice"] > 0);
    }

    private sealed class InvoiceStore
    {
        public Dictionary<string, long> Tokens { get; } = [];

        public Task WriteAsync(string text, long fencingToken, CancellationToken cancellationToken) =>
            Task.Run(() => Tokens.Add(text, fencingToken), cancellationToken);
    }
}
