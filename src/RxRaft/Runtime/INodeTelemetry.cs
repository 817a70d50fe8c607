using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Observes a node from its first step on, and measures proposals: for metrics, traces and logs.</summary>
internal interface INodeTelemetry
{
    /// <summary>Called for every step, including the boot step, on the thread that runs the step, one at a time. Must be quick.</summary>
    void OnTransition(Transition transition);

    /// <summary>Samples the latency of proposals for a dashboard; null without one.</summary>
    LatencySampler? ProposalLatency { get; }

    /// <summary>Samples the latency of linearizable reads for a dashboard; null without one.</summary>
    LatencySampler? ReadLatency { get; }

    /// <summary>Whether all proposals are measured. If not, they bypass the methods below.</summary>
    bool MeasuresProposals { get; }

    /// <summary>Runs and measures a proposal that is retried until its outcome is final.</summary>
    Task<TResult> MeasureProposal<TResult>(Func<Task<TResult>> propose);

    /// <summary>Runs and measures a proposal that is attempted once.</summary>
    Task<RequestOutcome<TResult>> MeasureProposalAttempt<TResult>(Func<Task<RequestOutcome<TResult>>> propose);
}
