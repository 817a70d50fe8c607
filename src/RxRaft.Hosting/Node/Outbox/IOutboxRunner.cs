using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Does the work of one outbox at one node.</summary>
internal interface IOutboxRunner
{
    /// <summary>Runs for one lease: see <c>RunWhileLeaderAsync</c>.</summary>
    Task RunAsync(Term term, CancellationToken leaseLost);

    /// <summary>Starts no attempt any more, because the node will stop. Completes when none runs.</summary>
    Task DrainAsync();

    /// <summary>Describes the outbox in the node's latest state; null if that has none. For any thread.</summary>
    OutboxMeasurement? Measure();
}
