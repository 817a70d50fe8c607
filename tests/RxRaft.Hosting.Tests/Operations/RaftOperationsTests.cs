using System.Linq;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>What happens to an operator's request between a follower and the leader. RxRaft.Tool.Tests has the ordinary cases.</summary>
public sealed class RaftOperationsTests : IAsyncLifetime
{
    private readonly WebHosts hosts = new((services, section) => services.AddRaft(section));
    private NodeId leader, follower;

    public async Task InitializeAsync()
    {
        leader = await hosts.StartAll("MinElectionTimeout=00:00:01", "MaxElectionTimeout=00:00:01.2");
        follower = hosts.Ids.First(id => id != leader);
    }

    public async Task DisposeAsync() => await hosts.DisposeAsync();

    [Fact]
    public async Task Leader_executes_only_requests_of_members_for_its_own_term()
    {
        var handler = Get<HostedOperators>(leader).Handler;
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
            Get<TcpTransport>(id).Operators.Handler = (_, _) =>
            {
                Interlocked.Increment(ref requests);
                return new TaskCompletionSource<byte[]>().Task;
            };

        var removal = Get<RaftOperations>(follower).RemoveMemberAsync(follower);
        await WebHosts.WaitUntil(() => requests > 0);
        await hosts.GetNode(leader).DisposeAsync();

        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => removal.WaitAsync(TestHosts.MaxWait));
        Assert.Equal((RequestFailure.Unknown, 1), (failure.Failure, requests));
    }

    [Fact]
    public async Task Follower_gets_the_answer_to_its_own_removal()
    {
        await Get<RaftOperations>(follower).RemoveMemberAsync(follower);

        Assert.DoesNotContain(follower, hosts.GetNode(leader).State.Configuration.Members);
    }

    [Fact]
    public async Task Change_can_be_repeated_if_another_one_waits_between_its_configurations()
    {
        var handler = Get<HostedOperators>(leader).Handler;
        _ = handler.Node.Operators.TryChangeMembership(new MembershipChange.Add(new(9)) { Address = MovableHosts.CreateAddress() });
        await WebHosts.WaitUntil(() =>
            handler.Node.State is { Configuration.Members.Count: 4 } state && state.Log.ConfigurationIndex <= state.CommitIndex);

        var reply = await handler.ExecuteAsync(follower, new(OperatorRequest.Add, 9, Term: handler.Node.State.CurrentTerm.Value));

        Assert.Equal(RequestFailure.Unavailable, reply.Failure);
    }

    [Fact]
    public async Task Status_ignores_the_leader_of_another_cluster()
    {
        // A connection from the time when one of the nodes was blank stays open.
        await WebHosts.WaitUntil(() => hosts.GetNode(follower).State.CommitIndex > LogIndex.Zero);
        var own = Get<HostedOperators>(follower).Handler.Status.GetOwnReport();
        var foreign = own with { Leader = 9, Term = 1_000, Node = own.Node with { ClusterIdentity = new(7) } };
        Get<TcpTransport>(follower).Operators.Handler = (_, _) =>
            Task.FromResult(JsonSerializer.SerializeToUtf8Bytes(new OperatorReply(Status: foreign), JsonSerializerOptions.Web));

        Assert.NotEqual(9UL, (await Get<RaftOperations>(leader).GetStatusAsync()).Leader);
    }

    private T Get<T>(NodeId id) where T : notnull => hosts[id].Services.GetRequiredService<T>();
}
