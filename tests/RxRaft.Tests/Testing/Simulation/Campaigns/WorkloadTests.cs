using System.Reactive.Concurrency;

namespace RxRaft.Tests;

public sealed class WorkloadTests
{
    [Fact]
    public void Workload_detects_a_command_that_was_rejected_and_applied()
    {
        using var store = new StateMachineCluster<StringMap>(
            SimulatedClusterOptions.Create(3, 1) with { Step = RejectAppendedCommands },
            KeyValueStateMachine.Instance, new HistoricalScheduler());
        store.Cluster.Start();
        var workload = new WorkloadClients<StringMap>(
            store, Workloads.KeyValue, new SeededRandom(1)).StartClients(2);
        store.Cluster.RunFor(TimeSpan.FromSeconds(3));
        workload.StopClients();

        Assert.IsType<LinearizabilityResult<ICommand<StringMap>, object?>.NotLinearizable>(workload.CheckLinearizability());
    }

    /// <summary>The leader appends every fifth command and reports that it was rejected.</summary>
    private static Transition RejectAppendedCommands(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        return input is Input.Propose(var proposals) && state.Role is Role.Leader && state.Log.LastIndex.Value % 5 == 0
               && proposals[0].Payload is Payload.Command command
            ? step.Answer(command.Request, new RequestOutcome.Rejected(RejectionCause.Unspecified, "no"))
            : step;
    }
}
