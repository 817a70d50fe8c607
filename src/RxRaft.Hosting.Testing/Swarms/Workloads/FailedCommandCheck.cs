using LanguageExt;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Notices a command that throws although no client gets its exception, such as the command of a timer.</summary>
internal sealed class FailedCommandCheck : IDisposable
{
    private readonly IDisposable subscription;

    public FailedCommandCheck(SimulatedCluster cluster) => subscription = cluster.Events.Subscribe(OnEvent);

    /// <summary>Describes the first such command.</summary>
    public Option<SimulationFailure> Failure { get; private set; }

    public void Dispose() => subscription.Dispose();

    private void OnEvent(SimulationEvent happened)
    {
        if (Failure.IsSome || happened is not SimulationEvent.Stepped step) return;

        foreach (var reason in step.Transition.Reasons)
        {
            if (reason is Reason.CommandFailed failed && !failed.Problem.Contains(nameof(ChangedRuleException), StringComparison.Ordinal))
                Failure = new SimulationFailure(nameof(CommandFailedException), $"The command at {failed.Index} threw {failed.Problem}");
        }
    }
}
