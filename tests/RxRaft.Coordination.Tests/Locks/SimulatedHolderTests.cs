using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using static RxRaft.DistributedLock.SimulatedLocks;

namespace RxRaft.DistributedLock;

/// <summary>Holders with the registration of production, in virtual time, through public API.</summary>
public sealed class SimulatedHolderTests
{
    [Fact]
    public void Isolated_holder_loses_its_lock_before_the_next_one_gets_it()
    {
        using var cluster = Start();
        var holder = cluster.AddClient("w1", Register);
        var first = cluster.Await(cluster.Invoke(holder, AcquireAsync));
        var lost = first.HandleLostToken;
        var next = cluster.Invoke(cluster.AddClient("w2", Register), AcquireAsync);

        cluster.Isolate(holder);

        cluster.RunUntil(_ => lost.IsCancellationRequested, Expiry);
        Assert.False(next.IsCompleted);
        Assert.True(cluster.Await(next, 2 * Expiry).FencingToken > first.FencingToken);
    }

    [Fact]
    public void Paused_holder_is_fenced_off_and_learns_it_when_it_continues()
    {
        using var cluster = Start();
        var holder = cluster.AddClient("w1", Register);
        var first = cluster.Await(cluster.Invoke(holder, AcquireAsync));
        var (lost, end) = (first.HandleLostToken, cluster.Now + Seconds(12));

        cluster.Pause(holder, Seconds(12));
        var next = cluster.Await(cluster.Invoke(cluster.AddClient("w2", Register), AcquireAsync), 2 * Expiry);

        Assert.False(lost.IsCancellationRequested);
        cluster.RunFor(end - cluster.Now);
        Assert.True(lost.IsCancellationRequested);
        Assert.True(next.FencingToken > first.FencingToken);
    }

    [Fact]
    public void Holder_keeps_its_lock_while_all_voters_restart_in_turn()
    {
        using var cluster = Start();
        var handle = cluster.Await(cluster.Invoke(cluster.AddClient("w1", Register), AcquireAsync));

        foreach (var voter in cluster.Nodes)
        {
            cluster.Stop(voter);
            cluster.RunFor(Seconds(2));
            cluster.Restart(voter);
            cluster.RunFor(Seconds(2));
        }

        Assert.False(handle.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public void Holders_do_not_flood_the_next_leader_with_the_renewals_of_an_outage()
    {
        using var cluster = Start();
        var handles = Enumerable.Range(1, 10).Select(number => Hold($"w{number}")).ToList();
        cluster.RunFor(Seconds(3));
        var before = GetLastIndex();

        foreach (var voter in cluster.Nodes) cluster.KillProcess(voter);
        cluster.RunFor(Seconds(4));
        foreach (var voter in cluster.Nodes) cluster.Restart(voter);
        cluster.RunFor(Seconds(10));

        Assert.DoesNotContain(handles, handle => handle.HandleLostToken.IsCancellationRequested);
        Assert.InRange(GetLastIndex() - before, handles.Count, 5 * handles.Count);

        RaftLockHandle Hold(string name) => cluster.Await(cluster.Invoke(
            cluster.AddClient(name, Register), own => own.GetRequiredService<RaftLockProvider>().CreateLock(name).AcquireAsync().AsTask()));

        long GetLastIndex() => (long)cluster[cluster.Leader!.Value].Status.CommitIndex.Value;
    }

    [Fact]
    public void Isolated_voter_loses_its_lock_to_another_voter()
    {
        using var cluster = Start();
        var first = cluster.Await(cluster.Invoke(cluster.Nodes[0], AcquireAsync));
        var lost = first.HandleLostToken;

        cluster.Network.IsolateNode(cluster.Nodes[0]);
        var next = cluster.Await(cluster.Invoke(cluster.Nodes[1], AcquireAsync), 2 * Expiry);

        Assert.True(lost.IsCancellationRequested);
        Assert.True(next.FencingToken > first.FencingToken);
    }

    [Fact]
    public void Synchronous_calls_do_not_hang_the_test()
    {
        using var cluster = Start();
        var holder = cluster.AddClient("w1", Register);
        var handle = cluster.Await(cluster.Invoke(holder, AcquireAsync));
        var start = cluster.Now;

        Assert.Throws<NotSupportedException>(() => cluster.Invoke(holder, services => GetLock(services).Acquire()));
        cluster.Invoke(holder, _ => handle.Dispose());

        cluster.Await(cluster.Invoke(holder, AcquireAsync));
        Assert.InRange(cluster.Now - start, TimeSpan.Zero, Seconds(1));
    }

    [Fact]
    public void Seed_repeats_the_holders_with_their_ids_and_tokens()
    {
        Assert.Equal(Run(), Run());

        static List<string> Run()
        {
            using var cluster = Start();
            List<string> lines = [];
            Transcript.Describe(cluster, messages: true).Subscribe(lines.Add);
            var holder = cluster.AddClient("w1", Register);
            var first = cluster.Await(cluster.Invoke(holder, AcquireAsync));
            cluster.PowerOff(holder);
            cluster.Restart(holder);
            var next = cluster.Await(cluster.Invoke(holder, AcquireAsync), 2 * Expiry);
            var table = cluster[cluster.Leader!.Value].Machines.Get<LockTable>().LatestState.State;
            return [.. lines, $"{first.FencingToken} {next.FencingToken} {table.Requests.Keys.Single()}"];
        }
    }

    [Fact]
    public void Attempt_waits_until_all_nodes_have_the_locks_or_says_that_they_lack_them()
    {
        var isUpgraded = false;
        using var cluster = Start(services => _ = isUpgraded ? services.AddRaft(_ => { }).AddLocks() : services.AddRaft(_ => { }));
        cluster.RunFor(Seconds(3));
        isUpgraded = true;
        Restart(cluster.Nodes[0]);
        var patient = cluster.Invoke(cluster.Nodes[0], AcquireAsync);
        var brief = cluster.Invoke(cluster.Nodes[0], services => GetLock(services).TryAcquireAsync().AsTask());

        Assert.Contains("'locks'", Assert.Throws<RaftRequestException>(() => cluster.Await(brief)).Message);
        foreach (var node in cluster.Nodes.Skip(1)) Restart(node);

        cluster.Await(patient);

        void Restart(NodeId node)
        {
            cluster.KillProcess(node);
            cluster.Restart(node);
            cluster.RunFor(Seconds(3));
        }
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Follower_that_applies_nothing_does_not_block_a_lock_unknowingly(bool waitsAlready)
    {
        using var cluster = Start();
        var client = cluster.AddClient("w1", Register);
        var first = cluster.Await(cluster.Invoke(client, AcquireAsync));
        var unhealthy = cluster.Nodes.First(node => node != cluster.Leader!.Value);
        if (!waitsAlready) cluster.FreezeStateMachine(unhealthy, TimeSpan.FromHours(1));
        var attempt = cluster.Invoke(unhealthy, AcquireAsync);
        cluster.RunFor(Seconds(2));
        if (waitsAlready) cluster.FreezeStateMachine(unhealthy, TimeSpan.FromHours(1));
        cluster.Await(cluster.Invoke(client, _ => first.DisposeAsync().AsTask()));

        if (waitsAlready)
        {
            var granted = cluster.Await(attempt, Seconds(1));       // from the reply to a renewal
            _ = cluster.Invoke(unhealthy, _ => granted.DisposeAsync().AsTask());
        }

        // No turn waits for a new request of the follower.
        for (var turn = 0; turn < 30; turn++)
        {
            var handle = cluster.Await(cluster.Invoke(client, AcquireAsync), Seconds(0.5));
            cluster.RunFor(Seconds(1));
            cluster.Await(cluster.Invoke(client, _ => handle.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public void Follower_with_a_lease_that_stops_applying_makes_only_one_request_whose_result_it_misses()
    {
        using var cluster = Start();
        var client = cluster.AddClient("w1", Register);
        cluster.RunFor(Seconds(3));
        var unhealthy = cluster.Nodes.First(node => node != cluster.Leader!.Value);
        cluster.Await(
            cluster.Invoke(unhealthy, own => own.GetRequiredService<RaftLockProvider>().CreateLock("other").AcquireAsync().AsTask()));
        cluster.FreezeStateMachine(unhealthy, TimeSpan.FromHours(1));
        _ = cluster.Invoke(unhealthy, AcquireAsync);
        cluster.RunFor(Seconds(2));

        for (var turn = 0; turn < 30; turn++)
        {
            var handle = cluster.Await(cluster.Invoke(client, AcquireAsync), turn == 0 ? Seconds(12) : Seconds(0.5));
            cluster.RunFor(Seconds(1));
            cluster.Await(cluster.Invoke(client, _ => handle.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public void Isolated_leader_does_not_renew_the_lock_of_its_own_process()
    {
        using var cluster = Start();
        cluster.RunFor(Seconds(5));
        var leader = cluster.Leader!.Value;
        var lost = cluster.Await(cluster.Invoke(leader, AcquireAsync)).HandleLostToken;
        cluster.RunFor(Seconds(3));

        cluster.Network.IsolateNode(leader);
        cluster.Await(cluster.Invoke(cluster.Nodes.First(node => node != leader), AcquireAsync), 2 * Expiry);

        Assert.True(lost.IsCancellationRequested);
    }

    [Fact]
    public void Revoked_holder_notices_it_and_the_next_starts_when_the_lease_has_expired()
    {
        using var cluster = Start();
        var first = cluster.Await(cluster.Invoke(cluster.AddClient("w1", Register), AcquireAsync));
        var next = cluster.Invoke(cluster.AddClient("w2", Register), AcquireAsync);
        cluster.RunFor(Seconds(5));
        var row = cluster.Await(Operate(operations => operations.GetTablesAsync(maxRows: 1, default)))[0].Rows[0];
        Assert.Equal(["w1", "00:00:05"], [row[4], row[5]]);
        Assert.True(LeaseId.TryParse(row[6], out var lease));

        cluster.Await(Operate(operations => operations.RevokeLeaseAsync("locks", lease)));

        cluster.RunFor(Seconds(1));
        Assert.True(first.HandleLostToken.IsCancellationRequested);
        cluster.RunFor(Seconds(8));
        Assert.False(next.IsCompleted);
        Assert.True(cluster.Await(next, Seconds(2)).FencingToken > first.FencingToken);

        T Operate<T>(Func<RaftOperations, T> call) =>
            cluster.Invoke(cluster.Nodes[0], own => call(own.GetRequiredService<RaftOperations>()));
    }

    private static SimulatedCluster Start(Action<IServiceCollection>? register = null)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) => (register ?? AddNode)(services));
        return new SimulatedCluster(options, new TestScheduler()).Start();
    }

    private static void Register(IServiceCollection services) => services.AddRaftClient(_ => { }).AddLocks();

    private static void AddNode(IServiceCollection services) => services.AddRaft(_ => { }).AddLocks();

    private static RaftLock GetLock(IServiceProvider services) => services.GetRequiredService<RaftLockProvider>().CreateLock("invoices");

    private static Task<RaftLockHandle> AcquireAsync(IServiceProvider services) => GetLock(services).AcquireAsync().AsTask();
}
