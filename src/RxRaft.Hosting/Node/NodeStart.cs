using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Lets services wait for the host's node to start, and reports a failed start. Thread-safe.</summary>
/// <remarks>It needs no other service. So even a logger, which the node needs, can inject the <see cref="IRaftNode"/>.</remarks>
internal sealed class NodeStart : IDisposable
{
    private readonly ReplaySubject<RaftNode> started = new(bufferSize: 1);

    /// <summary>The node with its resources, also after it has stopped; null before the start.</summary>
    public RunningNode? Running { get; set; }

    /// <summary>Gets the name of a stream, and the exception of one of its observers.</summary>
    public Action<string, Exception> LogObserverFailure { get; set; } = ObserverGuard.WriteToStandardError;

    /// <summary>Emits the node once it has started. Completes when it has stopped, or will never start. Fails if it cannot run.</summary>
    public IObservable<RaftNode> Node => started.Guard(failure => LogObserverFailure(nameof(Node), failure));

    public void OnStarted(RaftNode node) => started.OnNext(node);

    /// <param name="reason">Why the start has failed, or the node has halted; null for a stop. Only the first call counts.</param>
    public void End(Exception? reason) => started.OnEnded(reason);

    /// <summary>Waits until the node has started, or will never start. Throws the failure of its start.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        // The caller must not continue on the thread that starts the host.
        var happened = new TaskCompletionSource();
        using var subscription = Node.FirstOrDefaultAsync().Subscribe(OnNode, failure => happened.TrySetException(failure));
        await happened.Task.WaitAsync(cancellationToken).ContinueInline();

        void OnNode(RaftNode? node)
        {
            if (node is null) happened.TrySetResult();
            else node.Runtime.Threads.Observers.Run(() => happened.TrySetResult());
        }
    }

    public void Dispose() => End(reason: null);
}
