using System.Reactive.Concurrency;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.Documentation;
using RxRaft.Testing;

namespace Examples;

public sealed class SwarmExamples(ITestOutputHelper output)
{
    private readonly IConfiguration section = new ConfigurationBuilder().Build();

    // begin-snippet: swarm-example
    [Fact]
    public void Each_order_gets_one_invoice()
    {
        var report = Swarm.Run([1, 2, 3], swarm =>
        {
            var database = new Database(orders: 600);       // a fake that all processes share
            swarm.WithNodes(services => services.AddRaft(section).AddWorkers())
                .WithClients(3, services => services
                    .AddSingleton(database).AddHostedService<Invoicer>().AddRaftClient(section).AddWorkers())
                .Always("no order has two invoices", () => database.Duplicates == 0)
                .Eventually("all orders have one", () => database.OpenOrders == 0, within: TimeSpan.FromMinutes(3))
                .Sometimes("an old token is refused", () => database.Refusals > 0);
        });
        output.WriteLine($"{report}");
    }
    // end-snippet

    [Fact]
    [Trait("Category", "Slow")]
    public void Guide_shows_the_trace_of_a_database_that_ignores_fencing_tokens()
    {
        var failure = Assert.Throws<SwarmFailedException>(() =>
            Swarm.Run([1, 2, 3], swarm => Configure(swarm, new(600) { ChecksTokens = false })));

        AssertGuideHasSameForm(failure.Message, """
            Seed \d breaks "no order has two invoices". \d+ of its \d+ faults (is|are) enough:
            ( +[\d.]+ s  .+
            )+ +[\d.]+ s  "no order has two invoices" is broken
            """);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Guide_shows_the_report_of_its_example()
    {
        var report = Swarm.Run([1, 2, 3], swarm => Configure(swarm, new(600)));

        AssertGuideHasSameForm($"{report}", """
            3 seeds, [\d.]+ min of virtual time, \d+ faults
              group:invoicers: \d+ executions, \d+ completed, \d+ failed, \d+ awaits; hit by .*pause \(\d+\).*
              "an old token is refused" in \d seeds?
            """);
    }

    [Fact]
    public void Invoices_continue_after_an_outage_of_the_database()
    {
        var result = Swarm.Evaluate(seed: 1, swarm =>
        {
            var database = new Database(orders: 600);
            Configure(swarm.Without(Faults.Default), database);
            // begin-snippet: swarm-faults-of-your-own
            swarm.With(new Fault("the database is down", incident =>
            {
                database.IsDown = true;
                incident.OnEnd(() => database.IsDown = false);
            }));
            // end-snippet
        });

        Assert.Contains("the database is down", result.Faults);
        Assert.Empty(result.Failures);
    }

    [Fact]
    public void Nightly_job_runs_seven_times_in_a_week()
    {
        var reports = new List<DateTimeOffset>();
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 42)
            .WithServices((_, services) => services.AddSingleton(reports).AddRaft(section).AddLeaderService<NightlyReport>());
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();

        cluster.RunFor(TimeSpan.FromDays(7));

        Assert.Equal(Enumerable.Range(1, 7).Select(day => (day, 3)), reports.Select(date => (date.Day, date.Hour)));
    }

    /// <remarks>The numbers of a random run shift with each change of the product.</remarks>
    private static void AssertGuideHasSameForm(string text, string pattern)
    {
        Assert.Matches(pattern, text.ReplaceLineEndings("\n"));
        Assert.Matches(pattern, Page.All.Single(page => page.Path == "src/docs/guides/fault-injection.md").Text);
    }

    private void Configure(Swarm swarm, Database database) => swarm
        .WithNodes(services => services.AddRaft(section).AddWorkers())
        .WithClients(3, services => services.AddSingleton(database).AddHostedService<Invoicer>().AddRaftClient(section).AddWorkers())
        .Always("no order has two invoices", () => database.Duplicates == 0)
        .Eventually("all orders have one", () => database.OpenOrders == 0, within: TimeSpan.FromMinutes(3))
        .Sometimes("an old token is refused", () => database.Refusals > 0);

    private sealed class NightlyReport(TimeProvider time, List<DateTimeOffset> reports) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            while (true)
            {
                var sinceThree = time.GetUtcNow().AddHours(-3).TimeOfDay;
                await Task.Delay(TimeSpan.FromDays(1) - sinceThree, time, stoppingToken);
                reports.Add(time.GetUtcNow());
            }
        }
    }

    private sealed class Invoicer(RaftWorkers workers, Database database, TimeProvider time) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            workers.Join("invoicers", Database.Partitions).RunWhileOwnerAsync(InvoiceAsync, stoppingToken);

        private async Task InvoiceAsync(PartitionContext partition, CancellationToken stop)
        {
            while (database.FindOpenOrder(partition) is { } order)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, stop);
                database.AddInvoice(partition, order);
            }
        }
    }

    private sealed class Database(int orders)
    {
        public const int Partitions = 4;

        private readonly int[] invoices = new int[orders];
        private readonly long[] tokens = new long[Partitions];

        public bool ChecksTokens { get; init; } = true;

        public bool IsDown { get; set; }

        public int Refusals { get; private set; }

        public int Duplicates => invoices.Count(count => count > 1);

        public int OpenOrders => invoices.Count(count => count == 0);

        public int? FindOpenOrder(PartitionContext partition)
        {
            Admit(partition);
            for (var order = partition.Number; order < invoices.Length; order += Partitions)
                if (invoices[order] == 0) return order;
            return null;
        }

        public void AddInvoice(PartitionContext partition, int order)
        {
            Admit(partition);
            invoices[order]++;
        }

        private void Admit(PartitionContext partition)
        {
            if (IsDown) throw new IOException("The database is down");
            if (ChecksTokens && partition.FencingToken < tokens[partition.Number])
            {
                Refusals++;
                throw new IOException("The token is old");
            }

            tokens[partition.Number] = partition.FencingToken;
        }
    }
}
