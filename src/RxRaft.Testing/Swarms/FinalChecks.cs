namespace RxRaft.Testing;

/// <summary>What a simulation of a workload must show after its last fault.</summary>
internal static class FinalChecks
{
    /// <summary>
    /// Requires that a cluster without faults elects a leader, serves a client, and brings all nodes to the same state.
    /// Stops the clients and sends the final commands.
    /// </summary>
    /// <exception cref="LivenessException">One of these takes longer than the limit.</exception>
    public static void RequireRecovery<TState>(TimeSpan limit, StateMachineCluster<TState> cluster, WorkloadClients<TState> workload)
    {
        var previousAnswerCount = workload.AnswerCount;
        cluster.ExpectWithin(current => current.Leader is not null, limit, "leader after the last fault");
        cluster.ExpectWithin(_ => workload.AnswerCount > previousAnswerCount, limit, "answer after the last fault");
        workload.StopClients();
        cluster.ExpectWithin(
            current => current.Nodes.ForAll(current.IsRunning) && cluster.AreAllNodesCaughtUp(current),
            limit, "agreement after the last fault");
        workload.RunFinalCommands();
    }

    /// <summary>Returns a failure if the results of the clients are not linearizable, or if that could not be decided.</summary>
    public static Option<SimulationFailure> CheckClientHistory<TState>(WorkloadClients<TState> workload)
    {
        var result = workload.CheckLinearizability();
        return result is LinearizabilityResult<ICommand<TState>, object?>.Linearizable
            ? None
            : new SimulationFailure(SimulationFailure.Linearizability, $"{result}");
    }
}
