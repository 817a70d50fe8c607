using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>What it costs a leader to apply the commands of timers in advance.</summary>
public sealed class LookaheadTests
{
    private const int Purge = 0;

    [Fact]
    public async Task Commands_continue_while_the_leader_tries_a_slow_timer()
    {
        using var mayEnd = new ManualResetEventSlim();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var stateMachine = new DelegateStateMachine<(bool IsPurged, int Count), int>(() => default, Apply)
        {
            NextTimer = state => state.IsPurged ? null : (TimeSpan.Zero, Purge),
        };
        var cluster = ClusterConfiguration.Of(1);
        var transport = new InMemoryNetwork(cluster).Connect(new(1));
        await using var node = RaftNode.Start(
            new() { Id = new(1), InitialConfiguration = cluster, Transport = transport, Storage = new InMemoryStorage() }, stateMachine);
        var client = node.GetClient<(bool IsPurged, int Count)>();

        await started.Task.WaitAsync(MaxWait);
        await Task.Run(() => client.ProposeAsync(stateMachine.Wrap(1))).WaitAsync(MaxWait);
        mayEnd.Set();

        Assert.Equal((true, 1), await client.States.FirstAsync(state => state.IsPurged).Timeout(MaxWait));

        (bool, int) Apply((bool IsPurged, int Count) state, int command)
        {
            if (command != Purge) return state with { Count = state.Count + 1 };

            started.TrySetResult();
            mayEnd.Wait(2 * MaxWait);
            return state with { IsPurged = true };
        }
    }
}
