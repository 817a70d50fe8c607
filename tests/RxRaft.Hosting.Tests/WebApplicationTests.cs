using System.Buffers;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Hosting;

/// <summary>What load balancers and clients see of nodes behind a real web server.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class WebApplicationTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Leader_hands_over_while_an_open_stream_delays_the_shutdown()
    {
        await using var hosts = CreateHosts();
        await hosts.StartAll();
        var old = await hosts.WaitForLeader();
        using var stream = await hosts.Get(old, "/events");
        using var shutdownTimeout = new CancellationTokenSource();

        var stopping = hosts.GetHost(old).StopAsync(shutdownTimeout.Token);

        var readiness = await hosts.CheckReadiness(old);
        Assert.Equal((HealthStatus.Unhealthy, $"{old} is stopping"), (readiness.Status, readiness.Description));
        await WaitUntil(() => stopping.IsCompleted || hosts.GetNode(old).State.LeaderId.Exists(leader => leader != old));
        Assert.Equal(1, await hosts.GetListNode(old).ProposeAsync("a request that was still open"));
        Assert.IsNotType<RequestOutcome.Done>(await hosts.GetNode(hosts.Ids.First(hosts.IsLeader)).Operators.TryTransferLeadership(old));
        Assert.False(hosts.IsLeader(old));
        Assert.False(stopping.IsCompleted);

        await shutdownTimeout.CancelAsync();
        await stopping.WaitAsync(MaxWait);
        Assert.Contains(hosts.GetLogRecords(old), record => record.Message == $"{old} has stopped");
    }

    [Fact]
    public async Task Node_without_a_quorum_is_live_but_not_ready()
    {
        await using var hosts = new WebHosts((services, raft) => services.AddRaft(raft));
        await hosts.StartAll();

        foreach (var id in hosts.Ids.Skip(1)) await hosts.GetNode(id).DisposeAsync();

        Assert.Equal((200, 503), await hosts.Probe(new(1)));
        await WaitUntil(() => hosts.GetNode(new(1)).State.Role is Role.PreCandidate);
        Assert.Matches(
            @"^S1 cannot serve: no leader for [\d.]+ s; S2 and S3 are unreachable$", (await hosts.CheckReadiness(new(1))).Description);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Node_that_restores_its_snapshot_for_long_is_live_and_has_no_alarm()
    {
        var (id, program) = (new NodeId(1), new SlowToRestore());
        using var restore = program.Restore;
        await using var hosts = new WebHosts((services, raft) => services.AddRaft(raft).AddStateMachine(program));
        var data = $"DataDirectory={hosts.GetPath(id)}";
        foreach (var node in hosts.Ids) await hosts.Start(node, node == id ? [data] : []);
        await hosts.GetListNode(id).ProposeAsync("a");
        await hosts.GetNode(id).Operators.TryTakeSnapshot();
        await hosts.ShutDown(id);
        program.IsSlow = true;

        await hosts.Start(id, data);
        await WaitUntil(() => hosts.GetNode(id).State is { StateMachine.Stall.IsSome: true, LeaderId.IsSome: true });

        Assert.False(hosts.GetNode(id).State.HasAlarm(AlarmKind.StateMachineStalled));
        Assert.Equal((200, 503), await hosts.Probe(id));
        Assert.Contains("is still restoring the snapshot", (await hosts.CheckReadiness(id)).Description);
        restore.Release();
        await hosts.WaitUntilReady(id);
    }

    [Fact]
    public async Task Wiped_voter_is_not_ready_until_it_is_removed_and_added_again()
    {
        await using var hosts = CreateHosts();
        await hosts.StartAll();
        var leader = await hosts.WaitForLeader();
        var wiped = hosts.Ids.First(id => id != leader);

        await hosts.Stop(wiped);
        await hosts.Start(wiped, "Join=true");
        await WaitUntil(() => hosts.GetNode(wiped).State is { LeaderId.IsSome: true, Alarms.IsEmpty: false });

        Assert.Equal((200, 503), await hosts.Probe(wiped));
        Assert.Matches($"has not accepted {wiped} .*IdentityRejected", (await hosts.CheckReadiness(wiped)).Description);

        await hosts.RequestAtLeader(node => node.Operators.TryRemoveMember(wiped));
        await hosts.RequestAtLeader(node => node.Operators.TryAddMember(wiped));
        await hosts.WaitUntilReady(wiped);
    }

    [Fact]
    public async Task Node_with_a_blocked_state_machine_is_not_ready_and_its_requests_time_out()
    {
        using var work = new BlockingWork();
        await using var hosts = CreateHosts();
        await hosts.StartAll("RequestTimeout=00:00:00.3", "Health:ReadTimeout=00:00:00.2");
        var leader = await hosts.WaitForLeader();
        var node = hosts.GetListNode(hosts.Ids.First(id => id != leader));
        using var observer = node.Node.Machines.Get<Arr<string>>().UnguardedAppliedStates.Subscribe(_ => work.Run());
        try
        {
            _ = hosts.GetListNode(leader).ProposeAsync("a");
            await Task.Run(work.WaitUntilStarted);

            Assert.Equal((200, 503), await hosts.Probe(node.Id));
            foreach (var request in new[] { node.ProposeAsync("b"), node.ReadAsync(state => state.Count) })
            {
                var failure = await Assert.ThrowsAsync<RaftRequestException>(() => request.WaitAsync(MaxWait));
                Assert.Matches($@"the state machine of {node.Id} has applied #\d+, but #\d+ is committed", failure.Message);
            }

            Assert.DoesNotContain("b", node.LatestState.State);
        }
        finally
        {
            work.Release();
        }

        await hosts.WaitUntilReady(node.Id);
    }

    private static WebHosts CreateHosts() => new((services, raft) => services.AddRaft(raft).AddStateMachine(ListStateMachine.Instance));

    private sealed class SlowToRestore : PlainStateMachine<Arr<string>, string, int>, ISerializer<Arr<string>>
    {
        private static readonly ListStateMachine List = ListStateMachine.Instance;

        public BlockingWork Restore { get; } = new();

        public bool IsSlow { get; set; }

        public override Arr<string> InitialState => List.InitialState;

        public override ISerializer<Arr<string>> StateFormat => this;

        public override ISerializer<string> CommandFormat => List.CommandFormat;

        public override ISerializer<int> ResultFormat => List.ResultFormat;

        public override (Arr<string> State, int Result) Apply(Arr<string> state, string command, ApplyContext context) =>
            List.Apply(state, command, context);

        public void Serialize(Arr<string> value, IBufferWriter<byte> writer) => List.StateFormat.Serialize(value, writer);

        public Arr<string> Deserialize(ReadOnlyMemory<byte> bytes)
        {
            if (IsSlow && !bytes.IsEmpty) Restore.Run();
            return List.StateFormat.Deserialize(bytes);
        }
    }
}
