using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using RxRaft.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>Proposes <see cref="LockCommand.Expire"/> at the leader, while there are requests. A state machine has no timer.</summary>
internal sealed class ExpiryService(RaftNode<LockTable, LockCommand, LockResult> node, LockMetrics metrics, IScheduler scheduler)
    : ILeaderService
{
    /// <summary>
    /// The replicated clock loses the time since the last command if the next leader has restarted meanwhile, so commands must not be rare.
    /// This is also below the shortest expiry: a request that arrives during a pause is not due before its end.
    /// </summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(500);

    /// <summary>Requests that expire at almost the same time share a command.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(10);

    public async Task ExecuteAsync(Leadership leadership, CancellationToken leadershipLost)
    {
        var inUse = node.AppliedStates.FirstAsync(applied => !applied.State.Requests.IsEmpty);
        while (true)
        {
            await inUse.ToTask(leadershipLost).ConfigureAwait(false);
            var pause = await ExpireAsync(leadershipLost).ConfigureAwait(false);
            await Observable.Timer(pause, scheduler).ToTask(leadershipLost).ConfigureAwait(false);
        }
    }

    /// <returns>The pause until the next command.</returns>
    private async Task<TimeSpan> ExpireAsync(CancellationToken leadershipLost)
    {
        var outcome = await node.TryProposeAsync(new LockCommand.Expire(), leadershipLost).ConfigureAwait(false);
        if (outcome is not RequestOutcome<LockResult>.Applied(LockResult.Expired(var count, var untilNext))) return MaxPause / 10;

        metrics.RecordExpired(count);
        return new(Math.Clamp((untilNext ?? MaxPause).Ticks, MinPause.Ticks, MaxPause.Ticks));
    }
}
