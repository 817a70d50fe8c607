namespace RxRaft.Verification.Service;

/// <summary>As <c>--Version</c> selects: a ledger, a <see cref="Worker"/>, <see cref="Singletons"/> or a <see cref="Silo"/>.</summary>
/// <remarks>Stops when its standard input ends.</remarks>
internal static class Program
{
    private static readonly ManualResetEventSlim Thawed = new(initialState: true);

    private static Task Main(string[] args)
    {
        var builder = WebApplication.CreateSlimBuilder(args);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddFilter("Orleans", LogLevel.Warning)
            .AddSimpleConsole(format => (format.SingleLine, format.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(context =>
            ((HttpContext)context.Resource!).Request.Headers.Authorization == $"Bearer {builder.Configuration["Token"]}"));

        var app = builder.Configuration["Version"] switch
        {
            "1" => Build(builder, new LedgerV1(Thawed.Wait)),
            "2" => Build(builder, new LedgerV2(Thawed.Wait)),
            "worker" => Worker.Build(builder),
            "singletons" => Singletons.Build(builder),
            _ => Silo.Build(builder),
        };
        app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("live") });
        app.MapHealthChecks("/ready", new() { Predicate = check => !check.Tags.Contains("live") });
        if (app.Configuration["Raft:Addresses:0"] is null) app.MapRaft(new() { OperatorPolicy = "operators" });

        // Has the effect of SIGTERM on every operating system, and leaves no process behind if the parent is killed.
        new Thread(() =>
        {
            Console.In.ReadToEnd();
            app.Lifetime.StopApplication();
        })
        { IsBackground = true }.Start();
        return app.RunAsync();
    }

    private static WebApplication Build(WebApplicationBuilder builder, Ledger ledger)
    {
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(ledger);
        builder.Services.AddHealthChecks().AddRaftLiveness().AddRaftReadiness();

        var app = builder.Build();
        var client = app.Services.GetRequiredService<IRaftClient<Bookings>>();
        app.MapPost("/bookings", (BookingRequest request, string key) =>
            AnswerAsync(() => client.ProposeAsync(ledger.CreateCommand(request.Type, request.Id, request.Euros), key)));
        app.MapGet("/bookings", () => AnswerAsync(() => client.ReadStateAsync()));
        app.MapGet("/count", () => AnswerAsync(async () => (await client.ReadStateAsync()).Count));
        app.MapGet("/stale-count", async () => (await client.ReadStaleStateAsync()).State.Count);
        app.MapGet("/is-leader", (IRaftNode node) => node.Status.Role is NodeRole.Leader);
        app.MapGet("/events", async context =>
        {
            await context.Response.WriteAsync("data: open\n\n");
            await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
        });
        app.MapPost("/freeze", () => Thawed.Reset());
        app.MapPost("/thaw", () => Thawed.Set());
        return app;
    }

    /// <summary>After status 503 a client repeats its request at another node, with the same key.</summary>
    private static async Task<IResult> AnswerAsync<T>(Func<Task<T>> request)
    {
        try
        {
            return Results.Json(await request());
        }
        catch (CommandFailedException failure)
        {
            return Results.Text($"{failure.ExceptionType}: {failure.Message}", statusCode: StatusCodes.Status422UnprocessableEntity);
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
        {
            return Results.Text(failure.Message, statusCode: StatusCodes.Status503ServiceUnavailable);
        }
    }

    private sealed record BookingRequest(string Type, string Id, long Euros);
}
