using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.DistributedLock;

namespace RxRaft.Documentation;

/// <summary>guides/singleton-services.md: a service without any setting, as on a developer's machine.</summary>
public sealed class ExistingServiceExamples
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private readonly HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = "Development" });
    private readonly Orders orders = new();

    [Fact]
    public async Task Service_migrates_before_its_start_and_then_polls()
    {
        builder.Services.AddSingleton(orders);
        // begin-snippet: existing-services-example
        builder.Services.AddHealthChecks().AddCheck<DatabaseCheck>("database");
        builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft"))
            .AddSingletonService<OrderPoller>(OnLeaseLost.Restart, "orders", work => work.HealthCheck = "database")
            .AddLocks();        // only for the migrations below
        // end-snippet
        using var app = builder.Build();

        await MigrateUnderLockAsync(app).WaitAsync(MaxWait);
        await app.StartAsync();

        Assert.True(await orders.FirstRound.Task.WaitAsync(MaxWait) > 0);
        Assert.True(orders.IsMigrated);
        await app.StopAsync();
    }

    [Fact]
    public async Task Node_gives_a_lock_between_Build_and_Run()
    {
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddLocks();
        using var app = builder.Build();

        await MigrateUnderLockAsync(app).WaitAsync(MaxWait);

        Assert.True(orders.IsMigrated);
        await app.StartAsync();
        await app.StopAsync();
    }

    private async Task MigrateUnderLockAsync(IHost app)
    {
        // begin-snippet: existing-services-example-2
        var locks = app.Services.GetRequiredService<RaftLockProvider>();
        await using (await locks.CreateLock("migrations").AcquireAsync(TimeSpan.FromMinutes(5)))
            await MigrateAsync();       // your code, as before
        // end-snippet
    }

    private Task MigrateAsync() => Task.FromResult(orders.IsMigrated = true);

    // begin-snippet: existing-services-two-gaps
    internal sealed class OrderPoller(Orders orders, TimeProvider time, WorkContext work) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), time);
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                await orders.ProcessAsync(work.FencingToken, stoppingToken);    // your store rejects old tokens
                work.ReportProgress();
            }
        }
    }
    // end-snippet

    internal sealed class DatabaseCheck(Orders orders) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(orders.IsMigrated ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy());
    }

    internal sealed class Orders
    {
        public TaskCompletionSource<long> FirstRound { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsMigrated { get; set; }

        public Task ProcessAsync(long fencingToken, CancellationToken stop) =>
            stop.IsCancellationRequested ? Task.FromCanceled(stop) : Task.FromResult(FirstRound.TrySetResult(fencingToken));
    }
}
