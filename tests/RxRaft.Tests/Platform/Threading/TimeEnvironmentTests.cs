using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

public sealed class TimeEnvironmentTests
{
    [Fact]
    public void Wrappers_of_a_real_scheduler_are_real()
    {
        Assert.Same(TimeEnvironment.Real, TimeEnvironment.Of(TaskPoolScheduler.Default.Catch<Exception>(_ => false)));
        Assert.Same(TimeEnvironment.Real, TimeEnvironment.Of(TaskPoolScheduler.Default.DisableOptimizations()));
    }

    [Fact]
    public void Virtual_schedulers_are_virtual_also_within_Catch()
    {
        Assert.Same(TimeEnvironment.Virtual, TimeEnvironment.Of(new HistoricalScheduler()));
        Assert.Same(TimeEnvironment.Virtual, TimeEnvironment.Of(new TestScheduler().Catch<Exception>(_ => false)));
    }

    [Fact]
    public async Task Fencing_tokens_on_a_scheduler_with_Catch_come_from_the_wall_clock()
    {
        var members = ClusterConfiguration.Of(1);
        var yesterday = (ulong)DateTimeOffset.UtcNow.AddDays(-1).ToUnixTimeMilliseconds();
        await using var node = RaftNode.Start(new()
        {
            Id = new(1),
            InitialConfiguration = members,
            Transport = new InMemoryNetwork(members).Connect(new(1)),
            Storage = new InMemoryStorage(),
            Scheduler = TaskPoolScheduler.Default.Catch<Exception>(_ => false),
        });

        var term = await node.Lease.FirstAsync(lease => lease is not null).Timeout(TestSupport.Waits.MaxWait);

        Assert.True(term!.Value.Value > yesterday, $"{term}");
    }
}
