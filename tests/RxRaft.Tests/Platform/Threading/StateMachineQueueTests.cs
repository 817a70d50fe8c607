using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft.Tests;

public sealed class StateMachineQueueTests
{
    private readonly StateMachineQueue queue = new(onQueued: () => { });
    private readonly List<string> steps = [];

    [Fact]
    public void Second_thread_runs_nothing_while_the_first_runs_work()
    {
        queue.Schedule(() =>
        {
            var other = new Thread(queue.RunNext);
            other.Start();
            other.Join();
            steps.Add("first");
        });
        queue.Schedule(() => steps.Add("second"));

        queue.RunNext();

        Assert.Equal(["first"], steps);
        Assert.True(queue.NeedsThread);
    }

    [Fact]
    public void Closing_waits_for_the_running_work_and_drops_the_rest()
    {
        queue.Schedule(() => steps.Add(queue.Close().IsCompleted ? "closed early" : "first"));
        queue.Schedule(() => steps.Add("second"));

        queue.RunNext();
        queue.RunNext();

        Assert.Equal(["first"], steps);
        Assert.True(queue.Close().IsCompleted);
    }
}
