using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Testing;
using ICounter = RxRaft.TestSupport.PlainClient<int, int, int>;

namespace RxRaft.Hosting.Simulation;

/// <summary>A read settles the commands of its client whose callers have given up. The disks are slow, so reads could overtake.</summary>
public sealed class AbandonedCommandTests : IDisposable
{
    private readonly ClientCluster test = new();
    private object caller = null!;

    public enum Place { Leader, Follower, Remote }

    public static TheoryData<Place> Places => [Place.Leader, Place.Follower, Place.Remote];

    private SimulatedCluster Cluster => test.Cluster;

    private ulong LastIndex => Cluster.GetState(test.Leader).Log.LastIndex.Value;

    public void Dispose() => test.Dispose();

    [Theory, MemberData(nameof(Places))]
    public void Read_after_a_cancelled_call_has_its_command(Place place)
    {
        Start(place);
        ProposeAndCancel(30);

        Assert.Equal(30, Cluster.Await(Use(counter => counter.ReadAsync(ClientCluster.Total))));
    }

    [Theory, MemberData(nameof(Places))]
    public void Read_after_an_unsubscription_has_the_command(Place place)
    {
        Start(place);
        using (Use(counter => counter.Propose(30).Subscribe())) test.Advance(0.1);

        Assert.Equal(30, Read());
    }

    [Theory, MemberData(nameof(Places))]
    public void Read_after_a_cancelled_stream_has_its_commands(Place place)
    {
        Start(place);
        using var commands = new Subject<int>();
        using (Use(counter => counter.ProposeInOrder(commands.StartWith(0)).Subscribe()))
        {
            test.Advance(3);
            Use(_ => Enumerable.Range(1, 3).ToObservable().Subscribe(commands.OnNext));
            test.Advance(0.1);
        }

        Assert.Equal(6, Read());
    }

    [Theory, MemberData(nameof(Places))]
    public void Wait_for_a_live_query_includes_a_cancelled_command(Place place)
    {
        Start(place);
        var (total, values) = (Use(counter => counter.Observe(ClientCluster.Total)), new List<int>());
        using var display = Use(_ => total.Subscribe(values.Add));
        ProposeAndCancel(30);

        test.Await(Use(_ => total.WaitUntilCurrentAsync()));

        Assert.Equal(30, values[^1]);
    }

    [Fact]
    public void Command_that_arrives_after_the_read_is_not_applied()
    {
        Start(Place.Follower);
        var faults = Cluster.Network.Faults;
        Cluster.Network.Faults = faults with { ReorderingProbability = 1, MaxReorderingDelay = TimeSpan.FromSeconds(30) };
        var cancellation = new CancellationTokenSource();
        _ = Use(counter => counter.ProposeAsync(30, cancellation.Token));
        test.Advance(0.001);
        Cluster.Network.Faults = faults;
        cancellation.Cancel();

        var seen = Read();
        var index = LastIndex;
        test.Advance(40);

        Assert.Equal((0, 0, index + 1), (seen, Read(), LastIndex));
    }

    [Fact]
    public void Read_after_a_timeout_has_the_command()
    {
        Start(Place.Leader, diskSeconds: 0);
        Cluster.FreezeStateMachine(test.Leader, TimeSpan.FromSeconds(12));
        var failure = test.AwaitFailure<RaftRequestException>(Use(counter => counter.ProposeAsync(30)), seconds: 20);
        var index = LastIndex;

        Assert.Equal((RequestFailure.Unknown, 30), (failure.Failure, Read()));
        Assert.True(LastIndex > index);
    }

    [Theory, MemberData(nameof(Places))]
    public void Other_calls_of_the_client_are_applied_once(Place place)
    {
        Start(place);
        ProposeAndCancel(100);
        var earlier = Use(counter => counter.ProposeAsync(10));
        var read = Use(counter => counter.ReadStateAsync());
        var later = Use(counter => counter.ProposeAsync(1));

        test.Await(Task.WhenAll(earlier, read, later));

        Assert.Equal(111, Read());
    }

    [Theory, MemberData(nameof(Places))]
    public void Reads_add_one_entry_for_a_cancelled_call_and_none_for_a_completed_one(Place place)
    {
        Start(place);
        Cluster.Await(Use(counter => counter.ProposeAsync(1)));
        var index = LastIndex;
        Read();
        Assert.Equal(index, LastIndex);

        ProposeAndCancel(30);
        test.Await(Task.WhenAll(Use(counter => counter.ReadStateAsync()), Use(counter => counter.ReadStateAsync())));
        Read();

        Assert.Equal(index + 2, LastIndex);
    }

    [Fact]
    public void Read_without_a_quorum_times_out_and_the_next_one_succeeds()
    {
        Start(Place.Remote);
        ProposeAndCancel(30);
        foreach (var node in Cluster.Nodes) Cluster.Network.IsolateNode(node);

        var failure = test.AwaitFailure<RaftRequestException>(Use(counter => counter.ReadStateAsync()), seconds: 11);
        foreach (var node in Cluster.Nodes) Cluster.SlowDownStorage(node, TimeSpan.Zero);
        Cluster.Network.HealAll();
        var seen = Read();
        test.Advance(10);

        Assert.Equal((RequestFailure.Unavailable, seen), (failure.Failure, Read()));
    }

    [Theory]
    [InlineData(Place.Follower, false)]
    [InlineData(Place.Follower, true)]
    [InlineData(Place.Remote, false)]
    [InlineData(Place.Remote, true)]
    public void Read_that_first_settles_a_command_has_only_one_timeout(Place place, bool waitsForLiveQuery)
    {
        Start(place);
        var total = Use(counter => counter.Observe(ClientCluster.Total));
        using var display = Use(_ => total.Subscribe());
        ProposeAndCancel(30);
        foreach (var node in Cluster.Nodes) Cluster.FreezeStateMachine(node, TimeSpan.FromSeconds(6));
        var read = Use(counter => waitsForLiveQuery ? total.WaitUntilCurrentAsync() : counter.ReadStateAsync());

        // The session is closed after 6 s, and then the read finds no quorum.
        test.Advance(5.95);
        var serving = place == Place.Remote ? test.Leader : (NodeId)caller;
        foreach (var node in Cluster.Nodes.Where(node => node != serving).ToList()) Cluster.KillProcess(node);

        Assert.Equal(RequestFailure.Unavailable, test.AwaitFailure<RaftRequestException>(read, seconds: 5).Failure);
    }

    private void Start(Place place, double diskSeconds = 0.4)
    {
        test.Advance(5);
        caller = place == Place.Remote ? test.Connect() : place == Place.Leader ? test.Leader : test.Follower;
        Cluster.Await(Use(counter => counter.ProposeAsync(0)));
        foreach (var node in Cluster.Nodes) Cluster.SlowDownStorage(node, TimeSpan.FromSeconds(diskSeconds));
    }

    private T Use<T>(Func<ICounter, T> call) => test.Use(caller, call);

    private int Read() => Cluster.Await(Use(counter => counter.ReadStateAsync()));

    private void ProposeAndCancel(int amount)
    {
        using var cancellation = new CancellationTokenSource();
        var call = Use(counter => counter.ProposeAsync(amount, cancellation.Token));
        test.Advance(0.1);
        cancellation.Cancel();
        test.AwaitFailure<OperationCanceledException>(call);
    }
}
