using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>A state machine that has proved to be fast, and then applies a command slowly.</summary>
public sealed class SlowStateMachineTests : IAsyncLifetime
{
    private static readonly ClusterConfiguration Configuration = ClusterConfiguration.Of(1, 2, 3);
    private static readonly ProtocolOptions Settings = ProtocolOptions.Paper with
    {
        MinElectionTimeout = TimeSpan.FromSeconds(1),
        MaxElectionTimeout = TimeSpan.FromSeconds(2),
        HeartbeatInterval  = TimeSpan.FromSeconds(0.1),
    };

    private readonly BlockingStateMachine stateMachine = new();
    private readonly List<PlainNode<int, int, int>> nodes = [];
    private readonly List<TestTransport> transports = [];

    public ValueTask InitializeAsync()
    {
        foreach (var id in Configuration.Members) transports.Add(TestTransport.Start(id));
        ConnectAll([.. transports]);
        foreach (var transport in transports)
            nodes.Add(new(RaftNode.Start(new()
            {
                Id = transport.Transport.NodeId,
                InitialConfiguration = Configuration,
                Transport = transport.Transport,
                Storage = new InMemoryStorage(),
                Protocol = Settings,
            }, stateMachine)));
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        stateMachine.SlowCommand.Release();
        foreach (var node in nodes) await node.DisposeAsync();
        foreach (var transport in transports) await transport.DisposeAsync();
        stateMachine.SlowCommand.Dispose();
    }

    /// <remarks>The threads that read connections apply fast commands. A slow command must not block them.</remarks>
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Leader_keeps_its_leadership_while_every_node_applies_a_slow_command()
    {
        for (var n = 0; n < 1_000; n++) await nodes[n % 3].ProposeAsync(1).WaitAsync(MaxWait);
        var leader = nodes.Single(node => node.Node.State.Role is Role.Leader);
        var (term, leaseEnd) = (leader.Node.State.CurrentTerm, leader.Node.State.LeaseEnd.Single());

        var result = Task.Run(() => leader.ProposeAsync(BlockingStateMachine.Slow));        // may apply the command on its own thread
        stateMachine.SlowCommand.WaitUntilStarted();
        var later = await leader.Node.Transitions.Select(step => step.State)
            .FirstAsync(state =>
                state.CurrentTerm > term || state.LeaseEnd.Exists(end => end > leaseEnd + Settings.MaxElectionTimeout))
            .Timeout(MaxWait).ToTask();

        Assert.Equal((term, false), (later.CurrentTerm, result.IsCompleted));
        foreach (var node in nodes)
            Assert.Matches(@"the command at #\d+ \(no name\)", (await WaitForAlarms(node.Node, count: 1))[0].Message);
        stateMachine.SlowCommand.Release();
        Assert.Equal(1_000, await result.WaitAsync(MaxWait));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Leader_with_a_blocking_read_is_replaced_and_recovers()
    {
        for (var n = 0; n < 300; n++) await nodes[n % 3].ProposeAsync(1).WaitAsync(MaxWait);
        var leader = nodes.Single(node => node.Node.State.Role is Role.Leader);
        var follower = nodes.First(node => node != leader);
        using var faulty = leader.States.Where(state => state > 300).Subscribe(_ => throw new InvalidOperationException());
        _ = Task.Run(() => leader.ReadAsync(state =>
        {
            stateMachine.SlowCommand.Run();
            return state;
        }));
        await Task.Run(stateMachine.SlowCommand.WaitUntilStarted);

        for (var n = 0; n < 2; n++) await follower.ProposeAsync(1).WaitAsync(MaxWait);
        await follower.Node.Leadership.FirstAsync(current => current.Leader.Exists(id => id != leader.Id)).Timeout(MaxWait).ToTask();

        Assert.Matches("stalled by a read", (await WaitForAlarms(leader.Node, count: 1))[0].Message);
        Assert.Equal(303, await follower.ProposeAsync(1).WaitAsync(MaxWait));
        stateMachine.SlowCommand.Release();
        await WaitForAlarms(leader.Node, count: 0);
        Assert.Equal(304, await leader.ProposeAsync(1).WaitAsync(MaxWait));
    }

    private static Task<IReadOnlyList<Alarm>> WaitForAlarms(RaftNode node, int count) =>
        node.Alarms.FirstAsync(alarms => alarms.Count == count).Timeout(MaxWait).ToTask();

    /// <summary>Adds up all commands. The command 0 blocks until the test releases it.</summary>
    private sealed class BlockingStateMachine : PlainStateMachine<int, int, int>
    {
        public const int Slow = 0;

        public BlockingWork SlowCommand { get; } = new();

        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context)
        {
            if (command == Slow) SlowCommand.Run();
            return (state + command, state + command);
        }
    }
}
