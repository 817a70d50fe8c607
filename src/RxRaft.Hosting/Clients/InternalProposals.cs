using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Proposes the commands of RxRaft itself, in the process of a node or of a remote client.</summary>
internal static class InternalProposals
{
    /// <summary>Proposes a command whose task completes also while callers block, and without the thread pool.</summary>
    /// <remarks>Continue on a scheduler of your own: the task may complete on a thread that must run no code of a caller.</remarks>
    public static Task<TResult> ProposeInternalAsync<TState, TResult>(
        this IRaftClient<TState> client, ICommand<TState, TResult> command, CancellationToken cancellationToken = default) =>
        client is HostedNodeClient<TState> hosted
            ? hosted.ProposeInternalAsync(command, cancellationToken)
            : client.ProposeAsync(command, cancellationToken);
}
