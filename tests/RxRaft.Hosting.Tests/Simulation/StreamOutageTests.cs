using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Simulation;

/// <summary>A live source of commands, with default options, and an outage that is longer than <c>RequestTimeout</c>.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class StreamOutageTests : IDisposable
{
    private const int Count = 100;

    private readonly ClientCluster test = new();
    private readonly List<int> totals = [];
    private Exception? error;

    public enum Source { Observable, Named, AtNode }

    private SimulatedCluster Cluster => test.Cluster;

    public void Dispose() => test.Dispose();

    [Theory]
    [InlineData(Source.Observable, 2)]
    [InlineData(Source.Observable, 0)]
    [InlineData(Source.Named, 2)]
    [InlineData(Source.Named, 0)]
    [InlineData(Source.AtNode, 2)]
    [InlineData(Source.AtNode, 0)]
    public void Stream_continues_in_order_after_a_time_without_a_quorum(Source source, int secondsBefore)
    {
        var writer = test.Connect();
        if (source == Source.AtNode) Cluster.Invoke(ServiceCluster.S1, services => Start(services, source));
        else Cluster.Invoke(writer, services => Start(services, source));
        test.Advance(secondsBefore);

        foreach (var node in Cluster.Nodes) Cluster.Network.IsolateNode(node);
        test.Advance(35);
        Assert.InRange(totals.Count, 0, 10);
        Cluster.Network.HealAll();
        test.Advance(35);

        AssertEachAppliedOnce();
    }

    [Fact]
    public void Stream_continues_after_a_restart_of_all_nodes()
    {
        Cluster.Invoke(test.Connect(), services => Start(services, Source.Observable));
        test.Advance(2);

        foreach (var node in Cluster.Nodes) Cluster.PowerOff(node);
        test.Advance(90);
        foreach (var node in Cluster.Nodes) Cluster.Restart(node);
        test.Advance(10);

        AssertEachAppliedOnce();
    }

    [Fact]
    public void Stream_continues_when_full_disks_have_space_again()
    {
        Cluster.Invoke(test.Connect(), services => Start(services, Source.Observable));
        test.Advance(2);

        foreach (var node in Cluster.Nodes) Cluster.SetDiskSpace(node, DiskSpace.Low);
        test.Advance(30);
        Assert.InRange(totals.Count, 0, 50);
        foreach (var node in Cluster.Nodes) Cluster.SetDiskSpace(node, DiskSpace.Sufficient);
        test.Advance(30);

        AssertEachAppliedOnce();
    }

    private void Start(IServiceProvider services, Source source)
    {
        var counter = services.GetPlainClient<int, int, int>();
        var amounts = Observable.Interval(TimeSpan.FromSeconds(0.3), services.GetRequiredService<IScheduler>())
            .Take(Count).Select(tick => (int)tick + 1);
        var results = source == Source.Named ? counter.ProposeResumable("amounts", _ => amounts) : counter.ProposeInOrder(amounts);
        results.Subscribe(totals.Add, failure => error = failure);
    }

    private void AssertEachAppliedOnce()
    {
        Assert.Null(error);
        Assert.Equal(Enumerable.Range(1, Count).Select(amount => amount * (amount + 1) / 2), totals);
    }
}
