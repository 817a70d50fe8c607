using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using static RxRaft.DistributedLock.SimulatedLocks;

namespace RxRaft.DistributedLock;

/// <summary>What the logs of all processes say about holders and waiters.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class LogTests : IDisposable
{
    private readonly List<string> messages = [];
    private readonly SimulatedCluster cluster;

    public LogTests()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1)
            .WithServices((_, services) => services.AddRaft(_ => { }).AddLocks().AddWorkers());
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
    [Trait(Category.Name, Category.Slow)]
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

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Death_of_a_holder_is_logged_once_with_its_first_locks(bool leaderDiesToo)
    {
        var client = AddClient("w1");
        foreach (var name in "abcdefg") cluster.Await(Acquire(client, $"{name}"));

        cluster.PowerOff(client);
        cluster.RunFor(Seconds(5));
        if (leaderDiesToo) cluster.PowerOff(cluster.Leader!.Value);
        cluster.RunFor(2 * Expiry);

        Assert.EndsWith(": w1 (lock a, lock b, lock c, lock d, lock e and 2 more)", Assert.Single(Find("have crashed")));
    }

    [Fact]
    public void End_of_a_process_that_holds_nothing_is_not_logged()
    {
        var client = AddClient("w1");
        var handle = cluster.Await(Acquire(client, "invoices"));
        cluster.Await(cluster.Invoke(client, _ => handle.DisposeAsync().AsTask()));

        cluster.PowerOff(client);
        cluster.RunFor(2 * Expiry);

        Assert.Empty(Find("have crashed"));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void End_of_a_worker_is_logged_only_if_it_has_died(bool dies)
    {
        var client = cluster.AddClient("w1", services => services.AddRaftClient(_ => { }).AddWorkers());
        var group = cluster.Invoke(client, services => services.GetRequiredService<RaftWorkers>().Join("mail", partitions: 4));
        _ = cluster.Invoke(client, _ => group.RunWhileOwnerAsync((_, _) => Task.CompletedTask));
        cluster.RunFor(Seconds(5));

        if (dies) cluster.PowerOff(client);
        else cluster.Stop(client);
        cluster.RunFor(2 * Expiry);

        Assert.Equal(dies ? ["w1 (4 partitions of 'mail')"] : [], Find("have crashed").Select(message => message.Split(": ")[^1]));
    }

    private List<string> Find(string text) => [.. messages.Where(message => message.Contains(text, StringComparison.Ordinal))];

    private SimulatedClient AddClient(string name) => cluster.AddClient(name, services => services.AddRaftClient(_ => { }).AddLocks());

    private Task<RaftLockHandle> Acquire(SimulatedClient client, string name) =>
        cluster.Invoke(client, services => services.GetRequiredService<RaftLockProvider>().CreateLock(name).AcquireAsync().AsTask());
}
