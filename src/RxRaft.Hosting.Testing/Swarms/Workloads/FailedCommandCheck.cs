using LanguageExt;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Notices a command that throws, also if no client gets its exception, as with the command of a timer.</summary>
internal sealed class FailedCommandCheck
{
    private readonly Func<LogIndex, string?> findStackTrace;

    public FailedCommandCheck(SimulatedCluster cluster, Func<LogIndex, string?> findStackTrace)
    {
        this.findStackTrace = findStackTrace;
        cluster.Events.Subscribe(OnEvent);
    }

    /// <summary>Describes the first such command.</summary>
    public Option<SimulationFailure> Failure { get; private set; }

    private void OnEvent(SimulationEvent happened)
    {
        if (Failure.IsSome || happened is not SimulationEvent.Stepped step) return;

        foreach (var reason in step.Transition.Reasons)
        {
            if (reason is not Reason.CommandFailed(var index, var problem)) continue;
            if (problem.Contains(nameof(ChangedRuleException), StringComparison.Ordinal)) continue;

            var detail = $"The command at {index} threw {problem}\n{findStackTrace(index)}";
            Failure |= new SimulationFailure(nameof(CommandFailedException), detail.TrimEnd());
        }
    }
}
