using System.Globalization;
using Microsoft.Extensions.Options;
using RxRaft.Coordination;
using RxRaft.DistributedLock;

namespace RxRaft.Verification.Service;

/// <summary>Two settings that always change together.</summary>
internal sealed class CounterOptions
{
    public long Value { get; set; }

    public long Copy { get; set; }
}

/// <summary>Takes at least 1 ms, so that a burst is a backlog of many seconds.</summary>
[RaftCommand("increment")]
internal sealed record SlowIncrement : ICommand<long, long>
{
    private static readonly ManualResetEvent Never = new(initialState: false);

    public (long, long) Apply(long count, ApplyContext context)
    {
        Never.WaitOne(millisecondsTimeout: 1);
        return (count + 1, count + 1);
    }
}

internal sealed class SlowCounter : RaftStateMachine<long>
{
    public override long InitialState => 0;
}

/// <summary>Works on partitions, takes a lock and reads settings, at a node or in a client. Sends all of that to a store.</summary>
internal sealed class Worker(
    IConfiguration configuration, RaftWorkers workers, RaftLockProvider locks, IOptionsMonitor<CounterOptions> options) : BackgroundService
{
    private const int StepsUnderLock = 5;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    /// <summary>It closes idle connections before the store does, because a request that meets that closing fails.</summary>
    private static readonly HttpClient Http =
        new(new SocketsHttpHandler { UseProxy = false, PooledConnectionIdleTimeout = TimeSpan.FromSeconds(5) });

    private static volatile bool isUnhealthy;
    private static volatile Task<int> burst = Task.FromResult(0);

    public static WebApplication Build(WebApplicationBuilder builder)
    {
        var section = builder.Configuration.GetSection("Raft");
        var leases = new LeaseOptions { Lifetime = builder.Configuration.GetValue<TimeSpan>("Lifetime") };
        var cluster = section["Id"] is null ? builder.Services.AddRaftClient(section) : builder.Services.AddRaft(section).ServeClients();
        cluster.AddStateMachine(new SlowCounter()).AddWorkers(leases).AddLocks(leases).AddSettings();
        builder.Services.AddHostedService<Worker>().AddOptions<CounterOptions>().BindConfiguration("Counter");
        if (cluster.IsNode) builder.UseRaftEarlyStart();

        var app = builder.Build();
        app.UseRaftProblems();
        app.MapGet("/is-leader", () => app.Services.GetRequiredService<IRaftNode>().Status.Role is NodeRole.Leader);
        app.MapPost("/counter", IncrementAsync);
        app.MapPost("/unhealthy", (bool value) => isUnhealthy = value);
        app.MapPost("/burst", (int count, IRaftClient<long> counter) => { burst = SendBurstAsync(counter, count); });
        app.MapGet("/burst", async () => burst.IsCompleted ? Results.Text($"{await burst}") : Results.Accepted());
        return app;
    }

    /// <summary>The first reading is at the earliest moment at which the settings must be current.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await ReportSettingsAsync();
        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await using var group = workers.Join("verification", configuration.GetValue<int>("Partitions"));
        var partitions = group.RunWhileOwnerAsync(
            (partition, stop) => WorkAsync($"{partition.Number}", partition, int.MaxValue, stop), stoppingToken);
        await foreach (var ended in Task.WhenEach(partitions, UseLockAsync(stoppingToken), FollowSettingsAsync(stoppingToken)))
            if (!ended.IsCanceled) await ended;
    }

    /// <summary>Compares and sets, so that a request that has timed out cannot take the value back later.</summary>
    private static async Task<IResult> IncrementAsync(RaftSettings settings)
    {
        var old = (await settings.ReadAsync()).GetValueOrDefault("Counter:Value");
        var next = $"{long.Parse(old ?? "0", CultureInfo.InvariantCulture) + 1}";
        var change = new SettingsChange().If("Counter:Value", old).Set("Counter:Value", next).Set("Counter:Copy", next);
        return await settings.TryChangeAsync(change) ? Results.Text(next) : Results.Conflict();
    }

    /// <returns>The number of commands with a result. The others have timed out, since they all wait at once.</returns>
    private static async Task<int> SendBurstAsync(IRaftClient<long> counter, int count)
    {
        await Task.Yield();
        var commands = Enumerable.Range(0, count).Select(_ => counter.ProposeAsync(new SlowIncrement())).ToList<Task>();
        await Task.WhenAll(commands).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return commands.Count(command => command.IsCompletedSuccessfully);
    }

    private async Task UseLockAsync(CancellationToken stopping)
    {
        while (true)
        {
            await using var handle = await locks.CreateLock("lock").AcquireAsync(cancellationToken: stopping);
            await WorkAsync("lock", new(handle.FencingToken), StepsUnderLock, handle.HandleLostToken);
        }
    }

    /// <summary>Begins and ends with a write, so that the store sees the whole time of the work.</summary>
    private async Task WorkAsync(string resource, WorkContext context, int steps, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Step);
        await WriteAsync(resource, context.FencingToken);
        for (var step = 0; step < steps && !stop.IsCancellationRequested; step++)
        {
            await timer.WaitForNextTickAsync(CancellationToken.None);
            await WriteAsync(resource, context.FencingToken);
            context.ReportProgress();
        }
    }

    private Task WriteAsync(string resource, long token) => isUnhealthy && resource != "lock"
        ? throw new IOException("This process cannot reach the store of its partitions")
        : SendAsync($"write/{resource}/{token}");

    private async Task FollowSettingsAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(Step);
        while (await timer.WaitForNextTickAsync(stopping)) await ReportSettingsAsync();
    }

    private Task ReportSettingsAsync()
    {
        var counter = options.CurrentValue;
        return SendAsync($"settings/{counter.Value}/{counter.Copy}");
    }

    private async Task SendAsync(string path)
    {
        using var response = await Http.PostAsync($"{configuration["Store"]}/{path}", content: null);
        response.EnsureSuccessStatusCode();
    }
}
