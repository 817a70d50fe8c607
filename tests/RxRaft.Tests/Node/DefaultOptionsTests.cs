using System.Linq;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Nodes with only the options that are required, in virtual time.</summary>
public sealed class DefaultOptionsTests
{
    private readonly TestScheduler scheduler = new();

    [Fact]
    public void New_cluster_of_one_node_answers_without_waiting_for_an_election_timeout()
    {
        var node = Start(ClusterConfiguration.Of(1), runningCount: 1)[0];

        var request = node.ProposeAsync("a");

        Assert.InRange(MeasureMilliseconds(request), 0, 5);
        Assert.True(request.IsCompletedSuccessfully);
    }

    [Fact]
    public void New_cluster_of_three_nodes_answers_after_one_election_timeout_of_1_to_2_s()
    {
        var nodes = Start(ClusterConfiguration.Of(1, 2, 3), runningCount: 3);

        var request = nodes[0].ProposeAsync("a");

        Assert.InRange(MeasureMilliseconds(request), 1_000, 2_010);
        Assert.True(request.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Request_without_a_quorum_ends_after_10_s_with_the_cause()
    {
        var node = Start(ClusterConfiguration.Of(1, 2, 3), runningCount: 1)[0];

        var request = node.ProposeAsync("a");

        Assert.InRange(MeasureMilliseconds(request), 10_000, 10_400);
        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => request);
        Assert.Contains("no answer from S2 S3", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_uses_the_default_settings()
    {
        var options = new RaftNodeOptions { Id = new(1), Transport = null!, Storage = null! };

        Assert.Equal(ProtocolOptions.Default, options.Protocol);
    }

    private PlainNode<Arr<string>, string, int>[] Start(ClusterConfiguration cluster, int runningCount)
    {
        var network = new InMemoryNetwork(cluster);
        return
        [
            .. cluster.Members.Take(runningCount).Select(id => new PlainNode<Arr<string>, string, int>(RaftNode.Start(new()
            {
                Id = id,
                InitialConfiguration = cluster,
                Transport = network.Connect(id),
                Storage = new InMemoryStorage(),
                Protocol = ProtocolOptions.Default with { Seed = 1 },
                Scheduler = scheduler,
            }, ListStateMachine.Instance))),
        ];
    }

    private int MeasureMilliseconds(Task request)
    {
        var elapsed = 0;
        while (!request.IsCompleted && elapsed < 20_000)
        {
            scheduler.AdvanceBy(TimeSpan.TicksPerMillisecond);
            elapsed++;
        }

        return elapsed;
    }
}
