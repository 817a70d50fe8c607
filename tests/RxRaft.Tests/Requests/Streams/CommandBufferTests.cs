using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A source that finds the buffer of its stream full waits for the cluster, but not for ever for the observer.</summary>
public sealed class CommandBufferTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task Source_keeps_waiting_while_the_cluster_gives_no_result()
    {
        var (waits, hasWaitedLong) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await using var buffer = new CommandBuffer<int>(capacity: 1, canBlock: CountWait, isObserving: () => false) { MaxWait = Moment };

        var source = Task.Run(() => Observable.Range(1, 2).Subscribe(buffer));
        await Task.WhenAny(hasWaitedLong.Task, source);

        Assert.Equal([1, 2], await buffer.ToListAsync());

        bool CountWait()
        {
            if (++waits == 3) hasWaitedLong.SetResult();
            return true;
        }
    }

    [Fact]
    public async Task Source_gives_up_if_the_observer_of_the_results_does_not_return()
    {
        await using var buffer = new CommandBuffer<int>(capacity: 1, canBlock: () => true, isObserving: () => true) { MaxWait = Moment };

        buffer.OnNext(1);
        buffer.OnNext(2);

        var failure = await Assert.ThrowsAsync<CommandStreamException>(() => buffer.ToListAsync().AsTask());
        Assert.Equal((1, 0), (failure.AppliedCount, failure.UncertainCount));
    }
}
