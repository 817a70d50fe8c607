using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.Testing;
using static RxRaft.Hosting.Swarms.CounterSwarm;

namespace RxRaft.Hosting.Swarms;

/// <summary>A swarm finds a service that is wrongly declared as restartable.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class RestartProbeTests
{
    public enum Habit { StartsSharedTimer, LeavesItsTimer, ClosesItsClient, DisposesItsClient }

    [Theory]
    [InlineData(Habit.LeavesItsTimer, "still works"), InlineData(Habit.ClosesItsClient, "returns at once")]
    [InlineData(Habit.DisposesItsClient, nameof(ObjectDisposedException))]
    public void Service_that_cannot_restart_fails_the_test(Habit habit, string detail)
    {
        var failure = Swarm.Evaluate(seed: 1, swarm => Configure(swarm, habit, canRestart: true)).Failures[0];

        Assert.Equal("a service with OnLeaseLost.Restart can restart", failure.Rule);
        Assert.Contains(detail, failure.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Habit.StartsSharedTimer, true), InlineData(Habit.LeavesItsTimer, false), InlineData(Habit.DisposesItsClient, false)]
    public void Service_that_is_declared_correctly_passes(Habit habit, bool canRestart) =>
        Assert.Empty(Swarm.Evaluate(seed: 1, swarm => Configure(swarm, habit, canRestart)).Failures);

    private static void Configure(Swarm swarm, Habit habit, bool canRestart) => swarm
        .WithNodes(services => services.AddRaft(_ => { }).AddWorkers())
        .WithClients(2, services => services.AddSingleton(new Client(habit))
            .AddRaftClient(_ => { }).AddSingletonService<Consumer>(canRestart ? OnLeaseLost.Restart : OnLeaseLost.Exit, "orders"));

    private sealed record Client(Habit Habit)
    {
        public bool IsClosed { get; set; }

        public ITimer? Timer { get; set; }
    }

    private sealed class Consumer(Client client, TimeProvider time) : BackgroundService
    {
        public override Task StopAsync(CancellationToken cancellationToken)
        {
            client.IsClosed = client.Habit is Habit.ClosesItsClient or Habit.DisposesItsClient;
            return base.StopAsync(cancellationToken);
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            ObjectDisposedException.ThrowIf(client is { IsClosed: true, Habit: Habit.DisposesItsClient }, client);
            if (client is { Timer: null } or { Habit: Habit.LeavesItsTimer })
                client.Timer = time.CreateTimer(_ => { }, state: null, Second, Second);
            while (!client.IsClosed) await Task.Delay(Second, time, stoppingToken);
        }
    }
}
