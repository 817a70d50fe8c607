using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;

namespace RxRaft.Hosting.Simulation;

public sealed class AdvanceWallClockTests : IDisposable
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly SimulatedCluster cluster;

    public AdvanceWallClockTests()
    {
        var options = SimulatedClusterOptions.Create(3, seed: 1)
            .WithServices((_, services) => services.AddRaft(_ => { }).AddStateMachine(new Nights()));
        cluster = new(options, new HistoricalScheduler(Start));
        cluster.Start().RunFor(10 * Second);
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Wall_clock_timer_fires_once_for_each_day_without_an_election_or_an_alarm()
    {
        var term = cluster[S1].Status.Term;

        var nights = Enumerable.Range(0, 7).Select(_ =>
        {
            Skip(Day);
            return cluster.Await(cluster.GetPlainNode<int, int, int>(S1).ReadStateAsync());
        });

        Assert.Equal(Enumerable.Range(1, 7), nights);
        Assert.Equal(term, cluster[S1].Status.Term);
        Assert.Empty(cluster.Nodes.SelectMany(node => cluster[node].Status.Alarms));
    }

    [Fact]
    public void Long_wait_ends_earlier_and_a_timeout_does_not()
    {
        var (timeout, twoDays) = (Wait(100 * Second), Wait(2 * Day));

        Skip(Day);
        Assert.False(twoDays.IsCompleted);
        Skip(Day);

        Assert.True(twoDays.IsCompleted);
        Assert.False(timeout.IsCompleted);
    }

    [Fact]
    public void Daily_interval_ticks_each_day_until_it_is_disposed()
    {
        var ticks = 0;
        var daily = cluster.Invoke(S1, services =>
            Observable.Interval(Day, services.GetRequiredService<IScheduler>()).Subscribe(_ => ticks++));

        for (var day = 0; day < 3; day++) Skip(Day);
        daily.Dispose();
        Skip(Day);

        Assert.Equal(3, ticks);
    }

    [Fact]
    public void Process_that_starts_later_has_the_new_time()
    {
        Skip(Day);
        var client = cluster.AddClient("late", services => services.AddRaftClient(_ => { }));

        Assert.Equal(2, cluster.Invoke(client, GetDay));
    }

    [Fact]
    public void Services_see_the_wrong_wall_clock_of_their_node()
    {
        cluster.SetWallClockOffset(S2, Day);

        Assert.Equal([1, 2, 1], cluster.Nodes.Select(node => cluster.Invoke(node, GetDay)));
    }

    [Fact]
    public void Wall_clock_cannot_go_back() => Assert.Throws<ArgumentOutOfRangeException>(() => cluster.AdvanceWallClock(-Second));

    private static int GetDay(IServiceProvider services) => services.GetRequiredService<TimeProvider>().GetUtcNow().Day;

    private Task Wait(TimeSpan duration) => cluster.Invoke(S1, services =>
    {
        var time = services.GetRequiredService<TimeProvider>();
        return Task.Delay(duration, time);
    });

    private void Skip(TimeSpan duration)
    {
        cluster.AdvanceWallClock(duration);
        cluster.RunFor(10 * Second);
    }

    /// <summary>Counts how often it has been 3 o'clock.</summary>
    private sealed class Nights : PlainStateMachine<int, int, int>
    {
        public override int InitialState => 0;

        public override RaftTimer<int>? GetNextTimer(int nights) => At(Start.AddDays(nights).AddHours(3), nights + 1);

        public override (int State, int Result) Apply(int nights, int next, ApplyContext context) => (Math.Max(nights, next), 0);
    }
}
