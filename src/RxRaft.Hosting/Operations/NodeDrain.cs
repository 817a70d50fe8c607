using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Lets one state machine move work away from a node before that is removed. Afterwards the node could propose nothing.</summary>
/// <param name="RunAsync">Gets the leader, and the node that is to be removed. Never fails.</param>
internal sealed record NodeDrain(Func<RaftNode, NodeId, TimeProvider, Task> RunAsync)
{
    /// <summary>The wait is limited, because the node may be dead, or its work slow to stop.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    public static NodeDrain Create<TState>(
        Func<NodeId, ICommand<TState>> createCommand, Func<TState, NodeId, bool> isDrained) => new(async (leader, target, time) =>
    {
        var node = leader.Machines.Get<TState>();
        using var timeout = new CancellationTokenSource(MaxWait, time);
        try
        {
            if (isDrained(node.LatestState.State, target)) return;

            await node.Client.ProposeAsync(createCommand(target), timeout.Token).ConfigureAwait(false);
            await node.Client.States.Any(state => isDrained(state, target)).ToTask(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The removal may be the repair that the cluster needs, so nothing here prevents it.
        }

        await Task.Yield();     // the removal must not continue on a thread of the observers
    });
}
