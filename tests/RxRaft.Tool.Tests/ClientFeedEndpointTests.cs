using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Net.Http;
using System.Net.ServerSentEvents;
using System.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Accounts = System.Collections.Immutable.ImmutableDictionary<string, long>;

namespace RxRaft.Tool;

/// <summary>MapRaftFeed after AddRaftClient, in a real web server. A relay counts the bytes that the node sends to it.</summary>
public sealed class ClientFeedEndpointTests : IAsyncLifetime
{
    private const int StateBytes = 1_800_000, Pages = 10;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });
    private readonly ITestOutputHelper output;
    private readonly Relay relay;
    private readonly IHost node;
    private readonly WebApplication app;

    public ClientFeedEndpointTests(ITestOutputHelper output)
    {
        this.output = output;
        var address = FreePorts.GetEndPoint();
        relay = new(address);
        var nodeBuilder = Host.CreateEmptyApplicationBuilder(new());
        var section = CreateSection(
            ("Id", "1"), ("Listen", $"{address}"), ("Peers:1", $"{relay.Address}"), ("AllowInMemoryStorage", "true"));
        nodeBuilder.Services.AddRaft(section).AddStateMachine(new Bank()).ServeClients();
        node = nodeBuilder.Build();

        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().AddRaftClient(CreateSection(("Addresses:0", $"{relay.Address}"))).AddStateMachine(new Bank());
        app = builder.Build();
        app.MapRaftFeed<Accounts>("/events", (accounts, _) => accounts["ada"], (item, _) => item.Result);
        app.MapRaftFeed<Accounts>(
            "/fragile", (accounts, _) => accounts["ada"], (item, _) => (long)item.Result! / ((Plain<long>)item.Command).Value);
    }

    public async ValueTask InitializeAsync()
    {
        await node.StartAsync();
        await app.StartAsync();
        http.BaseAddress = new(app.Urls.Single());
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await app.DisposeAsync();
        await node.StopAsync();
        node.Dispose();
        relay.Dispose();
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Pages_cost_one_download_of_the_state_together()
    {
        for (var balance = 1; balance <= Pages; balance++)
        {
            await DepositAsync(1);

            Assert.EndsWith($" {balance}", (await ReadUntilCurrentAsync("/events"))[^1], StringComparison.Ordinal);
        }

        output.WriteLine($"{Pages} pages have cost {relay.ReturnedBytes} bytes");
        Assert.InRange(relay.ReturnedBytes, StateBytes, 1.1 * StateBytes);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Event_that_cannot_be_created_is_skipped_by_a_newer_state_than_the_shared_one()
    {
        await DepositAsync(1);
        await ReadUntilCurrentAsync("/events");

        await DepositAsync(0);
        await DepositAsync(1);

        Assert.Equal("reset 2", (await ReadUntilCurrentAsync("/fragile"))[^1]);
    }

    private static IConfiguration CreateSection(params (string Key, string? Value)[] values) => new ConfigurationBuilder()
        .AddInMemoryCollection(values.Append(("Cluster", "bank")).Append(("RequestTimeout", $"{Limit}")).ToDictionary())
        .Build();

    private Task<long> DepositAsync(long amount) => node.Services.GetPlainClient<Accounts, long, long>().ProposeAsync(amount);

    /// <remarks>Like a browser, it reconnects if the server ends a silent response, which happens on a slow machine.</remarks>
    private async Task<List<string>> ReadUntilCurrentAsync(string path)
    {
        using var timeout = new CancellationTokenSource(Limit);
        var (events, after) = (new List<string>(), "");
        while (true)
        {
            await using var body = await http.GetStreamAsync($"{path}?after={after}", timeout.Token);
            await foreach (var item in SseParser.Create(body).EnumerateAsync(timeout.Token))
            {
                if (item.EventType == "caught-up") return events;

                events.Add($"{item.EventType} {item.Data}");
                after = item.EventId;
            }
        }
    }

    /// <summary>All deposits are for Ada. The other accounts only make the state large.</summary>
    private sealed class Bank : PlainStateMachine<Accounts, long, long>
    {
        public override Accounts InitialState { get; } =
            Enumerable.Range(0, 1_800).ToImmutableDictionary(number => $"{number}".PadLeft(1_000), _ => 0L).Add("ada", 0);

        public override (Accounts State, long Result) Apply(Accounts accounts, long amount, ApplyContext context) =>
            (accounts.SetItem("ada", accounts["ada"] + amount), accounts["ada"] + amount);
    }
}
