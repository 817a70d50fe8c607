using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Reactive.Testing;

namespace RxRaft.Coordination;

/// <summary>The cluster is made of cold observables. It opens a lease in 20 ms, and answers a report in 10 ms.</summary>
public sealed class WorkerRunnerTests : ReactiveTest, IWorkerConnection, IDisposable
{
    private const long Ms = TimeSpan.TicksPerMillisecond;
    private static readonly GroupMember Member = new(new(1, 0, 0, new byte[8]), "web-1");
    private static readonly RaftRequestException Outage = new(RequestFailure.Unavailable, "no leader");

    private readonly TestScheduler scheduler = new();
    private readonly List<(long Time, WorkerCommand.Report Report)> reports = [];
    private readonly List<(long Time, string Text)> calls = [];
    private readonly LeaseKeeper keeper;
    private readonly WorkerRunner runner;
    private ITestableObservable<ProcessView> views;
    private ITestableObservable<WorkerResult> results;
    private ITestableObservable<LeaseResult?> renewals;

    public WorkerRunnerTests()
    {
        views = scheduler.CreateColdObservable(View(5), View(100, new Assignment(Number: 0, Token: 7, FirstToken: 7)));
        (results, renewals) = (Answer(10, WorkerResult.Done), Answer<LeaseResult?>(10, LeaseResult.Done));
        var leases = new LeaseConnection((_, _) => renewals, (_, _) => Answer(20, LeaseResult.Done));
        keeper = new(leases, Guid.Empty, "web-1", new() { ClockDriftBound = 0.5 }, renewalsPerLifetime: 5, scheduler);
        runner = new(new(this, keeper, scheduler, new VirtualThreads(scheduler), NullLogger.Instance)
        {
            Work = WorkTracker.None,
            HealthChecks = null!,
        });
    }

    private long Now => scheduler.Clock / Ms;

    public void Dispose() => keeper.Dispose();

    [Fact]
    public void Process_announces_its_work_after_its_first_view_and_starts_it_with_its_assignment()
    {
        Join();

        RunUntil(3_000);

        Assert.Equal([25], reports.Select(one => one.Time));
        Assert.Equal([(120, "starts with 7")], calls);
    }

    [Fact]
    public void Many_groups_share_one_observation_and_one_report()
    {
        for (var number = 2; number < 102; number++) runner.Join($"group {number}", 1, new(new(number, 0, 0, new byte[8]), ""));

        RunUntil(3_000);

        Assert.Single(views.Subscriptions);
        Assert.Equal(100, Assert.Single(reports).Report.Members.Count);
    }

    [Fact]
    public void Report_that_fails_is_repeated_after_half_a_second()
    {
        results = scheduler.CreateColdObservable(OnError<WorkerResult>(10 * Ms, Outage));
        Join();
        RunUntil(600);
        results = Answer(10, WorkerResult.Done);

        RunUntil(3_000);

        Assert.Equal([25, 535, 1_045], reports.Select(one => one.Time));
    }

    [Fact]
    public void Observation_that_fails_is_resumed_and_stops_no_work()
    {
        var assigned = new Assignment(Number: 0, Token: 7, FirstToken: 7);
        views = scheduler.CreateColdObservable(View(5, assigned), View(100, assigned), OnError<ProcessView>(200 * Ms, Outage));
        Join();

        RunUntil(1_000);

        Assert.Equal([20, 720], views.Subscriptions.Select(one => one.Subscribe / Ms));
        Assert.Equal([(120, "starts with 7")], calls);
    }

    [Fact]
    public void Revoked_partition_is_released_when_its_work_has_returned()
    {
        var assigned = new Assignment(Number: 0, Token: 7, FirstToken: 7);
        views = scheduler.CreateColdObservable(
            View(5), View(100, assigned), View(200, assigned with { Revocation = Revocation.Rebalance }));
        Join(stoppingMs: 300);

        RunUntil(1_000);

        Assert.Equal([(120, "starts with 7"), (220, "is cancelled")], calls);
        Assert.Equal(520, Assert.Single(reports, one => one.Report.Partitions.Exists(partition => partition.IsReleased)).Time);
    }

    [Fact]
    public void Loss_of_the_lease_cancels_the_work_and_replaces_the_observation()
    {
        renewals = scheduler.CreateColdObservable<LeaseResult?>();
        Join();

        RunUntil(4_790);

        Assert.Equal([(120, "starts with 7"), (4_700, "is cancelled")], calls);
        Assert.Equal([20, 4_720], views.Subscriptions.Select(one => one.Subscribe / Ms));
        Assert.Equal(4_700, views.Subscriptions[0].Unsubscribe / Ms);
    }

    [Fact]
    public void Halt_of_the_node_ends_the_work_and_fails_the_member()
    {
        var halt = new InvalidOperationException("halted");
        views = scheduler.CreateColdObservable([.. views.Messages, OnError<ProcessView>(200 * Ms, halt)]);
        var left = scheduler.CreateObserver<Unit>();
        Join().Subscribe(left);

        RunUntil(1_000);

        Assert.Equal([(120, "starts with 7"), (220, "is cancelled")], calls);
        Assert.Same(halt, left.Messages[^1].Value.Exception);
    }

    IObservable<WorkerResult> IWorkerConnection.Propose(WorkerCommand command)
    {
        reports.Add((Now, (WorkerCommand.Report)command));
        return results;
    }

    IObservable<T> IWorkerConnection.Observe<TArgument, T>(RaftQuery<WorkerTable, TArgument, T> query, TArgument argument) =>
        (IObservable<T>)views;

    private static Recorded<System.Reactive.Notification<ProcessView>> View(long ms, params Assignment[] assignments) =>
        OnNext(ms * Ms, new ProcessView(Token: 0, [new(Member.Id, MemberStanding.Ready, [.. assignments])]));

    private ITestableObservable<T> Answer<T>(long ms, T value) =>
        scheduler.CreateColdObservable(OnNext(ms * Ms, value), OnCompleted<T>(ms * Ms));

    private void RunUntil(long ms)
    {
        SynchronizationContext.SetSynchronizationContext(null);     // else xunit's would take the continuations out of virtual time
        scheduler.AdvanceTo(ms * Ms);
    }

    private IObservable<Unit> Join(long stoppingMs = 0)
    {
        var left = runner.Join("indexers", partitions: 1, Member);
        runner.Add(Member.Id, new(Run, OnEnded: _ => { }, ReportsProgress: false));
        return left;

        Task Run(PartitionContext partition, CancellationToken stop)
        {
            var returned = new TaskCompletionSource();
            calls.Add((Now, $"starts with {partition.FencingToken}"));
            stop.Register(() =>
            {
                calls.Add((Now, "is cancelled"));
                scheduler.Schedule(TimeSpan.FromMilliseconds(stoppingMs), returned.SetResult);
            });
            return returned.Task;
        }
    }

    private sealed class VirtualThreads(IScheduler scheduler) : ObserverScheduler
    {
        public override bool IsConcurrent => false;

        public override IScheduler Timer => scheduler;

        public override void Run(Action action) => scheduler.Schedule(action);
    }
}
