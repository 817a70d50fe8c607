using System.Reactive.Concurrency;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.Testing;

namespace RxRaft.Documentation;

public sealed class JobExamples
{
    private readonly IConfiguration section = new ConfigurationBuilder().Build();
    private readonly Reports reports = new();

    [Fact]
    public void Nightly_job_runs_once_a_night()
    {
        // begin-snippet: jobs-test-week-in-second
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 42).WithServices((_, node) => node.AddRaft(section).AddWorkers());
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        cluster.AddClient("web-1", AddServices);
        cluster.AddClient("web-2", AddServices);

        cluster.RunFor(TimeSpan.FromDays(7));

        Assert.Equal(7, reports.Written.Count);
        // end-snippet
        Assert.True(reports.Sweeps > 0);
    }

    [Fact]
    public void Voter_has_a_server_for_operators()
    {
        var services = new ServiceCollection();
        // begin-snippet: access-server-for-operators
        services.AddRaft(section).AddLocks().AddWorkers().AddOperatorServer();
        // end-snippet

        Assert.Contains(services, service => service.ImplementationType?.Name == "OperatorServer");
    }

    private void AddServices(IServiceCollection services)
    {
        services.AddSingleton(reports);
        // begin-snippet: jobs-example
        services.AddRaftClient(section)     // or AddRaft
            .AddJob<NightlyReport>("report", "0 3 * * *", TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"))
            .AddSingletonService<Sweeper>(OnLeaseLost.Restart, "sweeper");
        // end-snippet
    }

    // begin-snippet: jobs-example-2
    internal sealed class NightlyReport(Reports reports) : IScheduledJob
    {
        public Task ExecuteAsync(JobContext context, CancellationToken cancellationToken) =>
            reports.WriteAsync(context.Occurrence, context.FencingToken, cancellationToken);
    }

    internal sealed class Sweeper(Reports reports, TimeProvider time, WorkContext context) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5), time);
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                reports.Sweep(context.FencingToken);
                context.ReportProgress();
            }
        }
    }
    // end-snippet

    internal sealed class Reports
    {
        public List<(DateTimeOffset Occurrence, long Token)> Written { get; } = [];

        public int Sweeps { get; private set; }

        public Task WriteAsync(DateTimeOffset occurrence, long token, CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Written.Add((occurrence, token));
            return Task.CompletedTask;
        }

        public void Sweep(long token) => Sweeps += Math.Sign(token);
    }
}
