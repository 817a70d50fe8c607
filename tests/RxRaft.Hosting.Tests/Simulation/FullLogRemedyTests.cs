using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting.Simulation;

/// <summary>The recipe for a log that is full because the state cannot be serialized.</summary>
public sealed class FullLogRemedyTests
{
    [Fact]
    public void Rolling_restart_with_a_higher_limit_lets_commands_pass_again()
    {
        using var test = new VirtualCluster(AddNode(maxLogBytes: 10_000), checksDeterminism: false);
        Propose(ListStateMachine.CommandThatPreventsSnapshots);
        var rejection = Assert.Throws<RaftRequestException>(() =>
        {
            for (var i = 0; i < 100; i++) Propose(new('x', 500));
        });
        Assert.Equal(RejectionCause.LogFull, rejection.Cause);

        test.Deploy(AddNode(maxLogBytes: 100_000), test.Cluster.Nodes);

        Assert.True(Propose("the remedy") > 1);

        int Propose(string command) => test.Call(test.Leader, (PlainNode<Arr<string>, string, int> node) => node.ProposeAsync(command));
    }

    private static Action<IServiceCollection> AddNode(long maxLogBytes) => services => services.AddRaft(
        options => options.Protocol = options.Protocol with { Snapshots = new() { Entries = 5, MaxLogBytes = maxLogBytes } })
        .AddStateMachine(ListStateMachine.Instance);
}
