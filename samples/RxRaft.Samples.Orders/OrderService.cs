using System.Net;
using OpenTelemetry.Metrics;
using RxRaft;
using RxRaft.Hosting;

namespace Orders;

/// <summary>One replica of the service. Every replica serves every request. A real shop would add authentication.</summary>
internal static class OrderService
{
    private const int MaxSeconds = 24 * 60 * 60;
    private const int MaxItemLength = 100;

    /// <summary>Adds the node. The tests call this too, with another sender of mails.</summary>
    public static RaftBuilder AddShop<TSender>(this IServiceCollection services, IConfiguration configuration)
        where TSender : class, IOutboxHandler<Mail> =>
        services.AddRaft(configuration.GetSection("Raft"))
            .AddStateMachine(new Shop(), shop => shop.AddOutbox<Mail, TSender>(
                pending: book => book.Unsent, done: key => new MailSent(key), configuration.GetSection("Mails").Get<OutboxOptions>()))
            .ServeClients();

    public static WebApplication Create(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        var raft = builder.Services.AddShop<MailSender>(builder.Configuration);
        if (builder.Configuration.GetSection("Raft:Tls").Exists()) raft.AddOperatorServer();
        builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter("RxRaft").AddPrometheusExporter());
        builder.Services.AddRazorComponents().AddInteractiveServerComponents();
        builder.WebHost.UseStaticWebAssets();       // finds Blazor's script outside Development, although the sample is not published

        // Only for a demo on this machine. The sample RxRaft.Samples.FeatureFlags shows how to authenticate operators.
        var allowsOperators = builder.Configuration.GetValue<bool>("AllowOperators");
        builder.Services.AddAuthorizationBuilder()
            .AddPolicy("local", policy => policy.RequireAssertion(context => context.Resource is HttpContext http && IsLocal(http)));

        var app = builder.Build();
        app.UseRaftProblems();
        app.UseAntiforgery();
        app.MapPrometheusScrapingEndpoint();
        app.MapRaft(new() { OperatorPolicy = allowsOperators ? "local" : null, StatusPolicy = "local" });
        app.MapRaftFeed<Book>("/events", reset: (book, _) => book.Orders.Values, applied: (item, _) => Shop.FindChanged(item.Result));

        app.MapStaticAssets();
        app.MapRazorComponents<App>().AddInteractiveServerRenderMode();
        app.MapGet("/", () => Results.Stream(typeof(Shop).Assembly.GetManifestResourceStream("Page.html")!, "text/html"));
        app.MapGet("/orders", async (IRaftClient<Book> shop) => (await shop.ReadStateAsync()).Orders.Values);
        app.MapGet("/customers/{email}/orders", (IRaftClient<Book> shop, string email, string? after) =>
            shop.ReadAsync(Shop.OrdersOf.For((email, after))));
        app.MapPut("/orders/{id}", PlaceAsync);
        app.MapPost("/orders/{id}/payment", PayAsync);
        return app;
    }

    /// <summary>The host counts too, because a foreign page in a local browser can point its own name here (DNS rebinding).</summary>
    public static bool IsLocal(HttpContext http)
    {
        var host = http.Request.Host.Host;
        var isLocalHost = IPAddress.TryParse(host, out var address)
            ? IPAddress.IsLoopback(address)
            : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
        return isLocalHost && http.Connection.RemoteIpAddress is { } peer && IPAddress.IsLoopback(peer);
    }

    private static async Task<IResult> PlaceAsync(
        IRaftClient<Book> shop, Guid id, string item, int seconds, string email = Place.DefaultEmail)
    {
        if (item.Length is 0 or > MaxItemLength || seconds is < 1 or > MaxSeconds)
            return Results.Problem($"Give an item of 1 to {MaxItemLength} characters, and 1 to {MaxSeconds} seconds", statusCode: 400);
        if (email.Split('@') is not [{ Length: > 0 and <= 64 }, var domain] || Uri.CheckHostName(domain) != UriHostNameType.Dns)
            return Results.Problem($"Give an email address such as {Place.DefaultEmail}", statusCode: 400);

        await shop.ProposeAsync(new Place(id, item, TimeSpan.FromSeconds(seconds), email));
        return Results.NoContent();
    }

    /// <summary>A repeated payment changes nothing, and gets the answer of the first one.</summary>
    private static async Task<IResult> PayAsync(IRaftClient<Book> shop, Guid id) =>
        (await shop.ProposeAsync(new Pay(id))).Order switch
        {
            { Status: Status.Paid } => Results.NoContent(),
            { Status: Status.Expired } => Results.Problem("The order has expired: place a new one", statusCode: 409),
            _ => Results.Problem("There is no such order: place it first", statusCode: 404),
        };
}
