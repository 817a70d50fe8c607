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

        // begin-snippet: clients-example-2
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Bank()).ServeClients();
        // end-snippet

        using var host = builder.Build();
        await host.StartAsync();

        // begin-snippet: clients-example-4
        await using var client = RaftClient.Connect(new() { Cluster = "bank", Addresses = addresses }, new Bank());
        var bank = client.GetClient<Balances>();

        long balance = await bank.ProposeAsync(new Deposit("ada", 100));        // applied exactly once
        long current = await bank.ReadAsync(Bank.Balance.For("ada"));           // linearizable
        var stale    = await bank.ReadStaleAsync(Bank.Balance.For("ada"));      // needs no quorum; may be old
        using var changes = bank.Observe(Bank.Balance.For("ada")).Subscribe(balance => Console.WriteLine(balance));
        // end-snippet

        Assert.Equal((100, 100, 100), (balance, current, stale.Result));

        builder = Host.CreateEmptyApplicationBuilder(new() { Args = ["Raft:Cluster=bank", $"Raft:Addresses:0={addresses[0]}"] });

        // begin-snippet: clients-example-3
        builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft")).AddStateMachine(new Bank());
        // end-snippet

        using var other = builder.Build();
        var injected = other.Services.GetRequiredService<IRaftClient<Balances>>();
        Assert.Equal(100, await injected.ReadAsync(Bank.Total));
    }
}
