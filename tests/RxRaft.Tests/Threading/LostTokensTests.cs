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
}
