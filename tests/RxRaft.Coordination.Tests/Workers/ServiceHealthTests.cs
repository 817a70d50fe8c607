using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>A service that catches its errors, as most real loops do, in replicas of which some cannot reach their database.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class ServiceHealthTests : IDisposable
{
    private readonly WorkerFleet fleet = new();
    private readonly System.Collections.Generic.HashSet<string> cutOff = [];
    private readonly List<string> rounds = [], starts = [];
    private bool isCheckHanging, reportsProgress = true;

    public void Dispose() => fleet.Dispose();

    [Theory]
    [InlineData(true, 11), InlineData(false, 38)]
    public void Service_leaves_a_replica_without_its_database(bool hasHealthCheck, int seconds)
    {
        Action<WorkOptions> configure = hasHealthCheck ? NameHealthCheck : work => work.ProgressTimeout = TimeSpan.FromSeconds(10);
        foreach (var name in new[] { "a", "b" })
            Add(name, raft => raft.AddSingletonService<Poller>(OnLeaseLost.Restart, "orders", configure));
        fleet.Advance(30);

        cutOff.Add("a");
        fleet.Advance(seconds + 1);

        Assert.Equal(("b", ""), (rounds[^1], fleet.Alarm));
        Assert.Equal(hasHealthCheck ? "ab" : "aaab", string.Concat(starts));
    }

    [Fact]
    public void Health_check_that_fails_everywhere_raises_the_alarm_and_names_itself()
    {
        cutOff.UnionWith(["a", "b"]);
        foreach (var name in new[] { "a", "b" }) Add(name, AddCheckedService);

        fleet.Advance(40);
        Assert.Contains("the health check 'database' is unhealthy", fleet.Alarm, StringComparison.Ordinal);
        Assert.Empty(starts);

        cutOff.Clear();
        fleet.Advance(8);
        Assert.Equal("", fleet.Alarm);
    }

    [Fact]
    public void Service_stays_where_it_works()
    {
        cutOff.Add("a");
        Action<WorkOptions> configure = work => work.ProgressTimeout = TimeSpan.FromSeconds(2);
        void Register(RaftBuilder raft) =>
            raft.AddSingletonService<Poller>(OnLeaseLost.Restart, "x", configure).AddSingletonService<Poller>(OnLeaseLost.Restart, "y");
        foreach (var name in new[] { "a", "b" }) Add(name, Register);
        fleet.Advance(20);
        cutOff.Clear();

        Add("c", Register);
        fleet.Advance(150);

        Assert.Equal("aaaab", string.Concat(starts));
    }

    [Fact]
    public void Work_that_its_health_check_passes_around_raises_the_alarm_until_it_makes_progress()
    {
        reportsProgress = false;
        foreach (var name in new[] { "a", "b" }) Add(name, AddCheckedService);
        for (var move = 0; move < 5; move++)
        {
            cutOff.Add(starts[^1]);
            fleet.Advance(12);
            cutOff.Clear();
        }

        Assert.Contains("last with the health check 'database'", fleet.Alarm, StringComparison.Ordinal);
        reportsProgress = true;
        fleet.Advance(4);
        Assert.Equal("", fleet.Alarm);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Short_outages_of_a_shared_health_check_do_not_add_up_to_an_alarm()
    {
        reportsProgress = false;
        foreach (var name in "abc") Add($"{name}", AddCheckedService);
        for (var outage = 0; outage < 3; outage++)
        {
            cutOff.UnionWith(["a", "b", "c"]);
            fleet.Advance(12);
            cutOff.Clear();
            fleet.Advance(70);

            Assert.Equal("", fleet.Alarm);
        }
    }

    [Fact]
    public void Job_is_not_slowed_down_by_owners_that_were_only_cut_off()
    {
        var replicas = "ab".ToDictionary(name => $"{name}", name => Add($"{name}", raft => raft.AddJob<Poller>("orders", "0 * * * * *")));
        fleet.Advance(60);
        for (var cut = 1; cut <= 6; cut++)
        {
            var owner = replicas[starts[^1]];
            fleet.Cluster.Isolate(owner);
            fleet.Advance(12);
            Assert.Equal(1 + cut, starts.Count);

            fleet.Cluster.Reconnect(owner);
            fleet.Advance(5);
        }
    }

    [Fact]
    public void One_unhealthy_result_moves_nothing()
    {
        foreach (var name in new[] { "a", "b" }) Add(name, AddCheckedService);
        fleet.Advance(30);

        cutOff.Add("a");
        fleet.Advance(5);
        cutOff.Clear();
        fleet.Advance(30);

        Assert.Equal(["a"], starts);
    }

    [Fact]
    public void Health_check_that_hangs_counts_as_unhealthy_until_it_answers_again()
    {
        Add("a", AddCheckedService);
        fleet.Advance(30);

        isCheckHanging = true;
        fleet.Advance(75);
        Assert.Contains("'database' is unhealthy", fleet.Alarm, StringComparison.Ordinal);

        isCheckHanging = false;
        fleet.Advance(25);
        Assert.Equal(("aa", ""), (string.Concat(starts), fleet.Alarm));
    }

    [Fact]
    public void Job_never_starts_in_a_replica_that_is_unhealthy()
    {
        cutOff.Add("a");
        foreach (var name in new[] { "a", "b" }) Add(name, raft => raft.AddJob<Poller>("orders", "* * * * *", configure: NameHealthCheck));

        fleet.Advance(70);

        Assert.Equal(["b"], starts);
    }

    [Fact]
    public void Progress_timeout_of_a_job_counts_only_during_an_attempt()
    {
        cutOff.Add("a");
        Add("a", raft => raft.AddJob<Poller>("orders", "* * * * *", configure: work => work.ProgressTimeout = TimeSpan.FromSeconds(10)));

        fleet.Advance(50);
        Assert.Empty(starts);

        fleet.Advance(30);
        Assert.Equal(2, starts.Count);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Replica_is_healthy_soon_after_each_outage_of_the_database()
    {
        SimulatedClient[] replicas =
            [.. "abc".Select(name => Add($"{name}", AddCheckedService))];
        for (var outage = 0; outage < 3; outage++)
        {
            cutOff.UnionWith(["a", "b", "c"]);
            fleet.Advance(50);
            cutOff.Clear();
            fleet.Advance(6);

            Assert.All(replicas, replica => Assert.Equal(HealthStatus.Healthy, fleet.GetHealth(replica).Status));
        }
    }

    [Fact]
    public void Mistakes_fail_at_the_start_and_name_the_remedy()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var raft = builder.Services.AddScoped<Poller>(_ => null!)
            .AddRaftClient(options => (options.Cluster, options.Addresses) = ("a", ["127.0.0.1:1"]))
            .AddSingletonService<Poller>(OnLeaseLost.Restart, "orders", NameHealthCheck);
        Assert.Throws<ArgumentOutOfRangeException>(() =>
            raft.AddSingletonService<Poller>(OnLeaseLost.Restart, "b", work => work.ProgressTimeout = TimeSpan.Zero));
        using var host = builder.Build();

        Assert.Contains("no health check 'database'", GetError(host.Start));
        Assert.Contains("only in the scope", GetError(() => host.Services.GetRequiredService<WorkContext>()));

        static string GetError(Action call) => Assert.Throws<InvalidOperationException>(call).Message;
    }

    private static void NameHealthCheck(WorkOptions work) => work.HealthCheck = "database";

    private static void AddCheckedService(RaftBuilder raft) =>
        raft.AddSingletonService<Poller>(OnLeaseLost.Restart, "orders", NameHealthCheck);

    private SimulatedClient Add(string name, Action<RaftBuilder> register)
    {
        var client = fleet.Cluster.AddClient(name, services =>
        {
            services.AddScoped(own =>
                new Poller(this, name, own.GetRequiredService<WorkContext>(), own.GetRequiredService<TimeProvider>()));
            services.AddHealthChecks().AddAsyncCheck("database", () => isCheckHanging
                ? new TaskCompletionSource<HealthCheckResult>().Task
                : Task.FromResult(new HealthCheckResult(cutOff.Contains(name) ? HealthStatus.Unhealthy : HealthStatus.Healthy)));
            register(services.AddRaftClient(_ => { }));
        });
        fleet.Advance(1);
        return client;
    }

    private sealed class Poller(ServiceHealthTests test, string process, WorkContext work, TimeProvider time)
        : BackgroundService, IScheduledJob
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            test.starts.Add(process);
            while (true)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, stoppingToken);
                if (test.cutOff.Contains(process)) continue;

                test.rounds.Add(process);
                if (test.reportsProgress) work.ReportProgress();
            }
        }

        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) => ExecuteAsync(cancellationToken);
    }
}
