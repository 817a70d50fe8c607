using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft;

namespace Examples.Composing;

public sealed class ClientExample
{
    [Fact]
    public async Task Client_proposes_and_reads_at_a_hosted_node()
    {
        var address = FreeAddresses.Take(1)[0];
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args = ["Raft:Cluster=bank", "Raft:Id=1", $"Raft:Listen={address}", $"Raft:Peers:1={address}"],
        });
        builder.Configuration["Raft:AllowInMemoryStorage"] = "true";
        builder.Configuration["Raft:MinElectionTimeout"] = "00:00:00.1";

        // begin-snippet: hosting-serve-clients
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Ledger()).ServeClients();
        // end-snippet

        using var host = builder.Build();
        await host.StartAsync();
        builder = Host.CreateEmptyApplicationBuilder(new() { Args = ["Raft:Cluster=bank", $"Raft:Addresses:0={address}"] });

        // begin-snippet: hosting-remote-client
        builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft")).AddStateMachine(new Ledger());
        // end-snippet

        using var other = builder.Build();
        var ledger = other.Services.GetRequiredService<IRaftClient<Accounts>>();
        Assert.Equal(70, await ledger.ProposeAsync(new Transfer("ada", "bob", 30)));
        Assert.Equal(30, await ledger.ReadAsync(Ledger.Balance.For("bob")));
    }
}
