using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Keeps ordinary commands out of the log while a disk, a log or a state is full. Thread-safe.</summary>
/// <remarks>Every command passes it at the node that has read it, from a local caller or from a remote client.</remarks>
/// <param name="isMeasuring">Whether the state may be full, so that ordinary commands wait for its measurement.</param>
/// <param name="findOutcome">Returns the stored outcome for a key, or null. Only for the thread that applies commands.</param>
internal sealed class ShortageGate(
    LocalNodeView node, Func<bool> isMeasuring, Func<CommandKey, RequestOutcome<RaftResult>?> findOutcome)
{
    /// <summary>Ends an attempt that must not be proposed, now or later.</summary>
    /// <param name="key">The command's idempotency key; null if it has none.</param>
    /// <returns>False if the attempt may be proposed.</returns>
    public bool TryEnd(PendingRequest<RaftResult> attempt, bool isEssential, CommandKey? key, ClientRequests requests)
    {
        var state = node.State;
        var refusal = SpaceShortage.FindRefusal(state, isEssential)
            ?? (RequestOutcome?)(!isEssential && isMeasuring() ? CreateBusy(state.Self) : null);
        if (refusal is null) return false;

        if (key is null) attempt.OnOutcome(RequestOutcome<RaftResult>.From(refusal));
        else _ = EndWithEarlierOutcome(attempt, key, refusal, requests);
        return true;
    }

    private static RequestOutcome.Busy CreateBusy(NodeId node) => new($"{node} is measuring its state, which may be full");

    /// <summary>A refusal tells the caller that it may repeat the command at any time. That is true only if its key is unknown.</summary>
    private async Task EndWithEarlierOutcome(
        PendingRequest<RaftResult> attempt, CommandKey key, RequestOutcome refusal, ClientRequests requests)
    {
        try
        {
            var read = await requests.Read(() => findOutcome(key), attempt.Deadline, attempt.CancellationToken).ContinueInline();
            if (read.HasResult) attempt.OnOutcome(read.GetResult() ?? RequestOutcome<RaftResult>.From(refusal));
            else attempt.EndUnsent(read);
        }
        catch (Exception failure)
        {
            attempt.OnFailure(failure);
        }
    }
}
