using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;

namespace RxRaft.Hosting.Simulation;

/// <summary>Code of a service stays in virtual time, is brought back to it, or fails the test.</summary>
public sealed class VirtualTimeTests
{
    /// <summary>Each takes one second.</summary>
    private static readonly Dictionary<string, Func<ServiceContext, Task>> Waits = new()
    {
        ["Delay"] = service => service.Sleep(1),
        ["PeriodicTimer"] = async service =>
        {
            using var timer = new PeriodicTimer(Second / 2, service.Time);
            await timer.WaitForNextTickAsync();
            await timer.WaitForNextTickAsync().ConfigureAwait(false);
        },
        ["CancellationTokenSource"] = async service =>
        {
            using var timeout = new CancellationTokenSource(Second, service.Time);
            await new TaskCompletionSource().Task.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        },
        ["Rx timer"] = async service => await Observable.Timer(service.Time.GetUtcNow() + Second, service.Scheduler),
        ["Yield"] = async service =>
        {
            await Task.Yield();
            await service.Sleep(1).ConfigureAwait(false);
            await Task.Yield();
        },
        ["Task.Run"] = service => Task.Run(() => Task.Run(() => service.Sleep(1))),
        ["FromAsync"] = service => Observable.FromAsync(() => service.Sleep(0.5)).Repeat(2).ToTask(),
        ["ToObservable"] = async service => await service.Sleep(1).ToObservable(),
        ["SelectMany"] = async service => await Observable.Range(0, 5).SelectMany(async _ =>
        {
            await service.Sleep(1);
            return 0;
        }),
        ["Several awaits of one task"] = service =>
        {
            var task = service.Sleep(1);
            return Task.WhenAll(Enumerable.Range(0, 3).Select(async _ => await task.ConfigureAwait(false)));
        },
        ["Channel"] = async service =>
        {
            var channel = Channel.CreateUnbounded<int>();
            using var timer = service.Time.CreateTimer(_ => channel.Writer.Complete(), null, Second, Timeout.InfiniteTimeSpan);
            await channel.Reader.ReadAllAsync().CountAsync();
        },
        ["Parallel.ForAsync"] = service => Parallel.ForAsync(
            0, 4, new ParallelOptions { MaxDegreeOfParallelism = 2 }, async (_, _) => await service.Sleep(0.5)),
    };

    private static readonly Dictionary<string, Func<Task>> RealTimers = new()
    {
        ["Delay"] = () => WaitForAnHour(TimeProvider.System),
        ["Interval"] = () => Observable.Interval(TimeSpan.FromHours(1)).ToTask(),
        ["PeriodicTimer"] = () => new PeriodicTimer(TimeSpan.FromHours(1)).WaitForNextTickAsync().AsTask(),
        ["CancellationTokenSource"] = () => Task.FromResult(new CancellationTokenSource(TimeSpan.FromHours(1))),
        ["Within Task.Run"] = () => Task.Run(() => new TaskCompletionSource().Task.WaitAsync(TimeSpan.FromHours(1))),
    };

    private static readonly Dictionary<string, Func<ServiceContext, IObservable<int>>> CancelledCalls = new()
    {
        ["Propose"] = service => Observable.FromAsync(token => service.Node.ProposeAsync(1, token)),
        ["Delay"] = service => Observable.FromAsync(token => (service with { Stop = token }).Sleep(1)).Select(_ => 0),
        ["SelectMany"] = service => Observable.Return(1).SelectMany((amount, token) => service.Node.ProposeAsync(amount, token)),
        ["Create"] = service => Observable.Create<int>(async (target, token) => target.OnNext(await service.Node.ProposeAsync(1, token))),
        ["DeferAsync"] = service => Observable.DeferAsync(async token => Observable.Return(await service.Node.ProposeAsync(1, token))),
    };

    public static TheoryData<string> CancelledCallNames => [.. CancelledCalls.Keys];

    public static TheoryData<string> WaitNames => [.. Waits.Keys];

    public static TheoryData<string> RealTimerNames => [.. RealTimers.Keys];

    [Theory, MemberData(nameof(WaitNames))]
    public void Wait_ends_at_its_virtual_time(string name)
    {
        using var test = new ServiceCluster(nodes: 1, background: async service =>
        {
            await Waits[name](service);
            service.Note("done");
        });

        Assert.Equal(1, Assert.Single(test.Run(2).Notes).At.TotalSeconds, precision: 4);
    }

    [Fact]
    public void Work_on_the_thread_pool_runs_one_item_at_a_time_in_its_order()
    {
        using var test = new ServiceCluster(nodes: 1, background: service => Task.WhenAll(Enumerable.Range(0, 20).Select(n => Task.Run(() =>
        {
            service.Note($"{n}");
            ThreadPool.UnsafeQueueUserWorkItem(_ => service.Note($"{n + 20}"), null);
        }))));

        test.Cluster.Start();

        Assert.Equal(Enumerable.Range(0, 40).Select(n => $"{n}"), test.Texts);
    }

    [Fact, Trait(Category.Name, Category.Slow)]
    public async Task Seed_repeats_a_whole_run_also_beside_other_clusters()
    {
        var alone = RecordRun(seed: 5);
        var parallel = await Task.WhenAll(new ulong[] { 5, 5, 6 }.Select(seed => Task.Run(() => RecordRun(seed))));

        Assert.True(alone.Count > 300, $"{alone.Count} lines");
        Assert.All(parallel[..2], run => Assert.Equal(alone, run));
        Assert.NotEqual(alone, parallel[2]);

        static List<string> RecordRun(ulong seed)
        {
            using var test = new ServiceCluster(Work, Work, seed: seed, maxClockDrift: 0.02);
            test.Run(4).Cluster.KillProcess(test.Cluster.Leader!.Value);
            test.Advance(3).Run(2).Cluster.Stop(test.Cluster.Leader!.Value);
            test.Advance(2);
            return [.. test.Lines, .. test.Notes.Select(note => $"{note}")];
        }

        static Task Work(ServiceContext service) => Task.WhenAll(Waits.Select(async wait =>
        {
            while (!service.Stop.IsCancellationRequested)
            {
                await wait.Value(service);
                service.Note($"{wait.Key} {await service.Node.ProposeAsync(1, service.Stop).ConfigureAwait(false)}");
            }
        }));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Test_can_wake_a_service_through_a_shared_object(bool capturesContext)
    {
        var channel = Channel.CreateUnbounded<int>();
        using var test = new ServiceCluster(nodes: 1, background: async service =>
        {
            await foreach (var amount in channel.Reader.ReadAllAsync().ConfigureAwait(capturesContext))
                service.Note($"{await service.Node.ProposeAsync(amount).ConfigureAwait(capturesContext)}");
        });
        test.Run(3);

        for (var count = 1; count <= 20; count++)
        {
            await Task.Run(() => { });          // an async test may change its thread
            channel.Writer.TryWrite(1);
            Assert.Equal(count, test.Advance(0.1).Notes.Count);
        }
    }

    [Theory, MemberData(nameof(RealTimerNames))]
    public void Real_timer_fails_the_test_at_once(string name)
    {
        using var test = new ServiceCluster(service => service.Id == S2 ? RealTimers[name]() : Task.CompletedTask);

        var failure = Assert.Throws<PropertyViolationException>(() => test.Run(1));

        Assert.Contains("S2 has started a timer in real time. Inject TimeProvider or IScheduler", failure.Message);
        Assert.Contains(nameof(VirtualTimeTests), failure.Message);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Thread_outside_the_simulation_fails_the_test(bool isStartedByService)
    {
        var io = new TaskCompletionSource();
        var thread = new Thread(io.SetResult);
        using var test = new ServiceCluster(nodes: 1, background: async service =>
        {
            await service.Sleep(1);
            if (isStartedByService) thread.Start();
            else await io.Task;
        });

        var failure = Assert.Throws<PropertyViolationException>(() =>
        {
            test.Run(2);
            if (!isStartedByService) thread.UnsafeStart();
            thread.Join();
            test.Dispose();
        });

        thread.Join();
        Assert.Contains("code of S1 was started or woken by a thread outside the simulation", failure.Message);
    }

    [Fact]
    public void Dead_code_that_a_shared_object_resumes_fails_the_test()
    {
        var shared = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var test = new ServiceCluster(nodes: 1, background: async _ => await shared.Task.ConfigureAwait(false));
        test.Run(1).Cluster.KillProcess(S1);

        shared.SetResult();

        Assert.Contains("code of S1 was resumed although", Assert.Throws<PropertyViolationException>(test.Dispose).Message);
    }

    /// <remarks>Only a worker of the pool takes tasks back, and only if no other worker is faster: so this repeats on a worker.</remarks>
    [Theory, MemberData(nameof(CancelledCallNames))]
    public Task Cancelled_call_costs_no_real_time(string name) => Task.Run(() =>
    {
        using var test = new ServiceCluster(nodes: 1, leader: async service =>
        {
            await Observable.Interval(TimeSpan.FromTicks(1), service.Scheduler).Take(300)
                .Select(_ => CancelledCalls[name](service)).Switch();
            service.Note("done");
            await service.Sleep(60);
        });
        test.Cluster.Start();
        var start = Stopwatch.GetTimestamp();

        Assert.Equal(["done"], test.Advance(4).Texts);
        Assert.InRange(Stopwatch.GetElapsedTime(start), TimeSpan.Zero, 15 * Second);
    });

    [Fact]
    public void Work_that_a_synchronous_continuation_queues_keeps_its_order()
    {
        using var test = new ServiceCluster(nodes: 1, background: service => Task.WhenAll(Enumerable.Range(0, 20).Select(n =>
            Task.CompletedTask.ContinueWith(
                _ => ThreadPool.QueueUserWorkItem(_ => service.Note($"{n}")),
                service.Stop, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default))));

        test.Cluster.Start();

        Assert.Equal(Enumerable.Range(0, 20).Select(n => $"{n}"), test.Texts);
    }

    [Fact]
    public void Task_that_is_cancelled_before_a_worker_takes_it_is_no_failure()
    {
        using var test = new ServiceCluster(nodes: 1, background: async service =>
        {
            using var cancellation = new CancellationTokenSource();
            var task = Task.Run(() => service.Note("ran"), cancellation.Token);
            cancellation.Cancel();
            await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            service.Note($"{task.Status}");
        });

        Assert.Equal(["Canceled"], test.Run(1).Texts);
    }

    [Fact]
    public void Blocking_wait_for_the_thread_pool_fails_the_test()
    {
        using var executor = new CooperativeExecutor((_, detail, _) => new TimeoutException(detail)) { BlockingLimit = Second / 20 };
        using var process = new VirtualProcess("S1", executor, new TestScheduler(), isPaused: () => false);
        var done = new TaskCompletionSource();

        var failure = Assert.Throws<TimeoutException>(() => process.Run(() =>
        {
            ThreadPool.QueueUserWorkItem(_ => done.SetResult());
            done.Task.Wait();
        }));

        Assert.StartsWith("S1 blocks a thread", failure.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait(Category.Name, Category.Slow)]
    public void Code_that_is_only_slow_does_not_count_as_blocked(bool isOnThreadPool)
    {
        using var executor = new CooperativeExecutor((_, detail, _) => new TimeoutException(detail)) { BlockingLimit = Second };
        using var process = new VirtualProcess("S1", executor, new TestScheduler(), isPaused: () => false);
        var hasRun = false;

        process.Run(() =>
        {
            ThreadPool.QueueUserWorkItem(_ =>
            {
                if (isOnThreadPool) Compute();
                hasRun = true;
            });
            if (!isOnThreadPool) Compute();
        });

        Assert.True(hasRun);

        static void Compute()
        {
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < 2 * Second;) Thread.Yield();
        }
    }

    [Fact]
    public void Endless_loop_on_the_thread_pool_fails_the_test()
    {
        using var executor = new CooperativeExecutor((_, detail, _) => new TimeoutException(detail)) { BlockingLimit = Second / 20 };
        using var process = new VirtualProcess("S1", executor, new TestScheduler(), isPaused: () => false);

        var failure = Assert.Throws<TimeoutException>(() => process.Run(() => ThreadPool.QueueUserWorkItem(_ =>
        {
            while (!executor.HasEnded) Thread.Yield();
        })));

        Assert.StartsWith("S1 blocks a thread", failure.Message);
    }

    private static async Task WaitForAnHour(TimeProvider time) => await Task.Delay(TimeSpan.FromHours(1), time);
}
