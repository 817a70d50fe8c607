using System.Linq;
using System.Threading.Tasks;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;

namespace RxRaft.Hosting.Simulation;

public sealed class ApplyCostTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Commands_of_one_batch_take_their_time_one_after_another_and_are_no_stall()
    {
        using var services = new ServiceCluster(nodes: 1).Run(seconds: 1);
        var (cluster, node) = (services.Cluster, services.Cluster.GetPlainNode<int, int, int>(S1));
        cluster.SlowDownStateMachine(S1, Second / 10);

        var results = cluster.Invoke(S1, _ => Enumerable.Range(0, 60).Select(_ => node.ProposeAsync(1)).ToList());
        cluster.RunFor(3.95 * Second);

        Assert.Equal(40, results.Count(result => result.IsCompleted));
        Assert.Empty(node.Status.Alarms);
        Assert.Equal(60, cluster.Await(Task.WhenAll(results)).Max());
    }
}
