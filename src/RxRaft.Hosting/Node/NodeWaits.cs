using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

internal static class NodeWaits
{
    /// <summary>Completes when the state of a node meets a condition, the node has ended, or the token is cancelled. Never fails.</summary>
    public static async Task WaitUntilAsync(this RaftNode node, Func<NodeState, bool> holds, CancellationToken cancellationToken)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using (node.Runtime.Observers.ObserveSteps(holds).Any(isMet => isMet).Subscribe(_ => End(), onError: _ => End()))
        using (cancellationToken.Register(End))
            await ended.Task.ConfigureAwait(false);

        void End() => ended.TrySetResult();
    }
}
