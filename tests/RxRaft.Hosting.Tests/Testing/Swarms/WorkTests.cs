using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.Coordination;
using RxRaft.Testing;
using static RxRaft.Hosting.Swarms.CounterSwarm;

namespace RxRaft.Hosting.Swarms;

/// <summary>A swarm makes the work run, targets it, and says what it has done.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class WorkTests
{
    private const string Nightly = "0 3 * * *", ErrorRule = "no errors are logged while nothing fails";

    [Fact]
    public void Nightly_job_runs_beside_one_for_each_minute()
    {
        var report = Swarm.Run(seed: 1, swarm =>
            With(swarm, _ => Task.CompletedTask, raft => raft.AddJob<Work>("night", Nightly).AddJob<Work>("minute", "* * * * *")));

        Assert.Equal(["job:minute", "job:night"], report.Work.Where(work => work.Executions >= 3).Select(work => work.Name));
    }

    [Fact]
    public void Job_that_never_runs_fails_the_test() => AssertBreaks(RuleKind.Liveness, "registered work runs", swarm =>
        swarm.WithCounter().WithClients(1, services => services
            .AddSingleton<Func<Work, Task>>(_ => Task.CompletedTask)
            .AddRaftClient(_ => { }).AddStateMachine(new Counter()).AddJob<Work>("report", Nightly)));

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Job_that_hangs_fails_the_test() =>
        AssertBreaks(RuleKind.Liveness, "each job completes", swarm => WithJob(swarm, _ => new TaskCompletionSource().Task));

    [Fact]
    public void Job_runs_once_if_the_run_does_not_go_to_deadlines() =>
        Assert.Equal(
            1, Swarm.Run(seed: 1, swarm => WithJob(swarm, _ => Task.CompletedTask).ReachesDeadlines = false).Work.Single().Executions);

    [Fact]
    public void Short_wait_ends_before_a_long_one() => Swarm.Run(seed: 1, swarm => WithJob(swarm, async work =>
    {
        var call = work.DelayAsync(20);
        swarm.Assert("the call is in time", await Task.WhenAny(call, work.DelayAsync(600)) == call);
    }));

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Job_that_always_throws_fails_with_its_exception()
    {
        var result = Swarm.Evaluate(seed: 1, swarm => WithJob(swarm, _ => throw new IOException("no database")));

        Assert.Contains("no database", result.Failures[0].Detail, StringComparison.Ordinal);
        Assert.Equal(result.Work.Single().Executions, result.Work.Single().Failures);
    }

    [Theory]
    [InlineData(1), InlineData(60), InlineData(3_600)]
    public void Errors_must_not_go_on_without_a_fault(int period) =>
        AssertBreaks(RuleKind.Liveness, ErrorRule, swarm => WithLoop(swarm, period, work => work.LogErrorAsync()));

    [Fact]
    public void Errors_can_be_allowed() =>
        Swarm.Run(seed: 1, swarm => WithLoop(swarm, 1, work => work.LogErrorAsync()).AllowErrors("poll"));

    [Fact]
    public void Fault_excuses_errors() => Swarm.Run(seed: 1, swarm =>
        WithLoop(swarm, 1, work => swarm.Incidents.Any(incident => incident.IsActive) ? work.LogErrorAsync() : Task.CompletedTask)
            .With(MakeLasting(new("outage", _ => { }))));

    [Fact]
    public void Long_wait_takes_its_whole_time() => Swarm.Run(seed: 1, swarm => WithJob(swarm, async work =>
    {
        var start = work.Time.GetTimestamp();
        await work.DelayAsync(900);
        swarm.Assert("no wait is shortened", work.Time.GetElapsedTime(start) >= 899.9 * Second);
    }));

    [Fact]
    public void Nightly_job_of_an_application_that_is_never_idle_runs_too()
    {
        var report = Swarm.Run(seed: 1, swarm => With(
            swarm, _ => Task.CompletedTask, raft => raft.AddJob<Work>("night", Nightly).Services.AddHostedService<Writer>()));

        Assert.InRange(report.Work.Single(work => work.Name == "job:night").Executions, 3, int.MaxValue);
    }

    [Fact]
    public void Going_to_a_job_raises_no_alarm() =>
        Assert.Empty(Swarm.Evaluate(seed: 1, swarm => WithJob(swarm, _ => Task.CompletedTask, nodes: 3)).Alarms);

    [Fact]
    public void Run_reaches_the_timer_of_a_state_machine() => Swarm.Run(seed: 1, swarm =>
    {
        var days = 0;
        swarm.Without(Faults.Default).WithNodes(1, (_, services) => services.AddRaft(_ => { }).AddStateMachine(new Calendar()))
            .WithRequests(async services => days = await services.GetPlainClient<int, int, int>().ReadStateAsync())
            .Sometimes("a week has passed", () => days >= 7);
    });

    [Fact]
    public void Kill_hits_a_wait_that_takes_no_time()
    {
        var unfinished = 0;

        var report = Swarm.Run(seed: 1, swarm => WithJob(swarm, async _ =>
        {
            unfinished++;
            await Task.Yield();
            unfinished--;
        }).With(Faults.KillProcess));

        Assert.InRange(unfinished, 1, report.Work.Single().Faults["kill"]);
    }

    [Fact]
    public void Fault_without_a_targeted_weight_comes_only_at_random_times() => Assert.Empty(
        Swarm.Run(seed: 1, swarm => WithJob(swarm, _ => Task.CompletedTask).With(Faults.KillProcess with { TargetedWeight = 0 }))
            .Work[0].Faults);

    [Fact]
    public void Order_of_processes_at_a_yield_varies()
    {
        List<string> order = [];

        Swarm.Run(seed: 1, swarm => swarm.WithCounter(nodes: 2).WithRequests(async services =>
        {
            await Task.Yield();
            order.Add(services.GetRequiredService<SwarmProcess>().Name);
        }));

        Assert.Equal(["S1 S2", "S2 S1"], order.Chunk(2).Select(pair => string.Join(' ', pair)).Distinct().Order());
    }

    [Fact]
    public void Situation_needs_only_one_seed() =>
        Assert.Equal(1, Swarm.Run([1, 2], swarm => swarm.WithCounter().Sometimes("two", () => swarm.Seed == 2)).Situations["two"]);

    [Fact]
    public void Situation_that_never_occurs_fails_the_test() => Assert.Equal(
        RuleKind.Coverage,
        Assert.Throws<SwarmFailedException>(() => Swarm.Run(1, swarm => swarm.WithCounter().Sometimes("no", () => false))).Failure.Kind);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Long_seed_repeats_its_faults_for_an_hour() => Swarm.Run(seed: 63, swarm =>
        swarm.WithCounter().With(Faults.KillProcess)
            .Sometimes("a late fault", () => swarm.Incidents is [.., { EndedAt.TotalHours: >= 1 and < 3 }]));

    [Fact]
    public void Registration_may_extend_the_builder() => Swarm.Run(seed: 1, swarm => swarm.Without(Faults.Default)
        .WithNodes(builder => builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddWorkers())
        .WithClients(1, builder => builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft")).AddWorkers()));

    [Fact]
    public void Services_of_another_builder_are_refused() => Assert.Throws<NotSupportedException>(() => Swarm.Run(seed: 1, swarm =>
        swarm.WithCounter(register: raft => Host.CreateEmptyApplicationBuilder(new()).Services.ToList().ForEach(raft.Services.Add))));

    [Fact]
    public void Real_timer_of_a_library_names_it_and_its_caller()
    {
        var failure = AssertBreaks(RuleKind.Safety, "Virtual Time", swarm => WithJob(swarm, StartTimerInLibraryAsync));

        Assert.Contains("within System.ComponentModel.TypeConverter", failure.Detail, StringComparison.Ordinal);
        Assert.Contains("in job:report, where WorkTests.StartTimerInLibraryAsync calls Timer.", failure.Detail, StringComparison.Ordinal);
    }

    private static async Task StartTimerInLibraryAsync(Work work)
    {
        await Task.Yield();
        using var timer = new System.Timers.Timer(60 * Second);
        timer.Start();
    }

    private static Swarm With(Swarm swarm, Func<Work, Task> body, Action<RaftBuilder> add, int nodes = 1) =>
        swarm.WithCounter(nodes, raft =>
        {
            raft.Services.AddSingleton(body);
            add(raft);
        });

    private static Swarm WithJob(Swarm swarm, Func<Work, Task> body, int nodes = 1) =>
        With(swarm, body, raft => raft.AddJob<Work>("report", Nightly), nodes);

    private static Swarm WithLoop(Swarm swarm, int seconds, Func<Work, Task> step) => With(swarm, async work =>
    {
        using var timer = new PeriodicTimer(seconds * Second, work.Time);
        while (await timer.WaitForNextTickAsync(work.Stop)) await step(work);
    }, raft => raft.AddSingletonService<Work>(OnLeaseLost.Restart, "poller"));

    private sealed class Work(Func<Work, Task> body, TimeProvider time, ILogger<Work> logger) : BackgroundService, IScheduledJob
    {
        public TimeProvider Time => time;

        public CancellationToken Stop { get; private set; }

        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) => body(this);

        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Stop = stoppingToken;
            return body(this);
        }

        public Task DelayAsync(int seconds, CancellationToken stop = default) => Task.Delay(seconds * Second, time, stop);

        public Task LogErrorAsync()
        {
            logger.Log(LogLevel.Error, default, "The poll has failed", exception: null, (text, _) => text);
            return Task.CompletedTask;
        }
    }

    private sealed class Writer(IServiceProvider services, TimeProvider time) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            using var timer = new PeriodicTimer(Second, time);
            while (await timer.WaitForNextTickAsync(stoppingToken))
                await services.GetPlainClient<int, int, int>().ProposeAsync(1, stoppingToken);
        }
    }

    private sealed class Calendar : PlainStateMachine<int, int, int>
    {
        public override int InitialState => 0;

        public override RaftTimer<int>? GetNextTimer(int days) =>
            At(new DateTimeOffset(2025, 1, 2, 0, 0, 0, TimeSpan.Zero).AddDays(days), 1);

        public override (int State, int Result) Apply(int days, int command, ApplyContext context) => (days + 1, 0);
    }
}
