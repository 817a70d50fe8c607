using System.IO;
using System.Threading.Channels;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Waiting for a task in virtual time.</summary>
public sealed class AwaitTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SimulatedCluster cluster = new(SimulatedClusterOptions.Create(nodes: 1, seed: 17), new TestScheduler());
    private readonly TaskCompletionSource<int> source = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Time_passes_only_until_the_task_has_its_result()
    {
        cluster.Schedule(Second, () => source.SetResult(5));

        Assert.Equal(5, cluster.Await(source.Task));
        Assert.Equal(Second, cluster.Now);
    }

    [Fact]
    public void Completed_task_takes_no_time()
    {
        cluster.Await(Task.CompletedTask);

        Assert.Equal(TimeSpan.Zero, cluster.Now);
    }

    [Fact]
    public void Value_tasks_need_no_thread_pool()
    {
        var channel = Channel.CreateBounded<int>(1);
        cluster.Schedule(Second, () => channel.Writer.TryWrite(5));
        cluster.Schedule(2 * Second, () => channel.Reader.TryRead(out _));

        Assert.Equal(5, cluster.Await(channel.Reader.ReadAsync()));
        Assert.Equal(Second, cluster.Now);

        channel.Writer.TryWrite(6);
        cluster.Await(channel.Writer.WriteAsync(7));
        Assert.Equal(2 * Second, cluster.Now);
    }

    [Fact]
    public void Failed_task_throws_its_own_exception()
    {
        var failure = new IOException();
        cluster.Schedule(Second, () => source.SetException(failure));

        Assert.Same(failure, Assert.Throws<IOException>(() => cluster.Await((Task)source.Task)));
        Assert.Same(failure, Assert.Throws<IOException>(() => cluster.Await(source.Task)));
    }

    [Fact]
    public void Cancelled_task_throws()
    {
        cluster.Schedule(Second, source.SetCanceled);

        Assert.Throws<TaskCanceledException>(() => cluster.Await(source.Task));
    }

    [Theory]
    [InlineData(null, 60), InlineData(2, 2)]
    public void Task_that_never_completes_is_reported_with_the_limit_and_the_seed(int? limit, int seconds)
    {
        var failure = Assert.Throws<LivenessException>(() => cluster.Await(source.Task, limit * Second));

        Assert.Contains($"within {seconds} s of virtual time, seed 17", failure.Message, StringComparison.Ordinal);
        Assert.Equal(seconds * Second, cluster.Now);
    }

    [Fact]
    public void Negative_limit_is_refused() => Assert.Throws<ArgumentOutOfRangeException>(() => cluster.Await(source.Task, -Second));
}
