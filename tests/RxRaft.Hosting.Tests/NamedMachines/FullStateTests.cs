using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Linq;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;
using Pages = System.Collections.Immutable.ImmutableList<string>;
using PagesClient = RxRaft.TestSupport.PlainClient<System.Collections.Immutable.ImmutableList<string>, int, int>;

namespace RxRaft.Hosting.NamedMachines;

/// <summary>A state with room for just under 100 pages. A command sets their number, and only 0 is declared to free memory.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class FullStateTests : IDisposable
{
    private const int PageBytes = 10_000;

    private readonly VirtualCluster test = new(WithRoomFor(100));

    private ClusterStatus Status => test.Call(test.Follower, (RaftOperations operations) => operations.GetStatusAsync());

    public void Dispose() => test.Dispose();

    [Theory]
    [InlineData(70, new string[0])]
    [InlineData(80, new[] { "StateNearlyFull" })]
    [InlineData(100, new[] { "StateFull" })]
    public void Warning_comes_before_the_limit(int pages, string[] alarms)
    {
        Resize(pages);

        Assert.All(Status.Members, member => Assert.Equal(alarms, member.Node!.Alarms));
    }

    [Fact]
    public void Status_has_the_size_of_each_state_machine_and_the_room()
    {
        test.Call(test.Leader, (PlainClient<int, int, int> counter) => counter.ProposeAsync(5));
        Resize(40);

        Assert.InRange(Status.Node.StateBytes["main"], 40 * PageBytes, 41 * PageBytes);
        Assert.Matches(@"main 39\d.* KiB, counter 4 B; room for 58\d.* KiB more", Status.StateDescription);
    }

    [Fact]
    public void Command_is_refused_everywhere_and_reaches_no_log()
    {
        var client = AddClient();
        object[] callers = [test.Leader, test.Follower, client];
        foreach (var caller in callers) Resize(1, caller);
        Resize(100);
        var lastIndex = Status.Node.LastIndex;

        foreach (var caller in callers) AssertRefused(caller);

        Assert.Equal(lastIndex, Status.Node.LastIndex);
    }

    [Fact]
    public void Command_that_frees_memory_ends_the_refusal()
    {
        Resize(100);
        var client = AddClient();

        Resize(0, client);

        Assert.Equal(1, Resize(1, client));
        Assert.Empty(Status.Node.Alarms);
    }

    [Fact]
    public void Reads_continue_but_ordinary_commands_of_all_state_machines_are_refused()
    {
        Resize(100);

        Assert.Equal(100, test.Call(test.Follower, (PagesClient pages) => pages.ReadStateAsync()).Count);
        Assert.Throws<RaftRequestException>(() => test.Call(test.Follower, (PlainClient<int, int, int> small) => small.ProposeAsync(5)));
    }

    [Fact]
    public void Full_voters_stay_available_so_that_a_rollout_can_give_them_memory()
    {
        var term = Status.Term;
        Resize(100);
        Assert.Equal((term, 1), (Status.Term, Status.FailureTolerance));

        test.Deploy(WithRoomFor(200), S1, S2, S3);

        Assert.Equal(101, Resize(101));
    }

    [Fact]
    public void State_from_a_snapshot_is_still_full()
    {
        Resize(100);
        test.TakeSnapshots();

        test.Deploy(WithRoomFor(100), S1, S2, S3);

        AssertRefused(test.Leader);
    }

    [Fact]
    public void Follower_with_less_memory_counts_only_when_the_quorum_needs_it()
    {
        var small = test.Follower;
        test.Deploy(WithRoomFor(10), small);
        Resize(20);
        Assert.Equal(21, Resize(21, small));

        test.Cluster.KillProcess(test.Cluster.Nodes.Single(node => node != small && node != test.Leader));
        test.Advance(5);

        AssertRefused(test.Leader);
    }

    [Fact]
    public void Operator_admits_all_commands_for_a_while()
    {
        Resize(110);

        Admit(seconds: 10);

        Assert.EndsWith("full; all commands are admitted for another 10 s", Status.StateDescription, StringComparison.Ordinal);
        Assert.Equal(105, Resize(105, test.Follower));
        test.Advance(10);
        Assert.EndsWith("; full", Status.StateDescription, StringComparison.Ordinal);
        AssertRefused(test.Follower);
    }

    [Fact]
    public void Growth_ends_the_admission()
    {
        Resize(100);
        Admit(seconds: 300);

        Resize(107);

        AssertRefused(test.Leader);
    }

    [Theory]
    [InlineData(95, "StateFull")]
    [InlineData(90, "StateNearlyFull")]
    public void Refusal_ends_a_sixteenth_below_the_limit(int pages, string alarm)
    {
        Resize(100);
        Admit(seconds: 10);

        Resize(pages);

        Assert.Equal([alarm], Status.Node.Alarms);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(3_601)]
    public void Admission_lasts_at_most_an_hour(int seconds) =>
        Assert.Equal(RejectionCause.InvalidValue, Assert.Throws<RaftRequestException>(() => Admit(seconds)).Cause);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Stream_waits_for_room_and_keeps_its_order(bool isRemote)
    {
        Resize(100);
        int[] commands = [3, 0, 2];
        var results = new List<int>();
        using var stream = test.Use(isRemote ? AddClient() : test.Follower, (PagesClient pages) =>
            pages.ProposeInOrder(commands.ToObservable()).Subscribe(results.Add));
        test.Advance(40);
        Assert.Empty(results);

        Resize(0);
        test.Advance(5);

        Assert.Equal(commands, results);
    }

    private static Action<IServiceCollection> WithRoomFor(int pages) => services => services
        .AddRaft(options => options.Protocol = options.Protocol with { Limits = new() { MaxStateBytes = pages * PageBytes } })
        .AddStateMachine(new Book()).AddStateMachine(new Counter { GivenName = "counter" }).ServeClients();

    private SimulatedClient AddClient() =>
        test.Cluster.AddClient("writer", services => services.AddRaftClient(TestOptions.CreateSection()).AddStateMachine(new Book()));

    private int Resize(int count, object? caller = null)
    {
        var result = test.Call(caller ?? test.Leader, (PagesClient pages) => pages.ProposeAsync(count));
        test.Advance(2);
        return result;
    }

    private void Admit(int seconds) => test.Cluster.Await(
        test.Use(test.Follower, (RaftOperations operations) => operations.AdmitCommandsAsync(TimeSpan.FromSeconds(seconds))));

    private void AssertRefused(object caller)
    {
        var failure = Assert.Throws<RaftRequestException>(() => Resize(1, caller));
        Assert.Equal(RejectionCause.StateFull, failure.Cause);
        Assert.True(failure.IsRetrySafe);
    }

    private sealed class Book : PlainStateMachine<Pages, int, int>
    {
        public override Pages InitialState => [];

        public override bool FreesMemory(int command) => command == 0;

        public override (Pages State, int Result) Apply(Pages state, int command, ApplyContext context) =>
            (Enumerable.Repeat(new string('x', PageBytes / sizeof(char)), command).ToImmutableList(), command);
    }
}
