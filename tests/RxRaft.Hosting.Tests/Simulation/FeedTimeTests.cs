using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Simulation;

public sealed class FeedTimeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Item_has_the_time_that_its_command_has_seen_also_when_it_is_read_later(bool isRemote)
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }).AddStateMachine(new Clock()).ServeClients());
        var web = test.Cluster.AddClient("web", services => services.AddRaftClient(_ => { }).AddStateMachine(new Clock()));
        var (process, items) = (isRemote ? web : (object)test.Follower, new List<FeedItem<Stamps>>());
        test.Use(process, (IRaftClient<Stamps> clock) => clock.ObserveFeed().Subscribe(items.Add));
        test.Advance(1);

        DateTimeOffset[] times = [Stamp(), Stamp()];
        var start = items[0].Position;
        test.Use(process, (IRaftClient<Stamps> clock) => clock.ObserveFeed(Clock.All.For(0), start).Subscribe(items.Add));
        test.Advance(1);

        Assert.NotEqual(times[0], times[1]);
        Assert.Equal([.. times, .. times], items.OfType<FeedItem<Stamps>.Applied>().Select(item => item.WallClock));

        DateTimeOffset Stamp()
        {
            var time = test.Call(process, (IRaftClient<Stamps> clock) => clock.ProposeAsync(new Stamp()));
            test.Advance(10);
            return time;
        }
    }

    private sealed record Stamps(int Count);

    [RaftCommand("stamp")]
    private sealed record Stamp : ICommand<Stamps, DateTimeOffset>
    {
        public (Stamps, DateTimeOffset) Apply(Stamps stamps, ApplyContext context) => (new(stamps.Count + 1), context.WallClock);
    }

    private sealed class Clock : RaftStateMachine<Stamps>
    {
        public static readonly FeedFilter<Stamps, int> All = new("all", (stamps, _) => stamps, (_, _, _) => true);

        public override Stamps InitialState => new(0);
    }
}
