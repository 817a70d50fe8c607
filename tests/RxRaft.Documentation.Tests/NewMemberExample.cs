using System.Collections.Immutable;
using System.Reactive.Linq;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using RxRaft;

namespace Examples.Releases.NewMember;

public sealed record Accounts(ImmutableDictionary<string, int> Balances, [FeatureLevel(Added = 2)] string? LastChannel = null);

// begin-snippet: upgrades-new-member
[RaftCommand("transfer")]
public sealed record Transfer(string From, string To, int Amount, [FeatureLevel(Added = 2)] string? Channel = null)
    : ICommand<Accounts, int>
// end-snippet
{
    public (Accounts, int) Apply(Accounts accounts, ApplyContext context)
    {
        var balances = accounts.Balances.SetItem(From, accounts.Balances[From] - Amount);
        balances = balances.SetItem(To, balances.GetValueOrDefault(To) + Amount);
        return (new(balances, Channel), balances[From]);
    }
}

public sealed class Ledger : RaftStateMachine<Accounts>
{
    public override Accounts InitialState => new(ImmutableDictionary<string, int>.Empty.Add("ada", 100));
}

public sealed class NewMemberExample
{
    [Theory]
    [InlineData(true, 1, null)]
    [InlineData(false, 2, "web")]
    public async Task Endpoint_fills_the_new_member_only_at_its_level(bool holdsUpgrades, int level, string? storedChannel)
    {
        var builder = WebApplication.CreateSlimBuilder(["--environment=Development", $"--Raft:HoldUpgrades={holdsUpgrades}"]);
        builder.WebHost.UseTestServer();
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Ledger());
        await using var app = builder.Build();
        // begin-snippet: upgrades-endpoint
        app.MapPost("/transfers", (string from, string to, int amount, string? channel, IRaftClient<Accounts> ledger) =>
            ledger.ProposeAsync(new Transfer(from, to, amount, ledger.FeatureLevel >= 2 ? channel : null)));
        // end-snippet
        await app.StartAsync();
        var accounts = app.Services.GetRequiredService<IRaftClient<Accounts>>();
        Assert.Equal(level, await accounts.FeatureLevelChanges.FirstAsync());
        using var client = app.GetTestClient();

        using var response = await client.PostAsync("/transfers?from=ada&to=bob&amount=30&channel=web", content: null);

        Assert.Equal("70", await response.Content.ReadAsStringAsync());
        Assert.Equal(storedChannel, (await accounts.ReadStateAsync()).LastChannel);
    }
}
