using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Testing;
using static RxRaft.Hosting.Simulation.ServiceCluster;

namespace RxRaft.Hosting.Simulation;

/// <summary>Leader work that is not done raises an alarm, also while clients write steadily.</summary>
public sealed class LeaderWorkAlarmTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public void Service_that_keeps_failing_raises_the_alarm_until_it_has_run_for_two_minutes(int secondsPerRun)
    {
        var isBroken = true;
        using var test = new ServiceCluster(nodes: 1, failOnExceptions: false, leader: async context =>
        {
            await context.Sleep(isBroken ? secondsPerRun : 1_000);
            throw new TimeoutException();
        }).Run(1);

        Assert.Null(WriteFor(test, S1, seconds: 55));
        Assert.Matches("Leader has kept failing for a minute", WriteFor(test, S1, seconds: 55));
        isBroken = false;
        Assert.Null(WriteFor(test, S1, seconds: 165));
    }

    [Fact]
    public void Service_that_ignores_its_cancellation_raises_the_alarm_until_it_returns()
    {
        var call = new TaskCompletionSource();
        using var test = new ServiceCluster(leader: _ => call.Task).Run(2);
        var leader = test.Cluster.Leader.Single();
        _ = test.Cluster[leader].TransferLeadershipAsync(leader == S1 ? S2 : S1);

        Assert.Null(WriteFor(test, leader, seconds: 9));
        Assert.Matches("Leader still runs 10 s after its cancellation", WriteFor(test, leader, seconds: 7));
        test.Cluster.Invoke(leader, _ => call.SetResult());
        Assert.Null(WriteFor(test, leader, seconds: 6));
    }

    [Fact]
    public void Work_that_has_failed_raises_the_alarm_until_it_is_started_again()
    {
        using var test = new ServiceCluster(nodes: 1).Run(1);

        var runs = 0;
        Task FailOnce(Term term, CancellationToken leaseLost) => ++runs == 1 ? throw new TimeoutException() : Task.CompletedTask;

        _ = test.Cluster[S1].RunWhileLeaderAsync(FailOnce);
        using var otherWork = test.Advance(1).Cluster[S1].WhileLeader(_ => Observable.Never<int>()).Subscribe();
        Assert.Matches("RunWhileLeaderAsync has failed with TimeoutException", WriteFor(test, S1, seconds: 16));

        _ = test.Cluster[S1].RunWhileLeaderAsync(FailOnce);
        Assert.Null(WriteFor(test, S1, seconds: 6));
    }

    /// <returns>The message of the node's alarm afterwards; null if it has none.</returns>
    private static string? WriteFor(ServiceCluster test, NodeId node, int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _ = test.Cluster.GetNode<int, int, int>(node).ProposeAsync(1);
            test.Advance(1);
        }

        return test.Cluster[node].Status.Alarms.SingleOrDefault(alarm => alarm.Kind == AlarmKind.LeaderWorkStuck)?.Message;
    }
}
