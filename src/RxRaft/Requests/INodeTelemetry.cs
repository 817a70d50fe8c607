using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Observes a node from its first step on, and measures proposals: for metrics, traces and logs.</summary>
internal interface INodeTelemetry
{
    /// <summary>Called for every step, including the boot step, on the thread that runs the step, one at a time. Must be quick.</summary>
    void OnTransition(Transition transition);

    /// <summary>Samples the latency of proposals for a dashboard; null without one.</summary>
    LatencySampler? ProposalLatency { get; }

    /// <summary>Whether all proposals are measured. If not, they bypass the methods below.</summary>
    bool MeasuresProposals { get; }

    /// <summary>Runs and measures a proposal that is retried until its outcome is final.</summary>
    Task<TResult> MeasureProposal<TResult>(Func<Task<TResult>> propose);

    /// <summary>Runs and measures a proposal that is attempted once.</summary>
    Task<RequestOutcome<TResult>> MeasureProposalAttempt<TResult>(Func<Task<RequestOutcome<TResult>>> propose);

    /// <summary>Runs and measures linearizable reads that begin and end together. The caller's thread does not change.</summary>
    /// <param name="count">Their number.</param>
    /// <param name="read">Starts them.</param>
    /// <param name="isConfirmed">Says whether a result is a success; null if each one is.</param>
    Task<T> MeasureReads<T>(int count, Func<Task<T>> read, Func<T, bool>? isConfirmed = null);
}

/// <summary>Measures requests, also at a node without telemetry.</summary>
internal static class NodeTelemetryExtensions
{
    /// <summary>Runs one attempt of a proposal, of this process or of a remote client, and records it in the metrics.</summary>
    public static Task<RequestOutcome<TResult>> MeasureAttempt<TCall, TResult>(
        this INodeTelemetry? telemetry, TCall call, Func<TCall, Task<RequestOutcome<TResult>>> attempt)
    {
        var sample = telemetry?.ProposalLatency?.Start();
        var outcome = telemetry is { MeasuresProposals: true } ? telemetry.MeasureProposalAttempt(Bind(attempt, call)) : attempt(call);
        sample?.StopAfter(outcome);
        return outcome;
    }

    // A separate method, so that attempts without telemetry allocate no closure.
    private static Func<T> Bind<TCall, T>(Func<TCall, T> function, TCall call) => () => function(call);
}
