using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The end of a lease on a timer of the operating system, which has no virtual time.</summary>
public sealed class LeaseTimerTests
{
    [Fact]
    public async Task Pause_after_reading_the_clock_does_not_extend_the_lease()
    {
        using var timers = new EventLoop("test", BootTimeTimer.TryCreate());
        if (!timers.CountsSuspendedTime) return;

        var harness = new NodeHarness(ClusterConfiguration.OfNodes(Seq<NodeId>(new(1), new(2), new(3))));
        harness.BecomeLeader();
        var leader = harness.Node.State;
        var (time, end, isHeld) = (leader.Now, (MonotonicTime)leader.LeaseEnd, false);
        var isHeldAfterPause = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);

        var leases = new LeaseTracker(ReadClockAndPause, timers, ObserverThreads.Instance, _ => { });
        using var watch = leases.Watch(lease => isHeld = lease is not null);
        leases.OnStep(leader);
        timers.Schedule(() => isHeldAfterPause.SetResult(isHeld));

        Assert.False(await isHeldAfterPause.Task);
        Assert.Equal(end, time);

        // Like a garbage collection that lasts for the rest of the lease.
        MonotonicTime ReadClockAndPause()
        {
            var (reading, pause) = (time, timers.StartStopwatch());
            if (!isHeld) return reading;

            SpinWait.SpinUntil(() => pause.Elapsed >= end - reading);
            time = end;
            return reading;
        }
    }
}
