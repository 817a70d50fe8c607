using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class LostTokensTests
{
    [Fact]
    public async Task Callback_runs_neither_on_the_thread_pool_nor_on_the_calling_thread()
    {
        using var source = new CancellationTokenSource();
        var called = new TaskCompletionSource<(bool IsInPool, int Id)>(TaskCreationOptions.RunContinuationsAsynchronously);
        source.Token.Register(() => called.SetResult((Thread.CurrentThread.IsThreadPoolThread, Environment.CurrentManagedThreadId)));
        var caller = Environment.CurrentManagedThreadId;

        LostTokens.Cancel([source]);

        Assert.True(source.IsCancellationRequested);
        var thread = await called.Task;
        Assert.False(thread.IsInPool);
        Assert.NotEqual(caller, thread.Id);
    }

    [Fact]
    public void Callbacks_that_block_leave_no_other_token_to_the_thread_pool()
    {
        var sources = Enumerable.Range(0, 40).Select(_ => new CancellationTokenSource()).ToArray();
        var unblocked = new TaskCompletionSource();
        using var called = new CountdownEvent(sources.Length);
        var callsInPool = 0;
        foreach (var source in sources) source.Token.Register(Block);

        LostTokens.Cancel(sources);

        var areAllCalled = called.Wait(TimeSpan.FromMinutes(1));
        unblocked.SetResult();
        Assert.True(areAllCalled);
        Assert.Equal(0, callsInPool);

        void Block()
        {
            if (Thread.CurrentThread.IsThreadPoolThread) Interlocked.Increment(ref callsInPool);
            called.Signal();
            unblocked.Task.Wait();
        }
    }

    [Fact]
    public void Token_is_cancelled_also_when_all_threads_are_blocked()
    {
        var sources = Enumerable.Range(0, LostTokens.MaxThreads + 1).Select(_ => new CancellationTokenSource()).ToArray();
        var unblocked = new TaskCompletionSource();
        foreach (var source in sources) source.Token.Register(unblocked.Task.Wait);

        LostTokens.Cancel(sources);

        var cancelled = sources.Count(source => source.IsCancellationRequested);
        unblocked.SetResult();
        Assert.Equal(sources.Length, cancelled);
    }
}
