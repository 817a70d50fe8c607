using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;
using RxRaft.DistributedLock;
using RxRaft.Protocol;
using Client = RxRaft.IRaftClient<RxRaft.Verification.Native.LedgerState>;

namespace RxRaft.Verification.Native;

/// <summary>A node, or with <c>Raft:Addresses</c> a client. It stops when its standard input ends.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] args)
    {
        if (args is ["check"]) return Refusals.Check() + Sizes.Check() + OldData.Check() + await Releases.CheckAsync();
        if (args is ["contracts"])
        {
            Console.WriteLine(Releases.Contracts);
            return 0;
        }

        var builder = WebApplication.CreateSlimBuilder(args);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddSimpleConsole(format => format.SingleLine = true);
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(context =>
            ((HttpContext)context.Resource!).Request.Headers.Authorization == $"Bearer {builder.Configuration["Token"]}"));
        builder.Services.AddAuthorizationBuilder().AddPolicy("anybody", policy => policy.RequireAssertion(_ => true));

        var (section, ledger) = (builder.Configuration.GetSection("Raft"), new Ledger(builder.Configuration.GetValue("Version", 1)));
        builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.AddConvertersOf(ledger));
        var isNode = section["Addresses:0"] is null;
        if (isNode)
        {
            builder.UseRaftEarlyStart();
            builder.Services.AddRaft(section).ServeClients().AddLeaderService<LeaderWork>()
                .AddStateMachine(ledger, main => main.AddOutbox<Booking, ReportSender>(state => state.Reports, key => new MarkSent(key)))
                .AddLocks().AddWorkers().AddSettings().AddJob<Closing>($"closing-{section["Id"]}", "* * * * * *");
        }
        else
        {
            builder.Services.AddRaftClient(section).AddStateMachine(ledger).AddLocks().AddWorkers().AddSettings();
        }

        builder.Services.AddHostedService<Indexer>();
        builder.Services.AddOptions<OrderLimits>().BindConfiguration("Limits");
        builder.Services.AddHealthChecks().AddRaftReadiness();

        var app = builder.Build();
        app.UseRaftProblems();
        MapClient(app);
        if (isNode) MapNode(app);
        new Thread(() =>
        {
            Console.In.ReadToEnd();
            app.Lifetime.StopApplication();
        })
        { IsBackground = true }.Start();
        app.Run();
        return 0;
    }

    private static void MapClient(WebApplication app)
    {
        app.MapHealthChecks("/ready");
        app.MapGet("/live", () => RuntimeFeature.IsDynamicCodeSupported ? "JIT" : "native");
        app.MapPost("/bookings", (Deposit deposit, string key, Client client) => client.ProposeAsync(deposit, key));
        app.MapPost("/reports", (string key, Client client) => client.ProposeAsync(new Report("request"), key));
        app.MapGet("/echo", (int number, Client client) => client.ReadAsync(Ledger.Echo.For(Outcomes.Create(number))));
        app.MapGet("/summary", (Client client) => client.ReadAsync(Ledger.GetSummary));
        app.MapGet("/observed", async (Client client) => (await client.Observe(Ledger.GetEntries, Ledger.GetSummary).FirstAsync()).Item2);
        app.MapGet("/limit", (IOptionsMonitor<OrderLimits> limits) => limits.CurrentValue.MaxItems);
        app.MapGet("/lock", async (RaftLockProvider locks) =>
        {
            await using var handle = await locks.CreateLock("invoices").AcquireAsync();
            return handle.FencingToken;
        });
        app.MapRaftFeed<LedgerState>("/events", (state, _) => state.Summary, (applied, _) => applied.Command);
    }

    private static void MapNode(WebApplication app)
    {
        app.MapRaft(new() { OperatorPolicy = "operators", DataPolicy = "operators", StatusPolicy = "anybody" });
        app.MapRaftDashboard();
        app.MapGet("/bookings", async (Client client) => (await client.ReadStateAsync()).Bookings);
        app.MapGet("/count", async (Client client) => (await client.ReadStateAsync()).Bookings.Count);
        app.MapGet("/is-leader", (IRaftNode node) => node.Status.Role is NodeRole.Leader);
        app.MapGet("/gauges", Gauges.Read);

        // A different schema raises no alarm, so only the protocol's state shows it.
        app.MapGet("/digests", (IRaftNode node) => string.Join(' ', node.GetState().StateCheck.Digests.Values
            .Select(digest => $"{digest.LastApplied.Index}"
                + string.Concat(digest.StateMachines.Map(one => $":{one.Contract:x}:{one.Schema:x}:{one.Value:x}:{one.Data:x}")))));
    }
}
