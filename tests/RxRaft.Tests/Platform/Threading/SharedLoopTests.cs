using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class SharedLoopTests : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private readonly string name = $"{Guid.NewGuid()}";
    private readonly List<SharedLoop> shares = [];

    public void Dispose() => shares.ForEach(share => share.Dispose());

    [Theory]
    [InlineData(SharedLoop.MaxThreads, 1), InlineData(3 * SharedLoop.MaxThreads, 3)]
    public void Users_share_threads_evenly_and_only_when_there_are_many(int users, int usersOfEach)
    {
        for (var i = 0; i < users; i++) Add();

        Assert.Equal(Enumerable.Repeat(usersOfEach, SharedLoop.MaxThreads), shares.CountBy(share => share.Loop).Select(one => one.Value));
    }

    [Fact]
    public async Task End_of_a_user_drops_only_its_own_work()
    {
        var (first, second) = AddTwoOnOneThread();
        var hasFirstRun = false;

        second.Schedule(() =>
        {
            first.Schedule(() => hasFirstRun = true);
            first.Dispose();
        });
        await first.Completion.WaitAsync(MaxWait);
        await RunOn(second);

        Assert.False(hasFirstRun);
    }

    [Fact]
    public async Task Failure_reaches_only_its_own_user()
    {
        var failure = new TaskCompletionSource<Exception>();
        var (first, second) = AddTwoOnOneThread(onFailureOfSecond: failure.SetResult);

        second.Schedule(() => throw new FormatException());

        Assert.IsType<FormatException>(await failure.Task.WaitAsync(MaxWait));
        await RunOn(first);
    }

    [Fact]
    public async Task Thread_ends_with_its_last_user()
    {
        var (first, second) = AddTwoOnOneThread();
        await RunOn(first);

        first.Dispose();
        second.Dispose();

        await Task.WhenAll(first.Completion, second.Completion, first.Loop.Completion).WaitAsync(MaxWait);
    }

    private static Task RunOn(SharedLoop share)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        share.Schedule(done.SetResult);
        return done.Task.WaitAsync(MaxWait);
    }

    private (SharedLoop First, SharedLoop Second) AddTwoOnOneThread(Action<Exception>? onFailureOfSecond = null)
    {
        for (var i = 0; i < SharedLoop.MaxThreads; i++) Add();
        var second = Add(onFailureOfSecond);
        return (shares.First(share => share.Loop == second.Loop), second);
    }

    private SharedLoop Add(Action<Exception>? onFailure = null)
    {
        shares.Add(new(name, () => new("test"), onFailure));
        return shares[^1];
    }
}
