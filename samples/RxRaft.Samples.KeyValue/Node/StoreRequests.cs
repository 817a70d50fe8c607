using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

/// <summary>Requests to the Raft node with a timeout. Failures are returned as error replies for the client.</summary>
internal static class StoreRequests
{
    /// <summary>Applies the changes as one command of the log.</summary>
    /// <returns>
    /// One result for each change, or an error. TRYAGAIN: nothing was written. UNKNOWN: the changes may have been applied,
    /// or may be applied later.
    /// </returns>
    public static async Task<Either<Reply, Seq<ChangeResult>>> ProposeAsync(this StoreNode node, Seq<Change> changes)
    {
        using var timeout = new CancellationTokenSource(node.Options.RequestTimeout);
        if (!await WaitForLeaderAsync(node, timeout.Token).ConfigureAwait(false)) return CreateNoLeaderError(node);
        try
        {
            var batch = new ChangeBatch(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), changes);
            return await node.Client.ProposeAsync(batch, timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return CreateUnknownError($"no answer within {FormatTimeout(node)}");
        }
        catch (RaftRequestException failure) when (failure.IsRetrySafe)
        {
            return Reply.GenericError($"nothing was written: {failure.Message}");
        }
        catch (RaftRequestException)
        {
            return CreateUnknownError("the session of this node has expired");
        }
        catch (ResultLostException)
        {
            return CreateUnknownError("its result is lost");
        }
        catch (ObjectDisposedException)
        {
            return CreateUnknownError("this node is stopping");
        }
    }

    /// <summary>Returns a store that includes every write that completed at any node before the call.</summary>
    public static async Task<Either<Reply, Store>> ReadAsync(this StoreNode node)
    {
        using var timeout = new CancellationTokenSource(node.Options.RequestTimeout);
        try
        {
            return await node.Client.ReadStateAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return new Reply.Error($"TRYAGAIN no answer within {FormatTimeout(node)}; nothing was read");
        }
        catch (RaftRequestException failure)
        {
            return Reply.GenericError($"nothing was read: {failure.Message}");
        }
        catch (ObjectDisposedException)
        {
            return new Reply.Error("TRYAGAIN this node is stopping; nothing was read");
        }
    }

    /// <summary>
    /// Counts the other voters that are known to have all entries that are committed now. A leader waits until there are
    /// <paramref name="minCount"/>; a follower knows only that a quorum has them.
    /// </summary>
    /// <param name="maxWait">0 for the request timeout, which is also the upper bound.</param>
    public static async Task<int> CountReplicasAsync(
        this StoreNode node, int minCount, TimeSpan maxWait, CancellationToken cancellationToken)
    {
        var index          = node.Raft.Status.CommitIndex;
        var requestTimeout = node.Options.RequestTimeout;
        using var timeout  = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(maxWait == TimeSpan.Zero || maxWait > requestTimeout ? requestTimeout : maxWait);
        try
        {
            if (minCount > CountReplicas(node.Raft.Status, index) && node.Raft.Status.Role is NodeRole.Leader)
                await node.Raft.StatusChanges
                    .FirstAsync(status => status.Role is not NodeRole.Leader || CountReplicas(status, index) >= minCount)
                    .ToTask(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // Timeout, or the node has stopped: returns the count reached so far.
        }

        return CountReplicas(node.Raft.Status, index);
    }

    /// <summary>Counts the other voters that have stored the entry, as far as this node knows.</summary>
    /// <param name="status">Status of this node.</param>
    /// <param name="index">Index of an entry that this node knows to be committed.</param>
    internal static int CountReplicas(NodeStatus status, LogIndex index)
    {
        if (status.Role is NodeRole.Leader)
            return status.MatchIndexes.Count(match => match.Value >= index && status.Membership.IsVoter(match.Key));

        return status.Membership.VoterGroups.Max(CountOthersInQuorum);

        int CountOthersInQuorum(IReadOnlyList<NodeId> voters) =>
            voters.Count == 0 ? 0 : voters.Count / 2 + 1 - (voters.Contains(status.Id) ? 1 : 0);
    }

    /// <returns>False if no leader was found in time or the node has stopped.</returns>
    private static async ValueTask<bool> WaitForLeaderAsync(StoreNode node, CancellationToken cancellationToken)
    {
        if (node.Raft.Status.Leader is not null) return true;
        try
        {
            await node.Raft.Leadership.FirstAsync(leadership => leadership.Leader is not null).ToTask(cancellationToken)
                .ConfigureAwait(false);
            return true;
        }
        catch (Exception)
        {
            return false;
        }
    }

    private static Reply.Error CreateNoLeaderError(StoreNode node) =>
        new($"TRYAGAIN no leader found within {FormatTimeout(node)}; nothing was written");

    private static Reply.Error CreateUnknownError(string reason) =>
        new($"UNKNOWN {reason}: the write may have been applied, or may be applied later");

    private static string FormatTimeout(StoreNode node) =>
        FormattableString.Invariant($"{node.Options.RequestTimeout.TotalMilliseconds} ms");
}
