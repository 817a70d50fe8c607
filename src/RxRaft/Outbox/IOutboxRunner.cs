using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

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

/// <summary>The metrics of one outbox.</summary>
/// <param name="Name">The name of the outbox.</param>
/// <param name="Backlog">The number of its items.</param>
/// <param name="Age">The time since its oldest item was added, by wall clocks; 0 without one.</param>
/// <param name="Failures">The failed attempts at this node since its start.</param>
internal sealed record OutboxMeasurement(string Name, int Backlog, TimeSpan Age, long Failures);
