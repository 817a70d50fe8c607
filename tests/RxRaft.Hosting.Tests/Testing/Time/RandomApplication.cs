using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.DistributedLock;
using RxRaft.Testing;

namespace RxRaft.Hosting.Time;

/// <summary>An application whose features, deadlines, calls and faults follow from a seed. It records what its users see.</summary>
/// <remarks>Elections depend on random latencies. So no record names a node, and faults choose a node by its role.</remarks>
internal sealed class RandomApplication : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly SeededRandom random;
    private readonly SimulatedCluster cluster;
    private readonly SimulatedClient web, worker, locker;
    private readonly Dictionary<int, int> mailAttempts = [];
    private readonly TimeSpan retryDelay, progressTimeout;
    private readonly bool hasJob, hasSingleton, hasLeaderService;

    public RandomApplication(ulong seed, bool skips)
    {
        random = new SeededRandom(seed).Fork();
        (retryDelay, progressTimeout) = (DrawDuration(), 10 * Minute + DrawDuration());
        (hasJob, hasSingleton, hasLeaderService) = (random.NextBool(0.7), random.NextBool(0.5), random.NextBool(0.5));
        var options = SimulatedClusterOptions.Create(nodes: 3, seed) with { SkipIdleTime = skips, MaxClockDrift = 0 };
        cluster = new SimulatedCluster(options.WithServices(RegisterNode, failOnExceptions: false), new HistoricalScheduler()).Start();
        web = cluster.AddClient("web", services => services.AddRaftClient(_ => { }).AddStateMachine(new DiaryMachine()).AddLocks());
        locker = cluster.AddClient("locker", services => services.AddRaftClient(_ => { }).AddLocks());
        worker = cluster.AddClient("worker", RegisterWorker);
        cluster.Events.OfType<SimulationEvent.Stepped>().Subscribe(RecordAlarms);
    }

    public List<(string Text, TimeSpan At)> Seen { get; } = [];

    /// <summary>When each fault has begun or ended.</summary>
    public List<TimeSpan> Faults { get; } = [];

    /// <summary>When all nodes have lost their power together.</summary>
    public List<TimeSpan> Outages { get; } = [];

    public TimeSpan SkippedTime => cluster.Skips.SkippedTime;

    public void Run(TimeSpan duration)
    {
        cluster.RunFor(Minute / 6);
        Call(web, Observe);
        Action<int>[] calls = [StartDelay, SetDate, SendMail, UseKey, HoldLock, WaitForLock, Stream, SetAlarm, Wait];
        Action<int>[] faults = [KillLeader, PauseLeader, PowerOffFollower, PowerOffAll, PauseLocker, KillWorker, IsolateLeader];
        for (var number = 1; cluster.Now < duration; number++)
        {
            var actions = random.NextBool(0.25) ? faults : calls;
            actions[random.NextInt(actions.Length)](number);
            cluster.RunFor(random.NextBetween(Minute / 2, 8 * Minute));
        }

        cluster.RunFor(20 * Minute);
    }

    public void Dispose() => cluster.Dispose();

    private static IRaftClient<Diary> GetDiary(IServiceProvider services) => services.GetRequiredService<IRaftClient<Diary>>();

    private static Task DelayAsync(IServiceProvider services, TimeSpan duration, CancellationToken stop = default)
    {
        var time = services.GetRequiredService<TimeProvider>();
        return Task.Delay(duration, time, stop);
    }

    private TimeSpan DrawDuration() => random.NextBetween(2 * Minute, 15 * Minute);

    private void Record(string text) => Seen.Add((text, cluster.Now));

    private void RegisterNode(NodeId node, IServiceCollection services)
    {
        TimeProvider? time = null;
        var outbox = new OutboxOptions { RetryDelay = retryDelay, MaxRetryDelay = retryDelay, AlarmAge = 3 * Minute };
        var raft = services.AddSingleton(this).AddRaft(_ => { }).AddWorkers().AddLocks().ServeClients();
        raft.AddStateMachine(CreateMachine, diary => diary
            .AddOutbox<int, MailSender>(state => state.Mails, key => new RemoveMail(key), outbox)
            .AddAlarm(new("Overdue"), states => states.Select(state => time!.GetUtcNow() > state.AlarmDate ? "overdue" : null)));
        if (hasLeaderService) raft.AddLeaderService<LeaderWork>(progressTimeout);

        DiaryMachine CreateMachine(IServiceProvider provider)
        {
            time = provider.GetRequiredService<TimeProvider>();
            return new();
        }
    }

    private void RegisterWorker(IServiceCollection services)
    {
        var raft = services.AddSingleton(this).AddRaftClient(_ => { });
        if (hasJob) raft.AddJob<Report>("report", "*/30 * * * *", configure: job => job.MinBackoff = 4 * Minute);
        if (hasSingleton)
            raft.AddSingletonService<Singleton>(OnLeaseLost.Restart, "shop", work => work.ProgressTimeout = progressTimeout);
    }

    private void RecordAlarms(SimulationEvent.Stepped step)
    {
        foreach (var alarm in step.Transition.State.Alarms.Where(alarm => !step.StateBefore.HasAlarm(alarm.Kind)))
            Record($"alarm {alarm.Kind}");
    }

    private void Call(SimulatedClient client, Func<IServiceProvider, Task> call) => _ = cluster.Invoke(client, async services =>
    {
        try
        {
            await call(services);
        }
        catch (Exception failure)
        {
            Record($"a call fails with {failure.GetType().Name}");
        }
    });

    private void Propose(ICommand<Diary> command) => Call(web, services => GetDiary(services).ProposeAsync(command));

    private Task Observe(IServiceProvider services)
    {
        var diary = GetDiary(services);
        diary.Observe(DiaryMachine.LineCount).Subscribe(count => Record($"observer sees {count} lines"));
        diary.ObserveFeed().OfType<FeedItem<Diary>.Applied>()
            .Where(item => item is { Result: true, Command: EndDelay or ReachDate })
            .Subscribe(item => Record($"feed has {item.Command}"));
        return Task.CompletedTask;
    }

    private void StartDelay(int number) => Propose(new StartDelay(number, 2 * DrawDuration()));

    private void SetDate(int number) => Propose(new SetDate(number, 2 * DrawDuration()));

    private void SendMail(int number) => Propose(new AddMail(number));

    private void SetAlarm(int number) => Propose(new SetAlarm(DrawDuration()));

    /// <summary>A key is kept for 5 minutes. So the second call gets the first result, and the third is applied again.</summary>
    private void UseKey(int number) => Call(web, async services =>
    {
        foreach (var pause in new[] { 0, 3, 5 })
        {
            await DelayAsync(services, pause * Minute);
            Record($"key {number} gives {await GetDiary(services).ProposeAsync(new Write($"key {number}"), $"{number}")}");
        }
    });

    private void HoldLock(int number)
    {
        var duration = DrawDuration();
        Call(locker, async services =>
        {
            await using var handle = await services.GetRequiredService<RaftLockProvider>().CreateLock("lock").AcquireAsync();
            Record($"holder {number} has the lock");
            await DelayAsync(services, duration, handle.HandleLostToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Record($"holder {number} ends, lost: {handle.HandleLostToken.IsCancellationRequested}");
        });
    }

    private void WaitForLock(int number)
    {
        HoldLock(number);
        cluster.RunFor(Minute / 2);
        var timeout = DrawDuration();
        Call(web, async services =>
        {
            await using var handle = await services.GetRequiredService<RaftLockProvider>().CreateLock("lock").TryAcquireAsync(timeout);
            Record($"waiter {number} has the lock: {handle is not null}");
        });
    }

    private void Stream(int number)
    {
        var period = DrawDuration();
        Call(web, async services =>
        {
            var commands = Observable.Interval(period, services.GetRequiredService<IScheduler>()).Take(2)
                .Select(ICommand<Diary, int> (_) => new Write($"stream {number}"));
            await GetDiary(services).ProposeInOrder(commands).Do(count => Record($"stream {number} gives {count}"));
        });
    }

    private void Wait(int number)
    {
        var duration = DrawDuration();
        Call(web, async services =>
        {
            using var timeout = new CancellationTokenSource(duration, services.GetRequiredService<TimeProvider>());
            timeout.Token.Register(() => Record($"timeout {number}"));
            await Observable.Return(0).Delay(2 * duration, services.GetRequiredService<IScheduler>());
            await GetDiary(services).ReadStateAsync();
            Record($"read after the delay {number}");
        });
    }

    private void Inject(Action begin, TimeSpan duration, Action? end = null)
    {
        Faults.Add(cluster.Now);
        begin();
        cluster.RunFor(duration);
        Faults.Add(cluster.Now);
        end?.Invoke();
    }

    private void KillLeader(int number)
    {
        var leader = cluster.AwaitLeader();
        Inject(() => cluster.KillProcess(leader), DrawDuration(), () => cluster.Restart(leader));
    }

    private void PowerOffFollower(int number)
    {
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        Inject(() => cluster.PowerOff(follower), DrawDuration(), () => cluster.Restart(follower));
    }

    private void PowerOffAll(int number)
    {
        Outages.Add(cluster.Now);
        Inject(() => cluster.Nodes.ToList().ForEach(cluster.PowerOff), Minute / 3, () => cluster.Start());
    }

    private void PauseLeader(int number) => Inject(() => cluster.Pause(cluster.AwaitLeader(), Minute / 2), Minute / 2);

    private void IsolateLeader(int number) =>
        Inject(() => cluster.Network.IsolateNode(cluster.AwaitLeader()), 2 * Minute, cluster.Network.HealAll);

    private void PauseLocker(int number) => Inject(() => cluster.Pause(locker, 2 * Minute), 2 * Minute);

    private void KillWorker(int number) => Inject(() => cluster.KillProcess(worker), DrawDuration(), () => cluster.Restart(worker));

    /// <summary>Fails at the first attempt for each mail.</summary>
    private sealed class MailSender(RandomApplication application) : IOutboxHandler<int>
    {
        public Task HandleAsync(OutboxItem<int> item, WorkContext context, CancellationToken cancellationToken)
        {
            var attempt = application.mailAttempts[item.Value] = application.mailAttempts.GetValueOrDefault(item.Value) + 1;
            application.Record($"attempt {attempt} for mail {item.Value}");
            return attempt == 1 ? throw new IOException("The mail server is down") : Task.CompletedTask;
        }
    }

    /// <summary>Fails at the first attempt of each full hour.</summary>
    private sealed class Report(RandomApplication application) : IScheduledJob
    {
        public Task ExecuteAsync(JobContext context, CancellationToken cancellationToken)
        {
            application.Record($"attempt {context.Attempt} of the job for {context.Occurrence:HH:mm}");
            return context is { Attempt: 1, Occurrence.Minute: 0 } ? throw new IOException("The database is down") : Task.CompletedTask;
        }
    }

    /// <summary>Reports progress once, and then hangs until its timeout.</summary>
    private abstract class HangingWork(RandomApplication application, IServiceProvider services, WorkContext context) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            application.Record($"{GetType().Name} starts");
            await DelayAsync(services, 5 * Minute, stoppingToken);
            context.ReportProgress();
            await DelayAsync(services, Timeout.InfiniteTimeSpan, stoppingToken);
        }
    }

    private sealed class LeaderWork(RandomApplication application, IServiceProvider services, WorkContext context)
        : HangingWork(application, services, context);

    private sealed class Singleton(RandomApplication application, IServiceProvider services, WorkContext context)
        : HangingWork(application, services, context);
}
