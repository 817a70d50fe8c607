using System.Globalization;
using System.IO;
using System.Reactive.Concurrency;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>In real time, a node uses the clock of the operating system that counts suspended time.</summary>
public sealed class NodeClockTests
{
    [Fact]
    public void Stopwatch_of_a_real_scheduler_is_replaced_where_it_misses_suspends() =>
        Assert.Equal(OperatingSystem.IsLinux() || OperatingSystem.IsMacOS(), NodeClock.Start(Scheduler.Default) is NodeClock);

    /// <summary>
    /// The uptime includes suspends; a container may report a shorter one. To imitate an earlier suspend, run the test with
    /// <c>unshare -UrT --boottime 1000</c>.
    /// </summary>
    [Fact]
    public void Clock_on_Linux_is_not_behind_the_uptime()
    {
        if (!OperatingSystem.IsLinux()) return;

        var uptime = double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture);

        Assert.InRange(NodeClock.GetTimeSinceBoot().TotalSeconds, uptime - 0.01, double.MaxValue);
    }

    [Fact]
    public async Task Lease_timers_on_Linux_count_suspended_time()
    {
        var threads = new ThreadPolicy(new NodeId(1), new(), Scheduler.Default);
        await threads.StopAsync();

        Assert.Equal(OperatingSystem.IsLinux(), threads.Timers is EventLoop { CountsSuspendedTime: true });
    }
}
