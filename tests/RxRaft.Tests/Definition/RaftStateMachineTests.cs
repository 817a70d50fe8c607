using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The names, states and queries of state machines, and the time of their commands in the feed.</summary>
public sealed class RaftStateMachineTests
{
    [Fact]
    public void Queries_are_by_default_the_public_static_ones_for_the_state_also_of_base_classes() =>
        Assert.Equal(["field", "filter", "inherited", "property", "view"], new Diary().Queries.Select(query => query.Name).Order());

    [Fact]
    public async Task Node_that_serves_clients_answers_only_these_queries()
    {
        await using var server = new ServingNode(new Diary());
        await server.StartAsync();

        foreach (var client in new[] { server.Node.GetClient<Days>(), server.Remote.GetClient<Days>() })
        {
            Assert.Equal(0, await client.ReadAsync(Diary.Field));
            var failure = await Assert.ThrowsAsync<RaftRequestException>(() => client.ReadAsync(Diary.Hidden));
            Assert.Contains("has no query 'hidden': make it a public static member", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Two_state_machines_cannot_have_one_name() =>
        AssertRefused("Diary and Bank both have the name 'main'.*override string Name", new Diary(), new BankExample.Bank());

    [Fact]
    public void Two_state_machines_cannot_have_one_state() =>
        AssertRefused("Diary and Diary both have the state .*Days: .*a type of state of its own", new Diary(), new Diary("other"));

    [Fact]
    public void Name_must_be_short_and_lowercase() => AssertRefused("Diary has the name 'Diary': use 1 to 24", new Diary("Diary"));

    [Fact]
    public async Task Client_of_an_unknown_state_is_refused_with_the_known_ones()
    {
        await using var server = new ServingNode(new Diary());
        await server.StartAsync();

        Assert.StartsWith(
            "S1 has no state machine with the state String. The states are: RaftStateMachineTests.Days.",
            Assert.Throws<InvalidOperationException>(server.Node.GetClient<string>).Message, StringComparison.Ordinal);
        Assert.StartsWith(
            "The client has no state machine with the state String. The states are: RaftStateMachineTests.Days.",
            Assert.Throws<InvalidOperationException>(server.Remote.GetClient<string>).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Feed_of_each_node_has_the_time_that_the_command_has_seen()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Diary());
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        var clients = cluster.Nodes.Select(cluster.GetClient<Days>).ToList();
        var items = new List<FeedItem<Days>.Applied>();
        clients.ForEach(client => client.ObserveFeed().OfType<FeedItem<Days>.Applied>().Subscribe(items.Add));
        cluster.RunFor(TimeSpan.FromSeconds(5));

        var times = clients.ConvertAll(client => cluster.Await(client.ProposeAsync(new Note())));
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal(times.SelectMany(time => Enumerable.Repeat(time, 3)), items.Select(item => item.WallClock).Order());
        Assert.All(items, item => Assert.Equal(item.Result, item.WallClock));
    }

    [Fact]
    public async Task Feed_of_a_remote_client_has_the_time_that_the_command_has_seen()
    {
        await using var server = new ServingNode(new Diary());
        await server.StartAsync();
        var remote = server.Remote.GetClient<Days>();
        var start = await remote.ObserveFeed().FirstAsync().Timeout(TestTransport.MaxWait);

        DateTimeOffset[] times = [await remote.ProposeAsync(new Note()), await remote.ProposeAsync(new Note())];

        Assert.Equal(times, await GetTimesAsync(remote.ObserveFeed(start.Position)));
        Assert.Equal(times, await GetTimesAsync(remote.ObserveFeed(Diary.Filter.For(0), start.Position)));

        static async Task<DateTimeOffset[]> GetTimesAsync(IObservable<FeedItem<Days>> feed) =>
            await feed.OfType<FeedItem<Days>.Applied>().Take(2).Select(item => item.WallClock).ToArray().Timeout(TestTransport.MaxWait);
    }

    private static void AssertRefused(string pattern, params RaftStateMachine[] machines)
    {
        var options = new RaftClientOptions { Cluster = "test", Addresses = ["127.0.0.1:1"] };

        Assert.Matches(pattern, Assert.Throws<ArgumentException>(() => new RestartableNode().StartAll(machines)).Message);
        Assert.Matches(pattern, Assert.Throws<ArgumentException>(() => RaftClient.Connect(options, machines)).Message);
    }

    private sealed record Days(int Count);

    /// <summary>Returns its time.</summary>
    [RaftCommand("note")]
    private sealed record Note : ICommand<Days, DateTimeOffset>
    {
        public (Days, DateTimeOffset) Apply(Days days, ApplyContext context) => (new(days.Count + 1), context.WallClock);
    }

    private abstract class Book : RaftStateMachine<Days>
    {
        public static readonly RaftQuery<Days, int> Inherited = new("inherited", days => days.Count);
    }

    private sealed class Diary(string name = "main") : Book
    {
        public static readonly RaftQuery<Days, int> Field = new("field", days => days.Count), Alias = Field;

        public static readonly IRaftView<Days, int> View = new RaftQuery<Days, int>("view", days => days.Count);

        public static readonly FeedFilter<Days, int> Filter = new("filter", (days, _) => days, (_, _, _) => true);

        public static readonly RaftQuery<string, int> OfOtherState = new("other", text => text.Length);

        internal static readonly RaftQuery<Days, int> Hidden = new("hidden", days => days.Count);

        public static RaftQuery<Days, int> Property { get; } = new("property", days => days.Count);

        public override string Name => name;

        public override Days InitialState => new(0);
    }
}
