using System.Linq;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>What happens to an operator's request between a follower and the leader. RxRaft.Tool.Tests has the ordinary cases.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class RaftOperationsTests : IAsyncLifetime
{
    private readonly HostCluster hosts = new(count: 3);
    private NodeId leader, follower;

    public async ValueTask InitializeAsync()
    {
        await hosts.StartAll("MaxElectionTimeout=00:00:01.2");
        foreach (var id in hosts.Ids) await hosts.WaitFor(id, state => state.IsVoter && state.LastApplied > LogIndex.Zero);
        leader = await hosts.WaitForLeader();
        follower = hosts.Ids.First(id => id != leader);
    }

    public ValueTask DisposeAsync() => hosts.DisposeAsync();

    [Fact]
    public async Task Leader_executes_only_requests_of_members_for_its_own_term()
    {
        var handler = hosts.GetService<HostedOperators>(leader).Handler;
        var request = new OperatorRequest(OperatorRequest.Remove, follower.Value, Term: handler.Node.State.CurrentTerm.Value);

        Assert.Equal(RequestFailure.Unavailable, (await handler.ExecuteAsync(new(9), request)).Failure);
        Assert.Equal(RequestFailure.Unavailable, (await handler.ExecuteAsync(follower, request with { Term = 0 })).Failure);
        Assert.Equal(3, handler.Node.State.Configuration.Members.Count);
    }

    [Fact]
    public async Task Request_is_unknown_and_not_repeated_if_the_leader_stops_before_it_answers()
    {
        var requests = 0;
        foreach (var id in hosts.Ids)
            hosts.GetService<TcpTransport>(id).Operators.Handler = (_, _) =>
            {
                Interlocked.Increment(ref requests);
                return new TaskCompletionSource<byte[]>().Task;
            };

        var removal = hosts.GetService<RaftOperations>(follower).RemoveMemberAsync(follower);
        await WaitUntil(() => requests > 0);
        await hosts.GetNode(leader).DisposeAsync();

        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => removal.WaitAsync(MaxWait));
        Assert.Equal((RequestFailure.Unknown, 1), (failure.Failure, requests));
    }

    [Fact]
    public async Task Follower_gets_the_answer_to_its_own_removal()
    {
        await hosts.GetService<RaftOperations>(follower).RemoveMemberAsync(follower);

        Assert.DoesNotContain(follower, hosts.GetNode(leader).State.Configuration.Members);
    }

    [Fact]
    public async Task Change_can_be_repeated_if_another_one_waits_between_its_configurations()
    {
        var handler = hosts.GetService<HostedOperators>(leader).Handler;
        _ = handler.Node.Operators.TryChangeMembership(new MembershipChange.Add(new(9)) { Address = hosts.GetAddress(new(9)) });
        await WaitUntil(() =>
            handler.Node.State is { Configuration.Members.Count: 4 } state && state.Log.ConfigurationIndex <= state.CommitIndex);

        var reply = await handler.ExecuteAsync(follower, new(OperatorRequest.Add, 9, Term: handler.Node.State.CurrentTerm.Value));

        Assert.Equal(RequestFailure.Unavailable, reply.Failure);
    }

    [Fact]
    public async Task Status_ignores_the_leader_of_another_cluster()
    {
        // A connection from the time when one of the nodes was blank stays open.
        await WaitUntil(() => hosts.GetNode(follower).State.CommitIndex > LogIndex.Zero);
        var own = hosts.GetService<HostedOperators>(follower).Handler.Status.GetOwnReport();
        var foreign = own with { Leader = 9, Term = 1_000, Node = own.Node with { ClusterIdentity = new(7) } };
        hosts.GetService<TcpTransport>(follower).Operators.Handler = (_, _) =>
            Task.FromResult(JsonSerializer.SerializeToUtf8Bytes(new OperatorReply(Status: foreign), JsonSerializerOptions.Web));

        Assert.NotEqual(9UL, (await hosts.GetService<RaftOperations>(leader).GetStatusAsync()).Leader);
    }
}
