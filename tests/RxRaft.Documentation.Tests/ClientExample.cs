using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft;

namespace Examples;

public sealed class ClientExample
{
    [Fact]
    public async Task Client_proposes_reads_and_observes_at_a_hosted_node()
    {
        string[] addresses = [$"{FreeAddresses.Take(1)[0]}"];
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args = ["Raft:Cluster=bank", "Raft:Id=1", $"Raft:Listen={addresses[0]}", $"Raft:Peers:1={addresses[0]}"],
        });
        builder.Configuration["Raft:AllowInMemoryStorage"] = "true";
        builder.Configuration["Raft:MinElectionTimeout"] = "00:00:00.1";

        // begin-snippet: clients-example
        var balanceOf = new RaftQuery<ImmutableDictionary<string, long>, string, long>(
            "balance", (accounts, name) => accounts.GetValueOrDefault(name));
        var count = new RaftQuery<ImmutableDictionary<string, long>, int>("count", accounts => accounts.Count);     // without an argument
        // end-snippet

        // begin-snippet: clients-example-2
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"), new Bank()).ServeClients(balanceOf, count);
        // end-snippet

        using var host = builder.Build();
        await host.StartAsync();

        // begin-snippet: clients-example-4
        await using var client = RaftClient.Connect(new() { Cluster = "bank", Addresses = addresses }, new Bank());

        long balance = await client.ProposeAsync(new Deposit("ada", 100));      // applied exactly once
        long current = await client.ReadAsync(balanceOf, "ada");                // linearizable
        var stale    = await client.ReadStaleAsync(balanceOf, "ada");           // needs no quorum; may be old
        using var changes = client.Observe(balanceOf, "ada").Subscribe(balance => Console.WriteLine(balance));
        // end-snippet

        Assert.Equal((100, 100, 100), (balance, current, stale.Result));

        builder = Host.CreateEmptyApplicationBuilder(new() { Args = ["Raft:Cluster=bank", $"Raft:Addresses:0={addresses[0]}"] });

        // begin-snippet: clients-example-3
        builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft"), new Bank());
        // end-snippet

        using var other = builder.Build();
        var bank = other.Services.GetRequiredService<IRaftClient<ImmutableDictionary<string, long>, Deposit, long>>();
        Assert.Equal(1, await bank.ReadAsync(count));
    }
}
