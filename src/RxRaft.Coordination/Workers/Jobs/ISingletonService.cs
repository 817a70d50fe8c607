using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>A service that runs in one process at a time. Add it with <c>AddSingletonService</c>.</summary>
/// <remarks>
/// A hosted service does not need this interface. If a class has both interfaces, <see cref="ExecuteAsync"/> is called instead of
/// <c>StartAsync</c>. The run then lasts until the ownership ends or the service throws, and ends with <c>StopAsync</c>.
/// </remarks>
public interface ISingletonService
{
    /// <summary>Works until it is cancelled. Each run has a new instance in its own scope, and starts on a thread of RxRaft.</summary>
    /// <param name="fencingToken">Above those of all earlier owners, also after a restore. Let your store reject lower ones.</param>
    /// <param name="cancellationToken">
    /// Cancelled when the service has to move, when the host stops, when the lease is lost, and by a progress timeout or a health check.
    /// </param>
    /// <returns>
    /// If it completes, the service runs again only at its next owner. If it fails, it starts again after 1 to 10 s, and from its third
    /// failure in a row in the next process. The host continues.
    /// </returns>
    /// <remarks>Inject <see cref="WorkContext"/>, and report progress after each round. That ends a streak of failures.</remarks>
    Task ExecuteAsync(long fencingToken, CancellationToken cancellationToken);
}
