using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>
/// A service that runs only on the leader, and so on one node at a time. Add it with
/// <see cref="RaftBuilder.AddLeaderService{T}"/>.
/// </summary>
public interface ILeaderService
{
    /// <summary>Runs while this node is the leader.</summary>
    /// <param name="fencingToken">
    /// The number of the term. If an external store rejects tokens lower than the highest one it has seen, a former leader cannot do harm
    /// even if the service ignores its cancellation. For tokens after a loss of all data, see <see cref="ProtocolOptions.MinTerm"/>.
    /// </param>
    /// <param name="leadershipLost">
    /// Cancelled before the service starts on another node, provided that clocks drift at most by
    /// <see cref="ProtocolOptions.ClockDriftBound"/>; when the host stops; and at a progress timeout, although the node still leads.
    /// </param>
    /// <returns>
    /// If the task completes, the service does not run again in this term. If it fails, the error is logged and the service runs
    /// again after 1 s, 2 s, 4 s, 8 s and then every 10 s, while the node is still the leader. The host continues. If the service keeps
    /// failing for 30 s, the node raises <c>LeaderWorkFailing</c>, and stays the leader.
    /// </returns>
    /// <remarks>
    /// Each run has a new instance in its own scope. Runs of the same service never overlap on one node. The run on the next
    /// leader may start before a run that ignores its cancellation has returned. Inject <see cref="WorkContext"/> to report progress.
    /// </remarks>
    Task ExecuteAsync(long fencingToken, CancellationToken leadershipLost);
}
