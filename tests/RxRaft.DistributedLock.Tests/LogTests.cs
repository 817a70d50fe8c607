using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using static RxRaft.DistributedLock.SimulatedLocks;

namespace RxRaft.DistributedLock;

/// <summary>What the logs of all processes say about holders and waiters.</summary>
public sealed class LogTests : IDisposable
{
    private readonly List<string> messages = [];
    private readonly SimulatedCluster cluster;

    public LogTests()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1)
            .WithServices((_, services) => services.AddRaft(_ => { }).AddLocks());
        cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.Events.OfType<SimulationEvent.Logged>().Subscribe(line => messages.Add(line.Message));
        cluster.RunFor(Seconds(3));
    }

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(4, 0), InlineData(70, 1)]
    public void Only_a_long_wait_is_logged_once_with_its_end(double seconds, int expected)
    {
        var client = AddClient("w1");
        var handle = cluster.Await(Acquire(client, "invoices"));
        var waiter = Acquire(client, "invoices");

        cluster.RunFor(Seconds(seconds));
        cluster.Invoke(client, _ => handle.Dispose());
        cluster.Await(waiter);

        Assert.Equal(expected, Find("is waiting for the lock invoices. It is not free").Count);
        Assert.Equal(expected, Find("Acquired the lock invoices").Count);
    }

    [Fact]
    public void Wait_for_a_cluster_that_does_not_answer_is_logged_once()
    {
        var client = AddClient("w1");
        cluster.Isolate(client);

        _ = Acquire(client, "invoices");
        cluster.RunFor(Seconds(90));

        Assert.DoesNotContain("not free", Assert.Single(Find("is waiting for the lock invoices")));
    }

    [Theory]
    [InlineData(1, 1), InlineData(20, 10)]
    public void Messages_about_waits_are_limited_in_each_minute(int locks, int expected)
    {
        var client = AddClient("w1");
        for (var minute = 1; minute <= 2; minute++)
        {
            for (var call = 0; call < 40; call++) _ = Acquire(client, $"{call % locks}");
            cluster.RunFor(Seconds(61));

            Assert.Equal(minute * expected, Find("is waiting for the lock").Count);
        }
    }

    private List<string> Find(string text) => [.. messages.Where(message => message.Contains(text, StringComparison.Ordinal))];

    private SimulatedClient AddClient(string name) => cluster.AddClient(name, services => services.AddRaftClient(_ => { }).AddLocks());

    private Task<RaftLockHandle> Acquire(SimulatedClient client, string name) =>
        cluster.Invoke(client, services => services.GetRequiredService<RaftLockProvider>().CreateLock(name).AcquireAsync().AsTask());
}
