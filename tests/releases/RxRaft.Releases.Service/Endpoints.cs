using RxRaft.Coordination;
using RxRaft.Releases.Domain;

namespace RxRaft.Releases.Service;

/// <summary>The requests of the driver. Status 200 acknowledges one, 503 leaves its outcome unknown, and 500 reports a fault.</summary>
internal static class Endpoints
{
    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(20);

    public static void MapOperations(this WebApplication app)
    {
        var shop = app.Services.GetRequiredService<ShopOperations>();
        var leases = app.Services.GetRequiredService<LeaseOperations>();
        var tickets = app.Services.GetRequiredService<IRaftClient<TicketCounter>>();
        var settings = app.Services.GetRequiredService<RaftSettings>();

        Map("put", shop.PutAsync);
        Map("stream", shop.StreamAsync);
        Map("import", shop.ImportAsync);
        Map("order", shop.OrderAsync);
        Map("ticket", (key, stop) => tickets.ProposeAsync(new TakeTickets(1), key, stop));
        Map("setting", ChangeSettingAsync);
        Map("lock", (_, stop) => leases.TakeLockAsync(stop));
        Map("renewal", leases.KeepLockAsync);
        Map("work", (_, stop) => leases.WaitForWorkAsync(stop));
        Map("contents", (_, stop) => ReadContentsAsync(stop));

        void Map<T>(string operation, Func<string, CancellationToken, Task<T>> run) =>
            app.MapPost($"/{operation}/{{key}}", (string key) => AnswerAsync(stop => run(key, stop), app.Lifetime.ApplicationStopping));

        async Task<string> ChangeSettingAsync(string key, CancellationToken stop)
        {
            await settings.SetAsync(key, value: key, stop);
            await settings.Values.WaitForAsync(values => values.ContainsKey(key), stop);
            return key;
        }

        async Task<object> ReadContentsAsync(CancellationToken stop)
        {
            var state = await app.Services.GetRequiredService<IRaftClient<ShopState>>().ReadStateAsync(stop);
            var counter = await tickets.ReadStateAsync(stop);
            return new
            {
                state.Values,
                Orders = state.Orders.Values.ToDictionary(order => order.Customer, order => $"{order.Status}"),
                Settings = await settings.ReadAsync(stop),
                TicketCount = counter.Next - 1,
            };
        }
    }

    private static async Task<IResult> AnswerAsync<T>(Func<CancellationToken, Task<T>> run, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(OperationTimeout);
        try
        {
            return Results.Json(await run(limit.Token));
        }
        catch (Exception failure) when (limit.IsCancellationRequested || IsCausedByFailover(failure))
        {
            return Results.Text(failure.Message, statusCode: StatusCodes.Status503ServiceUnavailable);
        }
        catch (Exception failure)
        {
            return Results.Text($"{failure}", statusCode: StatusCodes.Status500InternalServerError);
        }
    }

    private static bool IsCausedByFailover(Exception failure) => failure switch
    {
        RaftRequestException request => request.Failure != RequestFailure.Rejected,
        CommandStreamException { InnerException: { } cause } => IsCausedByFailover(cause),
        ResultLostException or TimeoutException => true,
        _ => false,
    };
}
