using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Reads the committed entries of a running node, for a continuous backup.</summary>
/// <remarks>
/// The node compacts its log as usual. The log is immutable, so this keeps a replaced one for a few seconds. That is enough for a backup
/// that keeps up, and one that does not costs no more.
/// </remarks>
internal sealed class CommittedEntries
{
    private const int BlockBytes = 1 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500), MaxReplacedAge = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();
    private readonly Queue<NodeState> replaced = [];
    private NodeState latest;

    private CommittedEntries(NodeState start) => latest = start;

    /// <inheritdoc cref="IBackupSource.ReadEntriesAsync"/>
    /// <exception cref="RaftRequestException">The node has no leader, or has stopped applying.</exception>
    /// <exception cref="ObjectDisposedException">The node has stopped.</exception>
    public static async IAsyncEnumerable<EntryBlock> ReadAsync(
        RaftNode node, ClusterPosition? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var recent = new CommittedEntries(node.State);
        using var subscription = node.Runtime.Observers.States.Subscribe(recent.OnStep);
        using var timer = new PeriodicTimer(Interval);
        do
        {
            // The read proves that the node is current. So a position that it does not have is gone, or from another history.
            var time = DateTimeOffset.UtcNow;
            await NodeBackups.ReadAsync(node, cancellationToken).ConfigureAwait(false);
            await Task.Yield();             // a thread of the node may have completed the read
            var current = node.State;
            var isContinued = false;
            foreach (var state in (NodeState[])[.. recent.GetStates(), current])
            {
                if (after is not { } position || !HasCommitted(state, position)) continue;

                isContinued = true;
                while (position.Entry.Index < state.CommitIndex)
                {
                    var block = CreateBlock(state, position);
                    after = position = block.End;
                    yield return block;
                }
            }

            if (!isContinued || after!.Value.Entry.Index < current.CommitIndex)
                after = new(current.Configuration.Metadata.Identity, current.Log.PositionAt(current.CommitIndex));
            yield return EntryBlock.CreateConfirmation(after.Value, time);
        }
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false));
    }

    private static bool HasCommitted(NodeState state, ClusterPosition position) =>
        position.Cluster == state.Configuration.Metadata.Identity && position.Entry.Index <= state.CommitIndex
        && state.Log.TermAt(position.Entry.Index).Case is Term term && term == position.Entry.Term;

    private static EntryBlock CreateBlock(NodeState state, ClusterPosition start)
    {
        var (end, _) = state.Log.FindBatchEnd(start.Entry.Index, BlockBytes);
        return EntryBlock.Create(start, state.Log.EntriesBetween(start.Entry.Index, LogIndex.Min(end, state.CommitIndex)));
    }

    /// <summary>Returns the last state before each recent compaction, and then the latest one.</summary>
    private NodeState[] GetStates()
    {
        lock (gate) return [.. replaced, latest];
    }

    private void OnStep(NodeState state)
    {
        lock (gate)
        {
            if (state.Log.Base != latest.Log.Base) replaced.Enqueue(latest);
            while (replaced.TryPeek(out var oldest) && state.Now - oldest.Now > MaxReplacedAge) replaced.Dequeue();
            latest = state;
        }
    }
}
