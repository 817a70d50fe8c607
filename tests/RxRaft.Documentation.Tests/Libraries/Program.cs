// guides/singleton-services.md: the hosted services of Rebus and Wolverine. .ci/libraries builds this program against the packed packages.
// It is a voter, a sender of messages, or a replica that writes its process id to a file for each message.
using Rebus.Bus;
using Rebus.Config;
using Rebus.Handlers;
using Rebus.Routing.TypeBased;
using RxRaft.Coordination;
using Wolverine;
using Wolverine.Postgresql;

var builder = Host.CreateApplicationBuilder(args);
var (role, database) = (builder.Configuration["Role"], builder.Configuration["Database"]!);
if (role == "voter") builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddWorkers();
else if (role == "rebus") AddRebus();
else if (role == "wolverine") AddWolverine();
else if (role == "rebus-sender") AddRebusSender();
else if (role == "wolverine-sender") AddWolverineSender();
else throw new ArgumentException($"There is no role '{role}'");
await builder.Build().RunAsync();

void AddRebus()
{
    // begin-snippet: existing-services-rebus
    builder.Services.AddRebusHandler<OrderHandler>();
    builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft"))
        .AddSingletonServices(OnLeaseLost.Exit, name: "orders", register: services => services.AddRebus(rebus => rebus
            .Transport(transport => transport.UsePostgreSql(database, "messages", "orders"))));
    // end-snippet
}

void AddWolverine()
{
    // begin-snippet: existing-services-wolverine
    builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft"))
        .AddSingletonServices(OnLeaseLost.Exit, name: "orders", register: services => services.AddWolverine(wolverine =>
        {
            wolverine.UsePostgresqlPersistenceAndTransport(database).AutoProvision();
            wolverine.ListenToPostgresqlQueue("orders");
        }));
    // end-snippet
}

void AddRebusSender() => builder.Services
    .AddRebus(rebus => rebus
        .Transport(transport => transport.UsePostgreSqlAsOneWayClient(database, "messages"))
        .Routing(routing => routing.TypeBased().Map<Order>("orders")))
    .AddHostedService(services => new Sender(order => services.GetRequiredService<IBus>().Send(order)));

void AddWolverineSender() => builder.Services
    .AddWolverine(wolverine =>
    {
        wolverine.UsePostgresqlPersistenceAndTransport(database, schema: "sender").AutoProvision();
        wolverine.PublishMessage<Order>().ToPostgresqlQueue("orders");
    })
    .AddHostedService(services => new Sender(order => new Wolverine.Runtime.MessageBus(
        services.GetRequiredService<Wolverine.Runtime.IWolverineRuntime>()).SendAsync(order).AsTask()));

public sealed record Order(int Number);

/// <summary>Wolverine finds it by its name.</summary>
public sealed class OrderHandler(IConfiguration configuration) : IHandleMessages<Order>
{
    private static readonly Lock Gate = new();

    public Task Handle(Order message)
    {
        lock (Gate) File.AppendAllText(Path.Combine(configuration["Record"]!, $"{Environment.ProcessId}"), $"{DateTime.UtcNow.Ticks}\n");
        return Task.CompletedTask;
    }
}

internal sealed class Sender(Func<Order, Task> send) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var number = 0; await timer.WaitForNextTickAsync(stoppingToken); number++) await send(new(number));
    }
}
