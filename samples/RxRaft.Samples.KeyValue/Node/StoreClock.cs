using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Hosting;

namespace RxRaft.Samples.KeyValue;

/// <summary>
/// Advances the store's clock when no client writes, so that keys expire. Runs on the leader. It proposes an empty batch at
/// each deadline and every second, as long as any key has a deadline; otherwise it writes nothing.
/// </summary>
internal sealed class StoreClock(StoreNode node) : ILeaderService
{
    private const long MaxDelay = 1000;                     // milliseconds

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The current time of this node, in milliseconds since 1970.</summary>
    public static long GetTime() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Whether the clock of the store must be advanced to <paramref name="now"/>.</summary>
    public static bool NeedsUpdate(Store store, long now) =>
        store.NextDeadline.Case is long deadline && (deadline <= now || store.Now + MaxDelay <= now) && store.Now < now;

    public async Task ExecuteAsync(Leadership leadership, CancellationToken leadershipLost)
    {
        // No timer runs while no key has a deadline. The states end when the node stops.
        while (await node.Raft.AppliedStates.Any(applied => applied.State.NextDeadline.IsSome).ToTask(leadershipLost).ConfigureAwait(false))
            await AdvanceWhileKeysExpireAsync(leadershipLost).ConfigureAwait(false);
    }

    private async Task AdvanceWhileKeysExpireAsync(CancellationToken leadershipLost)
    {
        using var timer = new PeriodicTimer(CheckInterval);
        while (await timer.WaitForNextTickAsync(leadershipLost).ConfigureAwait(false) && node.LatestStore.NextDeadline.IsSome)
            if (NeedsUpdate(node.LatestStore, node.EstimateStoreTime()))
                await node.Raft.TryProposeAsync(new ChangeBatch(GetTime(), Seq<Change>()), leadershipLost)
                    .ConfigureAwait(false);
    }
}
