using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using RxRaft.DistributedLock;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>A command with the token of a lock is applied only while that lock is held.</summary>
public sealed class FencedLockTests : IDisposable
{
    private readonly Till till = new();
    private readonly SimulatedClient client;

    public FencedLockTests() => client = till.AddClient();

    private SimulatedCluster Cluster => till.Cluster;

    public void Dispose() => till.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Token_and_all_tokens_that_are_linked_to_it_need_the_lock(int parentCount)
    {
        using var other = new CancellationTokenSource();
        var handle = Acquire("a");
        var parents = Enumerable.Repeat(other.Token, Math.Max(0, parentCount - 1)).Append(handle.HandleLostToken);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource([.. parents]);
        using var linkedAgain = CancellationTokenSource.CreateLinkedTokenSource(linked.Token, other.Token);
        var token = parentCount == 0 ? handle.HandleLostToken : linkedAgain.Token;
        Assert.Equal(1, Cluster.Await(Pay(token)));

        Release(handle);

        till.AssertFenced(Pay(token));
        Assert.Equal(2, Cluster.Await(Pay(other.Token)));
    }

    [Fact]
    public void Token_of_two_locks_needs_both()
    {
        var (first, second) = (Acquire("a"), Acquire("b"));
        using var both = CancellationTokenSource.CreateLinkedTokenSource(first.HandleLostToken, second.HandleLostToken);
        Assert.Equal(1, Cluster.Await(Pay(both.Token)));

        Release(second);

        till.AssertFenced(Pay(both.Token));
        Assert.Equal(2, Cluster.Await(Pay(first.HandleLostToken)));
    }

    [Fact]
    public void Token_of_an_earlier_turn_does_not_count_for_the_next_one()
    {
        var earlier = Acquire("a");
        var token = earlier.HandleLostToken;
        Release(earlier);

        Acquire("a");

        till.AssertFenced(Pay(token));
    }

    [Fact]
    public void Holder_in_a_node_needs_its_lock()
    {
        var node = Cluster.Nodes.First(one => one != Cluster.AwaitLeader());
        var handle = Cluster.Await(Cluster.Invoke(node, services => AcquireAsync(services, "a")));
        var token = handle.HandleLostToken;
        Assert.Equal(1, Cluster.Await(Cluster.Invoke(node, services => Till.PayAsync(services, token))));

        Cluster.Await(Cluster.Invoke(node, _ => handle.DisposeAsync().AsTask()));

        till.AssertFenced(Cluster.Invoke(node, services => Till.PayAsync(services, token)));
    }

    [Fact]
    public void Revoked_holder_has_no_effect_before_it_learns_of_the_loss()
    {
        var token = Acquire("a").HandleLostToken;
        var leader = Cluster.AwaitLeader();
        Assert.True(LeaseId.TryParse(HeldLease.GetFences(LeaseScope.FindLeases(token)!, GetIdentity())![0].Resource, out var claim));

        Cluster.Pause(client, TimeSpan.FromSeconds(1));
        Cluster.Await(Cluster.Invoke(leader, services => services.GetRequiredService<RaftOperations>().RevokeLeaseAsync("locks", claim)));

        till.AssertFenced(Cluster.Invoke(leader, services => Till.PayAsync(services, token)));
    }

    private static Task<RaftLockHandle> AcquireAsync(IServiceProvider services, string name) =>
        services.GetRequiredService<RaftLockProvider>().CreateLock(name).AcquireAsync().AsTask();

    private ClusterIdentity GetIdentity() => Cluster[Cluster.AwaitLeader()].Status.ClusterIdentity;

    private RaftLockHandle Acquire(string name) => Cluster.Await(Cluster.Invoke(client, services => AcquireAsync(services, name)));

    private void Release(RaftLockHandle handle) => Cluster.Await(Cluster.Invoke(client, _ => handle.DisposeAsync().AsTask()));

    private Task<int> Pay(CancellationToken token) => Cluster.Invoke(client, services => Till.PayAsync(services, token));
}
