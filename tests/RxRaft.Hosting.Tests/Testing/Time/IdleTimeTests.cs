using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.DistributedLock;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;

namespace RxRaft.Hosting.Time;

/// <summary>Days pass at once for the services of an idle cluster, on all their clocks.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class IdleTimeTests : IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1), Day = TimeSpan.FromDays(1);

    private readonly SimulatedCluster cluster;
    private readonly SimulatedClient web;

    public IdleTimeTests()
    {
        var options = SimulatedClusterOptions.Create(3, seed: 1).WithServices((_, services) => services
            .AddRaft(_ => { }).AddLocks().AddWorkers().ServeClients()
            .AddStateMachine(new DiaryMachine(), diary => diary.AddOutbox<int, NoMail>(state => state.Mails, key => new RemoveMail(key))));
        cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        web = AddClient("web");
        cluster.RunFor(10 * Second);
    }

    private Diary State => Call(diary => diary.ReadStateAsync());

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Year_needs_only_minutes_of_heartbeats()
    {
        cluster.RunFor(365 * Day);

        Assert.InRange(cluster.ProtocolTime, IdleDetector.MinQuietTime, 3 * IdleDetector.MinQuietTime);
    }

    [Fact]
    public void Wait_for_a_date_does_not_end_before_it()
    {
        var time = Get<TimeProvider>();
        var date = new DateTimeOffset(2025, 2, 1, 3, 0, 0, TimeSpan.Zero);

        cluster.Await(Task.Delay(date - time.GetUtcNow(), time), limit: 40 * Day);

        Assert.InRange(time.GetUtcNow(), date, date + Second);
    }

    [Fact]
    public void Year_causes_no_election_and_no_alarm_and_loses_no_lease()
    {
        var handle = cluster.Await(Acquire(web));
        var term = cluster[S1].Status.Term;

        cluster.RunFor(365 * Day);
        Call(diary => diary.ProposeAsync(new Write("a year later")));
        cluster.RunFor(30 * Second);

        Assert.False(handle.HandleLostToken.IsCancellationRequested);
        Assert.Equal(term, cluster[S1].Status.Term);
        Assert.Empty(cluster.Nodes.SelectMany(node => cluster[node].Status.Alarms));
    }

    [Fact]
    public void All_clocks_show_the_idle_time()
    {
        var (time, scheduler) = (Get<TimeProvider>(), Get<IScheduler>());
        var (date, timestamp, stopwatch) = (time.GetUtcNow(), time.GetTimestamp(), scheduler.StartStopwatch());
        var before = Call(diary => diary.ProposeAsync(new ReadClocks()));

        cluster.RunFor(30 * Day);

        var after = Call(diary => diary.ProposeAsync(new ReadClocks()));
        TimeSpan[] measured =
        [
            time.GetUtcNow() - date, scheduler.Now - date, time.GetElapsedTime(timestamp), stopwatch.Elapsed,
            after.ElapsedTime - before.ElapsedTime, after.WallClock - before.WallClock,
        ];
        Assert.All(measured, duration => Assert.InRange(duration, 30 * Day - 2 * Second, 30 * Day + 2 * Second));
    }

    [Fact]
    public void Waits_of_all_kinds_end_on_time()
    {
        List<TimeSpan> ends = [];
        using var timeout = new CancellationTokenSource(Day, Get<TimeProvider>());
        timeout.Token.Register(() => ends.Add(cluster.Now));
        Observable.Return(0).Delay(Day, Get<IScheduler>()).Subscribe(_ => ends.Add(cluster.Now));
        Observable.Timer(Get<IScheduler>().Now + Day, Get<IScheduler>()).Subscribe(_ => ends.Add(cluster.Now));
        var (due, time) = (cluster.Now + Day, Get<TimeProvider>());

        cluster.Await(Task.Delay(Day, time), limit: 2 * Day);

        Assert.Equal(3, ends.Count);
        Assert.All(ends.Append(cluster.Now), end => Assert.InRange(end, due - 2 * Second, due + 2 * Second));
    }

    [Fact]
    public void Timer_of_a_service_that_does_not_call_the_cluster_does_not_wake_it()
    {
        var ticks = 0;
        using var timer = Observable.Interval(Second, Get<IScheduler>()).Subscribe(_ => ticks++);

        cluster.RunFor(10 * Hour);

        Assert.InRange(ticks, 35_990, 36_010);
        Assert.InRange(cluster.ProtocolTime, TimeSpan.Zero, 3 * IdleDetector.MinQuietTime);
    }

    [Fact]
    public void Loop_of_reads_without_any_timer_keeps_the_cluster_awake()
    {
        _ = cluster.Invoke(web, async services =>
        {
            while (true) await services.GetRequiredService<IRaftClient<Diary>>().ReadStateAsync();
        });

        cluster.RunFor(IdleDetector.MinQuietTime + 5 * Second);

        Assert.Equal(cluster.Now, cluster.ProtocolTime);
    }

    [Fact]
    public void Lock_of_a_holder_that_dies_in_an_idle_cluster_expires()
    {
        var holder = AddClient("holder");
        cluster.Await(Acquire(holder));
        var next = Acquire(web);
        cluster.RunFor(Day);

        cluster.PowerOff(holder);

        cluster.Await(next, limit: 15 * Second);
    }

    [Fact]
    public void Long_lease_of_a_dead_holder_expires_on_time()
    {
        var holder = AddClient("holder", lifetime: Hour / 6);
        cluster.Await(Acquire(holder));
        var next = Acquire(web);

        cluster.PowerOff(holder);

        cluster.Await(next, limit: Hour / 5);
    }

    [Fact]
    public void Isolated_client_gets_the_timeout_of_each_retry()
    {
        var timeouts = 0;
        cluster.Isolate(web);
        cluster.Invoke(web, services => services.GetRequiredService<IRaftClient<Diary>>().Read(DiaryMachine.LineCount)
            .Do(_ => { }, _ => timeouts++).Retry().Subscribe());

        cluster.RunFor(300 * Second);

        Assert.InRange(timeouts, 28, 31);
    }

    [Fact]
    public void Session_that_has_expired_meanwhile_is_replaced()
    {
        Call(diary => diary.ProposeAsync(new Write("line")));

        cluster.RunFor(Day);

        Assert.Equal(2, Call(diary => diary.ProposeAsync(new Write("line"))));
    }

    [Fact]
    public void Process_that_starts_later_has_the_new_date()
    {
        cluster.RunFor(Day);

        Assert.Equal(new DateTime(2025, 1, 2), cluster.Invoke(AddClient("late"), GetDate));
    }

    [Fact]
    public void Services_see_the_wrong_wall_clock_of_their_node()
    {
        cluster.SetWallClockOffset(S2, Day);

        Assert.Equal([1, 2, 1], cluster.Nodes.Select(node => cluster.Invoke(node, GetDate).Day));
    }

    [Fact]
    public void Timers_fire_while_a_node_is_down()
    {
        Call(diary => diary.ProposeAsync(new StartDelay(1, 10 * Day)));
        cluster.KillProcess(cluster.AwaitLeader());

        cluster.RunFor(10 * Day + 10 * Second);

        Assert.Equal(["delay 1"], State.Lines);
        Assert.All(cluster.RunningNodes, node => Assert.Equal(AlarmKind.MemberUnreachable, cluster[node].Status.Alarms.Single().Kind));
    }

    private static DateTime GetDate(IServiceProvider services) => services.GetRequiredService<TimeProvider>().GetUtcNow().Date;

    private SimulatedClient AddClient(string name, TimeSpan? lifetime = null) => cluster.AddClient(name, services => services
        .AddRaftClient(_ => { }).AddStateMachine(new DiaryMachine()).AddLocks(new() { Lifetime = lifetime ?? 10 * Second }));

    private T Get<T>() where T : notnull => cluster.Invoke(web, services => services.GetRequiredService<T>());

    private T Call<T>(Func<IRaftClient<Diary>, Task<T>> call) =>
        cluster.Await(cluster.Invoke(web, services => call(services.GetRequiredService<IRaftClient<Diary>>())));

    private Task<RaftLockHandle> Acquire(SimulatedClient client) => cluster.Invoke(
        client, async services => await services.GetRequiredService<RaftLockProvider>().CreateLock("lock").AcquireAsync());

    private sealed class NoMail : IOutboxHandler<int>
    {
        public Task HandleAsync(OutboxItem<int> item, WorkContext context, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
